//! Measures the cost of Raft with all checks: five nodes, clients that always have a request open, and no faults.
//!
//! For comparison, the benchmark also runs the same load without observers: no invariants, no history, no digest
//! and no measures. Run it with `cargo bench -p protocols`.

#[path = "../../sim-core/benches/bare/mod.rs"]
mod bare;
#[path = "../tests/it/setup.rs"]
#[allow(dead_code, reason = "the benchmark has no faults")]
mod setup;

use checkers::model::kv::Kv;
use cpu_time::ProcessTime;
use protocols::raft::Raft;
use protocols::{DynProtocol, Extras, Job, Options};
use sim_core::fault::Plan;
use sim_core::settings::{Costs, Delay, NetworkSettings};
use sim_core::{Client, ClientSettings, Service, Settings, Span, SpanRange, Time, World};

const VIRTUAL: Span = Span::secs(4);
const ROUNDS: usize = 15;

type Load = <<Kv as Service>::Client as Client>::Load;

fn load() -> Load {
    let loads = <Kv as Service>::Client::loads();
    loads.into_iter().find(|(name, _)| *name == "kv").map(|(_, load)| load).unwrap_or_default()
}

fn client_settings<L>(load: L) -> ClientSettings<L> {
    let think = SpanRange::exactly(Span::ZERO);
    ClientSettings { patience: Span::secs(10), ..setup::client_settings(think, load) }
}

fn settings(clients: u32) -> Settings {
    Settings {
        nodes: 5,
        clients,
        network: NetworkSettings {
            delay: Delay::Uniform(SpanRange { from: Span::micros(100), to: Span::micros(300) }),
            ..NetworkSettings::default()
        },
        costs: Costs {
            message: Span::micros(1),
            sync: SpanRange { from: Span::micros(50), to: Span::micros(100) },
        },
        ..Settings::default()
    }
}

/// Millions of messages between nodes and thousands of commits per second of CPU time, and messages per commit.
#[derive(Clone, Copy)]
struct Rates {
    messages: f64,
    commits: f64,
    per_commit: f64,
}

fn checked(entry: &dyn DynProtocol, clients: u32, digest: bool) -> Rates {
    let options = entry.format().default_options();
    let load: Options = Options::new(load());
    let job = Job {
        clients: Some(client_settings(load)),
        plan: Plan { faults: Vec::new(), messages: Vec::new(), heal: Time::ZERO + VIRTUAL },
        recovery_time: Some(Span::secs(1)),
        limits: protocols::RunLimits { steps: u64::MAX, checker_states: 2_000_000 },
        extras: if digest { Extras::default() } else { Extras::attempt() },
        ..setup::calm(&options, settings(clients), 1)
    };
    let begun = ProcessTime::now();
    let outcome = entry.run(&job, &()).outcome;
    let seconds = begun.elapsed().as_secs_f64();
    for finding in outcome.findings.iter().filter(|finding| !finding.why().is_empty()) {
        println!("      {}: {}", finding.property, finding.why());
    }
    let (messages, commits) = (outcome.counts["messages"] as f64, outcome.counts["commits"] as f64);
    Rates {
        messages: messages / seconds / 1e6,
        commits: commits / seconds / 1e3,
        per_commit: messages / commits,
    }
}

/// Millions of steps per second of CPU time, for the same world without observers.
fn bare(clients: u32) -> f64 {
    let list = (0..clients).map(|i| Client::new(&client_settings(load()), i, clients)).collect();
    let mut world =
        World::<Raft<Kv>>::new(settings(clients), Default::default(), list, Plan::default(), 1);
    let begun = ProcessTime::now();
    world.start(&mut ());
    while world.step_until(Time::ZERO + VIRTUAL, &mut ()) {}
    world.steps() as f64 / begun.elapsed().as_secs_f64() / 1e6
}

fn main() {
    let catalogue = protocols::all();
    let Some(entry) = catalogue.get("raft") else { return };
    let simple = (0..ROUNDS).map(|_| bare::loop_rate()).fold(0.0, f64::max);
    println!("raft  simple loop, no engine      {simple:5.1} M deliveries/s of CPU time");
    for clients in [1, 16, 64] {
        // The programs take turns, so that other load on the machine affects all of them. The best result of each
        // counts, because other load can only slow it down.
        let mut best = [checked(entry, clients, false), checked(entry, clients, true)];
        let mut steps = bare(clients);
        for _ in 1..ROUNDS {
            for (best, digest) in best.iter_mut().zip([false, true]) {
                let rates = checked(entry, clients, digest);
                if rates.messages > best.messages {
                    *best = rates;
                }
            }
            steps = steps.max(bare(clients));
        }
        let [Rates { messages, commits, per_commit }, Rates { messages: digested, .. }] = best;
        println!(
            "raft  {clients:2} clients, all checked  {messages:5.2} M messages/s and {commits:6.1} k commits/s of \
             CPU time, {share:.3} of the simple loop, {per_commit:.1} messages per commit",
            share = messages / simple
        );
        println!("raft  {clients:2} clients, with a digest    {digested:5.2} M messages/s");
        println!("raft  {clients:2} clients, no observers     {steps:5.2} M steps/s");
    }
}
