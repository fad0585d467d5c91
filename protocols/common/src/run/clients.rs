//! The clients of a run, and what they ask.

use super::Job;
use super::simulation::{Rules, Simulation};
use crate::catalogue::additions;
use crate::description::{Fixed, fixed, with_default};
use crate::protocol::Protocol;
use checkers::client::{AnyKey, Backoff};
use checkers::model::ClientsOf;
use sim_core::CompactSort;
use sim_core::judge::{Claim, Source};
use sim_core::service::WritesSentOnce;
use sim_core::{Added, Client, ClientSettings, Matching, Service, SettingWarning, Span, Time};

/// Returns the settings of the clients, with the planted bugs, or `None` if there are no clients.
pub(super) fn settings<P: Protocol>(
    job: &Job<'_>,
    (config, added): (&mut P::Config, &mut Added),
    warnings: &mut Vec<SettingWarning>,
) -> Option<ClientsOf<P::Service>> {
    type ClientOf<P> = <<P as sim_core::Process>::Service as Service>::Client;
    type Load<P> = <ClientOf<P> as Client>::Load;
    let settings = job.clients.as_ref()?;

    // Ask the protocol for the bugs of its service, and add what the clients must know about the cluster.
    let mut load = additions::base::<Load<P>>(&settings.load).clone();
    let bugs = with_default::<P, _>(|description| description.planting.of_service(config));
    add_cluster(added, job, fixed::<P>());

    // Adapt the load to these bugs and to the limits of the servers.
    if let Some(bugs) = bugs {
        <ClientOf<P> as Client>::plant(&mut load, bugs);
    }
    *warnings = <ClientOf<P> as Client>::limit(&mut load, added);

    Some(ClientSettings {
        think: settings.think,
        interval: settings.interval,
        timeout: settings.timeout,
        patience: settings.patience,
        persists_from: settings.persists_from,
        operations: settings.operations,
        until: settings.until,
        matching: Matching::default(),
        load,
        written: settings.written.clone(),
    })
}

/// Adds what clients know about the cluster.
fn add_cluster(added: &mut Added, job: &Job<'_>, fixed: &Fixed) {
    if fixed.stores_any_key {
        *added = added.with(AnyKey::default());
    }
    if fixed.are_writes_sent_once {
        *added = added.with(WritesSentOnce::default());
    }
    if let Some(sites) = sim_core::sites::Sites::of(&job.settings.network) {
        *added = added.with(sites);
    }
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
pub(super) fn search(job: &Job<'_>, tolerating: fn(u32) -> u32) -> Span {
    let Some(clients) = &job.clients else { return Span::ZERO };
    let nodes = job.settings.nodes;
    let down = (0..nodes).rev().find(|down| tolerating(*down) <= nodes).unwrap_or(0);
    let pause = job.added().get::<Backoff>().backoff.map_or(Span::ZERO, |range| range.to);
    (clients.timeout + pause) * u64::from(down) + pause * 4
}

/// For each client, the first written operation that it never called.
pub(super) fn unsent(sim: &dyn Simulation, job: &Job<'_>, rules: &Rules) -> Vec<Claim> {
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
        open.push(Claim::open(Source::Operation, &name, why));
    }
    open
}
