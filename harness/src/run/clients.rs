//! The clients of a run, and what they ask.

use super::simulation::{RunRules, Simulation};
use crate::{Description, Job, Protocol, ProtocolInfo};
use checkers::model::ClientsOf;
use sim_core::judge::{Check, Source};
use sim_core::{Client, ClientPolicy, CompactSort, Service, SettingWarning, Span, Time};

/// The clients of a run, after they were fitted to the servers.
pub(super) struct Fitted<S: Service> {
    /// None if there are no clients.
    pub clients: Option<ClientsOf<S>>,
    /// Their policy. It decides about the promises of the service even without clients.
    pub policy: ClientPolicy,
    /// What the servers do not grant as the clients ask for it.
    pub warnings: Vec<SettingWarning>,
}

/// Gives the clients their planted bugs, and what they must know about the servers. The servers may learn about them.
pub(super) fn fit<P: Protocol>(
    description: &Description<'_, P>,
    info: &ProtocolInfo,
    job: &Job<'_>,
    config: &mut P::Config,
) -> Fitted<P::Service> {
    type ClientOf<P> = <<P as sim_core::Process>::Service as Service>::Client;
    (description.place)(config, &job.settings);
    let Some(given) = &job.clients else {
        let policy = description.completed_policy(config, ClientPolicy::default());
        return Fitted { clients: None, policy, warnings: Vec::new() };
    };

    let mut clients: ClientsOf<P::Service> = given.with_load(Clone::clone(given.load.get()));
    clients.policy = description.completed_policy(config, given.policy);
    clients.policy.has_any_key = info.stores_any_key;
    clients.policy.sends_writes_once |= info.are_writes_sent_once;

    if let Some(bugs) = description.planting.of_service(config) {
        ClientOf::<P>::plant(&mut clients.load, bugs);
    }
    let warnings = ClientOf::<P>::limit(&mut clients.load, &mut clients.policy);
    (description.connect)(config, &mut clients);

    Fitted { policy: clients.policy, clients: Some(clients), warnings }
}

/// Creates the clients of a run.
pub(super) fn all<S: Service>(job: &Job<'_>, settings: Option<&ClientsOf<S>>) -> Vec<S::Client> {
    let Some(settings) = settings else { return Vec::new() };
    // Clients share keys and values among them, but not with guests.
    let count = job.settings.clients - guests(job);
    let mut clients = Vec::new();
    for index in 0..job.settings.clients {
        clients.push(Client::new(settings, index, count.max(index + 1)));
    }
    clients
}

/// The number of clients that ask only what is written, and change nothing before.
pub(super) fn guests(job: &Job<'_>) -> u32 {
    let written = job.clients.as_ref().and_then(|clients| clients.written.as_deref());
    written.unwrap_or_default().iter().filter(|operation| operation.is_guest()).count() as u32
}

/// The number of operations that are written for the clients of the run. None if the clients draw their operations.
pub(super) fn asked(job: &Job<'_>, is_op: fn(&str) -> bool) -> Option<u64> {
    let written = job.clients.as_ref()?.written.as_ref()?;
    let own = written
        .iter()
        .filter(|operation| operation.client < job.settings.clients && is_op(&operation.op));
    Some(own.count() as u64)
}

/// The time of the last written operation that is due before `end`.
pub(super) fn last_due(job: &Job<'_>, end: Time) -> Option<Time> {
    let written = job.clients.as_ref()?.written.as_ref()?;
    written.iter().map(|operation| Time(operation.at.0)).filter(|at| *at < end).max()
}

/// How long a client may need to find a live node if the maximum number of tolerated nodes is down forever. The
/// client tries one node after the other, and each crashed node costs one timeout. With `backoff`, each failed attempt
/// also costs a pause, and so do some attempts at nodes that are still recovering.
pub(super) fn search(job: &Job<'_>, info: &ProtocolInfo) -> Span {
    let Some(clients) = &job.clients else { return Span::ZERO };
    let nodes = job.settings.nodes;
    let down = (0..nodes).rev().find(|down| info.tolerating(*down) <= nodes).unwrap_or(0);
    let pause = clients.policy.backoff.backoff.map_or(Span::ZERO, |range| range.to);
    (clients.timeout + pause) * u64::from(down) + pause * 4
}

/// For each client, the first written operation that it never called.
pub(super) fn unsent(sim: &dyn Simulation, job: &Job<'_>, rules: &RunRules) -> Vec<Check> {
    let written = job.clients.as_ref().and_then(|clients| clients.written.as_deref());
    let mut all = Vec::from_iter(written.unwrap_or_default());
    all.retain(|operation| operation.client < job.settings.clients && (rules.is_op)(&operation.op));
    all.compact_sort_by_key(|operation| (operation.client, operation.at));

    let end = sim.environment().now();
    let mut open = Vec::new();
    for own in all.chunk_by(|operation, next| operation.client == next.client) {
        // Some clients also call operations that are not written, such as the renewals of a lease.
        let sent =
            sim.calls_of(own[0].client).min(own.partition_point(|operation| operation.at <= end));
        let Some(first) = own.get(sent) else { continue };
        let why = match first.at > job.plan.heal {
            true => "the run ended before it; raise `duration`",
            false => "its client was stopped or still waiting when the run ended",
        };
        let name = format!("{} at {}", first.op, first.at.short());
        open.push(Check::open(Source::Operation, &name, why));
    }
    open
}
