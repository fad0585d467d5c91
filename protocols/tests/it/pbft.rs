//! PBFT in the simulator: its message costs, and its promises under faults.

use crate::costs::{self, Costs};
use crate::setup::{calm, client_settings, entry, planned};
use checkers::model::kv::{Kv, KvClient};
use protocols::pbft::{Config, Pbft};
use protocols::{Job, Options, described};
use sim_core::fault::{DiskLoss, Fault, Lasts, Links, Plan, Role, Sides, Target};
use sim_core::outcome::Verdict;
use sim_core::settings::Delay;
use sim_core::{
    Authentication, Chance, Client, ClientSettings, Rng, Settings, Span, SpanRange, Time, World,
};

type Replica = Pbft<Kv>;

/// Runs one client with this number of operations, one after another, without faults.
fn undisturbed(config: &Config, nodes: u32, operations: u32) -> Costs {
    let settings = ClientSettings {
        patience: Span::secs(10),
        operations,
        matching: described::matching::<Replica>(config, nodes),
        ..client_settings(SpanRange::millis(1, 1), KvClient::loads()[0].1.clone())
    };
    let clients = vec![KvClient::new(&settings, 0, 1)];
    let mut world = Settings { nodes, ..Settings::default() };
    world.network.delay = Delay::Uniform(SpanRange::millis(1, 2));
    let mut world = World::<Replica>::new(world, config.clone(), clients, Plan::default(), 1);
    costs::run(&mut world, Span::millis(900), ())
}

#[test]
fn the_message_cost_of_an_operation_matches_the_paper() {
    let config = Config::default();
    for n in [4, 7, 10, 13] {
        let operations = 20;
        let count = undisturbed(&config, n, operations);
        let (n, operations) = (u64::from(n), u64::from(operations));
        let each = |kind: &str| count.sent(kind);
        assert_eq!(each("pre-prepare"), operations * (n - 1), "n = {n}");
        assert_eq!(each("prepare"), operations * (n - 1) * (n - 1), "n = {n}");
        assert_eq!(each("commit"), operations * n * (n - 1), "n = {n}");
        let sent: u64 = count.sent.values().sum();
        assert_eq!(sent, operations * 2 * n * (n - 1), "n = {n}: {:?}", count.sent);
        assert_eq!(count.replies, operations * n, "every replica answers");
    }
}

#[test]
fn a_checkpoint_costs_one_message_from_each_replica_to_each_other() {
    let config = Config { checkpoint_every: 5, log_size: 10, ..Config::default() };
    let count = undisturbed(&config, 4, 20);
    assert_eq!(count.sent["checkpoint"], 4 * 4 * 3);
}

#[test]
fn unordered_reads_cost_no_messages_between_replicas() {
    let config = Config { read_only: true, ..Config::default() };
    let count = undisturbed(&config, 4, 40);
    let ordered = count.sent["pre-prepare"] / 3;
    assert!(ordered < 40 && count.replies == 40 * 4, "{ordered} requests were ordered");
}

const HEAL: Time = Time(5_000_000_000);

/// A random mixture of the faults under which PBFT keeps its promises.
fn random_faults(seed: u64) -> Plan {
    let mut rng = Rng::named(78, seed);
    let mut faults = Vec::new();
    let mut at = Span::millis(200 + rng.below(300));
    while Time(at.0) < HEAL {
        let fault = random_fault(&mut rng);
        let lasts = Lasts::For(Span::millis(20 + rng.below(1_200)));
        faults.push(planned(faults.len() as u32 + 1, Time(at.0), fault, lasts));
        at += Span::millis(20 + rng.below(500));
    }
    Plan { faults, messages: Vec::new(), heal: HEAL }
}

fn random_fault(rng: &mut Rng) -> Fault {
    let some = |rng: &mut Rng| match rng.below(3) {
        0 => vec![Target::The(Role::Leader)],
        _ => vec![Target::Random],
    };
    let by = SpanRange::millis(20, if rng.below(3) == 0 { 1_500 } else { 300 });
    let disk = if rng.below(2) == 0 { DiskLoss::Synced } else { DiskLoss::Torn };
    match rng.below(12) {
        0..=1 => Fault::Crash { nodes: some(rng), disk },
        2 => Fault::Crash { nodes: vec![Target::All], disk },
        3 => Fault::Pause { nodes: some(rng) },
        4..=6 => {
            let groups = vec![some(rng), vec![Target::Rest]];
            Fault::Cut { sides: Sides { groups, one_way: rng.below(3) == 0 } }
        }
        7 => Fault::Loss { of: Links::All.into(), rate: Chance::percent(20) },
        8 => Fault::Delay { of: Links::Of(some(rng)).into(), by },
        9 => Fault::Duplicate { of: Links::All.into(), rate: Chance::percent(30), by: None },
        10 => Fault::Reorder { of: Links::All.into(), rate: Chance::percent(30), by },
        _ => Fault::SlowDisk { nodes: some(rng), factor: 50 },
    }
}

/// The promises that were violated in a run.
fn run(config: &Config, nodes: u32, seed: u64) -> Vec<String> {
    let options: Options = Options::new(config.clone());
    let load: Options = Options::new(KvClient::loads()[0].1.clone());
    let job = Job {
        clients: Some(ClientSettings {
            timeout: Span::millis(300),
            patience: Span::secs(4),
            ..client_settings(SpanRange::millis(1, 40), load)
        }),
        plan: random_faults(seed),
        limits: protocols::RunLimits { steps: 20_000_000, checker_states: 10_000_000 },
        ..calm(&options, Settings { nodes, clients: 3, ..Settings::default() }, seed)
    };
    let outcome = entry("pbft").run(&job, &()).outcome;
    let broken = outcome.findings.iter().filter(|finding| finding.verdict != Verdict::Holds);
    broken.map(|finding| format!("{}: {}", finding.property, finding.why())).collect()
}

/// The configurations in which PBFT must keep its promises.
fn configurations() -> Vec<(&'static str, Config)> {
    let base = || Config { checkpoint_every: 5, log_size: 20, ..Config::default() };
    vec![
        ("default", base()),
        ("macs", Config { authentication: Authentication::Macs, ..base() }),
        ("batches", Config { batch: 4, in_flight: 1, ..base() }),
        ("tentative", Config { tentative: true, ..base() }),
        ("read-only", Config { read_only: true, ..base() }),
        ("both", Config { tentative: true, read_only: true, ..base() }),
        ("long log", Config::default()),
    ]
}

#[test]
fn pbft_keeps_its_promises_under_random_faults() {
    for (name, config) in configurations() {
        for seed in 0..9 {
            let nodes = [4, 7, 5, 1, 6, 2, 3, 10, 4][seed as usize % 9];
            assert_eq!(run(&config, nodes, seed), [""; 0], "{name}, {nodes} nodes, seed {seed}");
        }
    }
}
