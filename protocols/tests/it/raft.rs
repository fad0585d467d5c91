//! Raft in the simulator: with and without faults, correct and with planted bugs.

use crate::costs::Calls;
use crate::counter::{Asker, Counter, Load, judge};
use crate::setup::{client_settings, crash, planned};
use protocols::raft::bugs::Bug;
use protocols::raft::config::{Config, Reads};
use protocols::raft::invariants::Invariants;
use protocols::raft::message::Message;
use protocols::raft::{Raft, promises};
use sim_core::context;
use sim_core::drive::timed;
use sim_core::fault::{
    DiskLoss, Fault, Lasts, Links, Moment, Plan, PlannedFault, Role, Sides, Target,
};
use sim_core::{
    Chance, Client, ClientSettings, ClientStep, Effect, Fact, FaultStep, NodeId, Nodes, Observer,
    Rng, Safety, Settings, Span, SpanRange, Step, Time, Violation, World,
};
use std::collections::BTreeMap;

type Process = Raft<Counter>;

/// What a test observes of a run.
#[derive(Default)]
struct Watch {
    invariants: Invariants,
    violations: Vec<Violation>,
    calls: Calls,
    facts: BTreeMap<usize, u64>,
    /// Number of AppendEntries messages with entries, of those without, and of answers to both.
    appends: [u64; 3],
}

impl Observer<Process> for Watch {
    fn observe(&mut self, nodes: &Nodes<Process>, step: &Step<'_, Process>) {
        let violations = &mut self.violations;
        self.invariants.check(nodes, step, &mut |violation| violations.push(violation));
        for fact in step.facts() {
            *self.facts.entry(fact.event()).or_default() += 1;
        }
        for effect in step.effects {
            let Effect::Send { to, message } = effect else { continue };
            let copies = match to {
                context::Target::Peers => nodes.len() as u64 - 1,
                context::Target::One(to) => u64::from(*to != step.node),
            };
            let index = match message {
                Message::AppendEntries(append) => usize::from(append.entries.is_empty()),
                Message::Appended { .. } => 2,
                _ => continue,
            };
            self.appends[index] += copies;
        }
    }
    fn client(&mut self, step: &ClientStep<'_, Process>) {
        self.calls.client(step);
    }
    fn fault(&mut self, nodes: &Nodes<Process>, step: &FaultStep<'_>) {
        <Invariants as Safety<Process>>::fault(&mut self.invariants, nodes, step);
    }
}

const HEAL: Time = Time(6_000_000_000);
const JUST_BEFORE: Time = Time(16_500_000_000);
const END: Time = Time(17_500_000_000);

/// Clients that send requests until well after all faults have healed.
fn clients(count: u32) -> Vec<Asker> {
    let settings = ClientSettings {
        timeout: Span::millis(150),
        patience: Span::secs(2),
        until: JUST_BEFORE,
        ..client_settings(SpanRange::millis(1, 60), Load::default())
    };
    (0..count).map(|index| Asker::new(&settings, index, count)).collect()
}

/// Faults of every kind under which Raft keeps its promises.
fn trouble(seed: u64, nodes: u32) -> Plan {
    let mut rng = Rng::named(77, seed);
    let mut faults = Vec::new();
    let mut at = Span::millis(300 + rng.below(300));
    while Time(at.0) < HEAL {
        let fault = draw(&mut rng, nodes);
        let lasts = Lasts::For(Span::millis(20 + rng.below(900)));
        faults.push(planned(faults.len() as u32 + 1, Time(at.0), fault, lasts));
        at += Span::millis(20 + rng.below(350));
    }
    if nodes >= 3 && rng.below(3) == 0 {
        let fault = crash(Target::The(Role::Leader));
        let at = Time(HEAL.0 - 1 - rng.below(1_000_000_000));
        faults.push(planned(faults.len() as u32 + 1, at, fault, Lasts::Forever));
    }
    Plan { faults, messages: Vec::new(), heal: HEAL }
}

fn draw(rng: &mut Rng, nodes: u32) -> Fault {
    let some = |rng: &mut Rng| match rng.below(3) {
        0 => vec![Target::The(Role::Leader)],
        _ => vec![Target::Random],
    };
    let by = SpanRange::millis(20, if rng.below(3) == 0 { 2_000 } else { 400 });
    let disk = if rng.below(2) == 0 { DiskLoss::Synced } else { DiskLoss::Torn };
    match rng.below(16) {
        0..=1 => Fault::Crash { nodes: some(rng), disk },
        2 => Fault::Crash { nodes: vec![Target::Minority], disk },
        3 => Fault::Crash { nodes: vec![Target::All], disk },
        4 => Fault::Pause { nodes: some(rng) },
        5..=7 => {
            let groups = vec![some(rng), vec![Target::Rest]];
            Fault::Cut { sides: Sides { groups, one_way: rng.below(3) == 0 } }
        }
        8 => {
            let count = 1 + rng.below(u64::from(nodes.max(2)) / 2) as usize;
            let all: Vec<u32> = (0..nodes).collect();
            let side = rng.choose(&all, count).into_iter();
            let side = side.map(|node| Target::Node(sim_core::NodeId(node))).collect();
            Fault::Cut { sides: Sides { groups: vec![side, vec![Target::Rest]], one_way: false } }
        }
        9 => Fault::Loss { of: Links::All.into(), rate: Chance::percent(20) },
        10 => Fault::Delay { of: Links::Of(some(rng)).into(), by },
        11 => Fault::Duplicate { of: Links::All.into(), rate: Chance::percent(30), by: None },
        12 => Fault::Reorder { of: Links::All.into(), rate: Chance::percent(30), by },
        13..=14 => Fault::ClockJump {
            nodes: some(rng),
            by: Span::millis(rng.below(3_000)),
            back: rng.below(3) > 0,
        },
        _ => Fault::SlowDisk { nodes: some(rng), factor: 50 },
    }
}

/// Runs a cluster and returns the violations by property, and what was observed.
fn run(config: &Config, nodes: u32, seed: u64) -> (Vec<(&'static str, String)>, Watch) {
    run_with(config, nodes, seed, trouble(seed, nodes))
}

fn run_with(
    config: &Config,
    nodes: u32,
    seed: u64,
    plan: Plan,
) -> (Vec<(&'static str, String)>, Watch) {
    let settings = Settings { nodes, ..Settings::default() };
    let is_deaf =
        |s: &PlannedFault| s.lasts == Lasts::Forever && matches!(s.fault, Fault::Cut { .. });
    let all_can_catch_up = !plan.faults.iter().any(is_deaf);
    let mut world = World::<Process>::new(settings, config.clone(), clients(4), plan, seed);
    let mut watch = Watch::default();
    world.start(&mut watch);
    timed::run(&mut world, JUST_BEFORE, 5_000_000, &mut watch);
    let decided = world.nodes().live().map(|(_, raft)| raft.commit_index()).max().unwrap_or(0);
    timed::run(&mut world, END, 5_000_000, &mut watch);
    let mut wrong: Vec<(&'static str, String)> =
        watch.violations.iter().map(|v| (v.property, v.why.clone())).collect();
    if let Err(why) = judge(&watch.calls.0) {
        wrong.push(("linearizable", why));
    }
    let bound = promises::settle(config, Span::millis(10), Span::millis(2));
    // A client may give up before the bound has passed, so only requests after the bound are checked.
    let from = HEAL + bound;
    for call in watch.calls.0.iter().filter(|call| call.invoked >= from) {
        let late = call.returned.is_none() && call.invoked + Span::secs(2) < END;
        if late && config.sessions > 4 {
            wrong.push(("live-again", format!("{} {:?} has no answer", call.id, call.op)));
        }
    }
    for (machine, raft) in world.nodes().live() {
        if all_can_catch_up && raft.commit_index() < decided {
            let why = format!("n{} is at {} of {decided}", machine + 1, raft.commit_index());
            wrong.push(("catch-up", why));
        }
    }
    (wrong, watch)
}

/// The configurations in which Raft must keep its promises.
fn configurations() -> Vec<(&'static str, Config)> {
    let base = || Config { snapshot_after: 20, ..Config::default() };
    vec![
        ("default", base()),
        ("log reads", Config { reads: Reads::Log, ..base() }),
        ("follower reads", Config { reads: Reads::FollowerReadIndex, ..base() }),
        ("lease reads", Config { reads: Reads::Lease, ..base() }),
        ("no pre-vote", Config { pre_vote: false, check_quorum: false, ..base() }),
        ("one by one", Config { batch: 1, window: 1, snapshot_chunk: 1, ..base() }),
        (
            "transfers",
            Config { transfer_every: Some(Span::millis(400)), reads: Reads::Lease, ..base() },
        ),
        ("few sessions", Config { sessions: 2, ..base() }),
    ]
}

#[test]
fn sized_raft_keeps_its_promises_under_faults() {
    let mut facts: BTreeMap<usize, u64> = BTreeMap::new();
    for (name, config) in configurations() {
        for seed in 0..support::sized(4, 12) {
            let nodes = [5, 3, 1, 4, 7, 2][seed as usize % 6];
            let (wrong, watch) = run(&config, nodes, seed);
            assert_eq!(wrong, [], "{name}, {nodes} nodes, seed {seed}");
            assert!(watch.calls.0.iter().filter(|call| call.returned.is_some()).count() > 100);
            watch.facts.iter().for_each(|(fact, count)| *facts.entry(*fact).or_default() += count);
        }
    }
    for (index, name) in Fact::EVENTS.iter().enumerate().take(12) {
        assert!(facts.get(&index).is_some_and(|count| *count > 0), "never {name}: {facts:?}");
    }
}

/// Runs a cluster without faults. All invariants must hold.
fn undisturbed(config: Config, nodes: u32, askers: u32) -> (World<Process>, Watch) {
    let settings = Settings { nodes, ..Settings::default() };
    let mut world = World::new(settings, config, clients(askers), Plan::default(), 1);
    let mut watch = Watch::default();
    world.start(&mut watch);
    timed::run(&mut world, END, 5_000_000, &mut watch);
    assert_eq!(watch.violations, []);
    (world, watch)
}

#[test]
fn an_undisturbed_cluster_elects_once_and_loses_nothing() {
    let (world, watch) = undisturbed(Config::default(), 5, 3);
    assert_eq!(watch.facts[&1], 1, "one leader");
    assert!(watch.calls.0.iter().all(|call| call.returned.is_some()));
    judge(&watch.calls.0).unwrap();
    let states: Vec<_> = world.nodes().live().map(|(_, raft)| raft.service().clone()).collect();
    assert!(states.windows(2).all(|pair| pair[0] == pair[1]), "{states:?}");
}

#[test]
fn an_entry_costs_a_round_trip_to_each_follower_and_nothing_else() {
    for nodes in [1, 2, 3, 5, 7] {
        let config = Config { reads: Reads::Log, ..Config::default() };
        let (world, watch) = undisturbed(config, nodes, 1);
        let entries = world.nodes().live().map(|(_, raft)| raft.commit_index()).max().unwrap_or(0);
        assert!(entries > 200, "{entries} entries");
        let [carried, heartbeats, answers] = watch.appends;
        let others = u64::from(nodes) - 1;
        assert_eq!(carried, entries * others, "{nodes} nodes");
        // Every message has an answer, except for the heartbeats that are still on the way.
        let under_way = (carried + heartbeats).abs_diff(answers);
        assert!(under_way <= others, "{under_way} without an answer");
    }
}

#[test]
fn sized_planted_bugs_violate_the_properties_that_they_name() {
    let often = support::one_in(6, Bug::ALL.iter().filter(|bug| !SELDOM.contains(bug)));
    let survivors: Vec<&Bug> = often.filter(|bug| catch(**bug, 60).is_none()).collect();
    assert!(survivors.is_empty(), "{survivors:?} survive");
}

/// Bugs that need more seeds than a test has time for. A timeline or one of the scenarios detects them.
const SELDOM: &[Bug] = &[
    Bug::DuplicateVoteCounted,
    Bug::StaleLeaderHeartbeatResetsTimer,
    Bug::CommitOldTermEntries,
    Bug::MatchFromFollowerLast,
    Bug::AckFromOldTermCounted,
    Bug::ReadindexReusesOldAcks,
    Bug::RefusalConfirmsRound,
    Bug::LeaseVotersDoNotWait,
    Bug::LeaseWithoutDrift,
    Bug::InstallDropsMatchingTail,
    Bug::LeaseDriftOfOneClock,
    Bug::PrevoteStaleTermReply,
    Bug::TransferNeverAborts,
    Bug::TimeoutnowStaleTerm,
    // These clients do not request membership changes.
    Bug::SnapshotLatestConfig,
    Bug::InstallKeepsConfig,
    Bug::SingleServerNoTermCommit,
    Bug::JointOneMajority,
    Bug::JointLeaveEarly,
    Bug::ConfigEffectiveOnCommit,
    Bug::ConfigNotReverted,
    Bug::LearnerCounted,
    Bug::LearnerRefusesVote,
    Bug::UncommittedRemovalBlocksCampaign,
];

/// The first seed on which a bug violates one of its properties, and this property. The correct code must pass this
/// seed.
fn catch(bug: Bug, seeds: u64) -> Option<(u64, &'static str)> {
    let mut config = Config { snapshot_after: 20, ..Config::default() };
    bug.config(&mut config);
    (0..seeds).find_map(|seed| {
        let nodes = [3, 5, 4][seed as usize % 3];
        Some((seed, detect(bug, &config, nodes, seed, &trouble(seed, nodes))?))
    })
}

fn detect(bug: Bug, config: &Config, nodes: u32, seed: u64, plan: &Plan) -> Option<&'static str> {
    let wrong = Config { bugs: vec![bug], ..config.clone() };
    let (found, _) = run_with(&wrong, nodes, seed, plan.clone());
    let broken = |property: &&str| bug.about().breaks.contains(property);
    let property = found.into_iter().map(|(property, _)| property).find(broken)?;
    let (right, _) = run_with(config, nodes, seed, plan.clone());
    assert_eq!(right, [], "the correct code fails on seed {seed} of {bug:?}");
    Some(property)
}

/// A fixed sequence of faults.
#[derive(Default)]
struct Story(Vec<PlannedFault>);

impl Story {
    fn then(mut self, at: u64, fault: Fault, lasts: Lasts) -> Self {
        self.0.push(planned(self.0.len() as u32 + 1, Time(at * 1_000_000), fault, lasts));
        self
    }
    /// Lets the last fault wait for the first such event after its start time.
    fn on(mut self, event: &str, before: bool) -> Self {
        let (event, by, after) = (event.to_string(), vec![Target::All], Span::ZERO);
        let moment = Moment { event, by, nth: 1, after, before };
        self.0.last_mut().expect("a fault").on = Some(moment);
        self
    }
    fn named(mut self, name: &str) -> Self {
        self.0.last_mut().expect("a fault").name = Some(name.to_string());
        self
    }
}

fn ms(ms: u64) -> Lasts {
    Lasts::For(Span::millis(ms))
}

fn cut(from: Target, to: Target, one_way: bool) -> Fault {
    Fault::Cut { sides: Sides { groups: vec![vec![from], vec![to]], one_way } }
}

/// Bugs that random faults rarely reveal, with the number of servers and the events under which they do harm.
fn stories() -> Vec<(Bug, u32, Config, Story)> {
    let the_leader = || Target::The(Role::Leader);
    let old = || Target::Named("old".to_string());
    let links = |fault: Target| Links::Of(vec![fault]);
    let base = Config::default;
    vec![
        // The TimeoutNow message is lost.
        (
            Bug::TransferNeverAborts,
            3,
            Config { transfer_every: Some(Span::millis(2_500)), ..base() },
            Story::default()
                .then(4_000, cut(the_leader(), Target::Rest, true), ms(20))
                .on("sends timeout-now", true),
        ),
        // The TimeoutNow message arrives when another server leads, which is cut off at that moment.
        (
            Bug::TimeoutnowStaleTerm,
            5,
            Config { transfer_every: Some(Span::secs(3)), ..base() },
            Story::default()
                .then(
                    2_000,
                    Fault::Delay {
                        of: links(the_leader()).into(),
                        by: SpanRange::millis(1_200, 1_200),
                    },
                    ms(3),
                )
                .on("sends timeout-now", true)
                .then(3_100, crash(the_leader()), ms(3_000))
                .then(3_100, cut(the_leader(), Target::Rest, false), ms(500))
                .on("receives timeout-now", true),
        ),
        // A deposed leader that receives no messages continues to lead, and the new leader crashes.
        (
            Bug::StaleLeaderHeartbeatResetsTimer,
            5,
            base(),
            Story::default()
                .then(2_000, Fault::SlowNode { nodes: vec![the_leader()], factor: 1 }, ms(1))
                .named("old")
                .then(2_000, cut(old(), Target::Rest, false), ms(900))
                .then(2_850, cut(Target::Rest, old(), true), Lasts::Forever)
                .then(4_500, crash(the_leader()), Lasts::Forever),
        ),
        // The longest log ends in an old term, and the other possible leaders have crashed.
        (
            Bug::PrevoteStaleTermReply,
            3,
            base(),
            Story::default()
                .then(2_000, cut(the_leader(), Target::Rest, false), ms(2_500))
                .then(
                    2_000,
                    Fault::Loss { of: Links::All.into(), rate: Chance::percent(60) },
                    ms(2_500),
                )
                .then(2_100, crash(the_leader()), Lasts::Forever)
                .on("leads", true),
        ),
        // A leader loses entries that its follower has acknowledged. It leads again when the answer arrives.
        (Bug::AckFromOldTermCounted, 3, base(), late_acknowledgement()),
    ]
}

/// Node 1 crashes before it has synced entries that node 2 has acknowledged. Node 3 elects node 1 again, and node 1
/// crashes once more before another node learns of this.
fn late_acknowledgement() -> Story {
    let [one, two, three] = [0, 1, 2].map(|index| Target::Node(NodeId(index)));
    let answers = Sides { groups: vec![vec![two.clone()], vec![one.clone()]], one_way: true };
    let by = SpanRange::millis(450, 450);
    Story::default()
        .then(2_000, Fault::SlowDisk { nodes: vec![one.clone()], factor: 100 }, ms(60))
        .then(2_000, Fault::Delay { of: Links::Between(answers).into(), by }, ms(60))
        .then(2_000, cut(one.clone(), three.clone(), false), ms(60))
        .then(2_050, crash(one.clone()), ms(30))
        .then(2_055, cut(one.clone(), two.clone(), true), ms(800))
        .then(2_055, cut(two, three, false), ms(800))
        .then(2_100, cut(one.clone(), Target::Rest, true), ms(755))
        .on("leads", true)
        .then(2_850, crash(one), ms(1_500))
}

#[test]
fn stories_reveal_bugs_that_random_faults_rarely_reveal() {
    for (bug, nodes, mut config, story) in stories() {
        bug.config(&mut config);
        let plan = Plan { faults: story.0, messages: Vec::new(), heal: HEAL };
        let caught = (0..400).find_map(|seed| {
            let property = detect(bug, &config, nodes, seed, &plan)?;
            Some((seed, property))
        });
        assert!(caught.is_some(), "the checkers do not detect {bug:?} in its story");
    }
}
