//! A protocol that differs from Raft: it states what it assumes, and may not be deterministic.

#![allow(clippy::disallowed_types)] // a node must iterate over a `HashSet`

use crate::in_tests::panic_of;
use crate::sandbox::Room;
use scenarios::format::other_name;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::fault::Fault;
use sim_core::outcome::Verdict;
use splitbrain::node::session::Sessions;
use splitbrain::prelude::*;
use splitbrain::testing::{Extras, Failure, Runner, Scenario, read};
use std::collections::HashSet;
use std::sync::atomic::{AtomicU64, Ordering};

planted_bugs! {
    NoSync "no-sync" [LINEARIZABLE, LIVE_AGAIN] [Crash, Pause] "It responds before its fsync.", "a test";
    HashOrder "hash-order" [LINEARIZABLE] [] "Its first read depends on the order of a hash set.", "a test";
    CountsRuns "counts-runs" [NO_PANIC] [] "Its timer depends on a static counter.", "a test";
    NeverRecovers "never-recovers" [LIVE_AGAIN] [Crash] "It serves no client after a restart.", "a test";
    WildFacts "wild-facts" [NO_PANIC] [] "It claims facts with huge numbers.", "a test";
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
struct Options {
    bugs: Vec<Bug>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
enum Message {
    WriteDone { id: RequestId },
}

/// Registers on one node, which executes every copy of a write.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Register<const IS_SENT_ONCE: bool> {
    bugs: Bugs,
    store: Kv,
    is_stuck: bool,
    has_read: bool,
}

impl<const IS_SENT_ONCE: bool> Process for Register<IS_SENT_ONCE> {
    type Message = Message;
    type Timer = ();
    type Record = KvOp;
    type Service = Kv;
    type Config = Options;

    fn boot(options: &Options, disk: &[KvOp], ctx: &mut Context<Self>) -> Self {
        static STARTS: AtomicU64 = AtomicU64::new(1);
        let bugs = Bugs::of(&options.bugs);
        if bugs.on(Bug::CountsRuns) {
            ctx.set_timer((), Span::millis(STARTS.fetch_add(1, Ordering::Relaxed)));
        }

        let mut store = Kv::default();
        disk.iter().for_each(|op| drop(store.apply(op)));
        let is_stuck = bugs.on(Bug::NeverRecovers) && !disk.is_empty();
        Register { bugs, store, is_stuck, has_read: false }
    }

    fn on_request(&mut self, &Request { id, op, .. }: &Request<Kv>, ctx: &mut Context<Self>) {
        if self.is_stuck {
            return;
        }
        if self.bugs.on(Bug::WildFacts) {
            claim_wild_facts(id, ctx);
        }

        match op {
            KvOp::Get { .. } => {
                // Half of all runs take each branch, so one repetition would often agree.
                let is_first = !std::mem::replace(&mut self.has_read, true);
                let is_wrong = is_first
                    && self.bugs.on(Bug::HashOrder)
                    && HashSet::from([0, 1]).into_iter().next() == Some(1);
                let reply = if is_wrong {
                    KvReply::Value([999].into_iter().collect())
                } else {
                    self.store.apply(&op)
                };
                ctx.reply(id, reply);
            }
            KvOp::Put { .. } => {
                self.store.apply(&op);
                ctx.append(op);
                if !self.bugs.on(Bug::NoSync) {
                    ctx.sync();
                }
                ctx.send(ctx.id(), Message::WriteDone { id });
            }
            _ => panic!("the workload has more than reads and writes"),
        }
    }

    fn on_message(
        &mut self,
        _: NodeId,
        &Message::WriteDone { id }: &Message,
        ctx: &mut Context<Self>,
    ) {
        ctx.reply(id, KvReply::Done);
    }
}

fn claim_wild_facts<P: Process>(id: RequestId, ctx: &mut Context<P>) {
    ctx.claim(Fact::Executes { slot: 1, client: id.client.0, number: id.number });
    for (large, small) in [(1 << 40, 1 << 29), (u64::MAX, u32::MAX), (0, 0)] {
        let (slot, epoch, transaction, local, lock, token) =
            (large, large, large, large, large, large);
        let (client, number, step) = (small, small, small);
        for fact in [
            Fact::Campaigns { epoch },
            Fact::Leads { epoch },
            Fact::Decides { slot, epoch, value: 1, state: 1 },
            Fact::Installs { slot, state: 1 },
            Fact::Recovers { slot, state: 1 },
            Fact::Truncates { slot },
            Fact::Compacts { slot },
            Fact::Overtakes { slot },
            Fact::Leases { until: large },
            Fact::Deduplicates { client, number },
            Fact::Executes { slot, client, number },
            Fact::Transfers { epoch, to: small },
            Fact::Reconfigures { slot, members: small },
            Fact::Begins { transaction },
            Fact::Votes { transaction, yes: true },
            Fact::Concludes { transaction, commits: true },
            Fact::Does { transaction, step, local },
            Fact::Undoes { transaction, step, local },
            Fact::Ends { transaction },
            Fact::Pays { account: large, amount: large, opening: large },
            Fact::Enters { lock, token },
            Fact::Writes { lock, token },
            Fact::Leaves { lock, token },
        ] {
            ctx.claim(fact);
        }
    }
}

impl<const IS_SENT_ONCE: bool> Protocol for Register<IS_SENT_ONCE> {
    type Safety = (SingleLeader, Agreement, ExactlyOnce);

    fn about() -> &'static str {
        "registers on one node"
    }

    fn describe(_: Configured<'_, Self>) -> Description<'_, Self> {
        let description = Description::<Self>::new()
            .promise(CRASH_RECOVERY, &[LINEARIZABLE, LIVE_AGAIN])
            .nodes(1..=1)
            .loads(&["register", "reads"])
            .can_make_progress(|nodes| nodes.live().any(|(_, node)| !node.is_stuck))
            .bugs(|options| &mut options.bugs);
        if IS_SENT_ONCE { description.writes_sent_once() } else { description }
    }
}

/// Does nothing.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Idle;

impl Process for Idle {
    type Message = ();
    type Timer = ();
    type Record = ();
    type Service = Kv;
    type Config = NoOptions;

    fn boot(_: &NoOptions, _: &[()], _: &mut Context<Self>) -> Self {
        Idle
    }

    fn on_message(&mut self, _: NodeId, _: &(), _: &mut Context<Self>) {}
}

impl Protocol for Idle {
    type Safety = ();

    fn about() -> &'static str {
        "idle nodes without a leader"
    }

    fn describe(_: Configured<'_, Self>) -> Description<'_, Self> {
        Description::new().promise(CRASH_RECOVERY, &[LINEARIZABLE]).loads(&["register"])
    }
}

fn catalogue() -> Catalogue {
    splitbrain::catalogue! { "mine" => Register<true> }.and(splitbrain::all())
}

fn scenario(rest: &str) -> Scenario {
    let text = format!(
        "title = 'a'\nprotocol = 'mine'\nnodes = 1\nduration = '3s'\nclients.count = 2\n{rest}"
    );
    read(text.as_bytes(), "own", &catalogue()).unwrap_or_else(|why| panic!("{why}"))
}

fn runner<'a>(scenario: &'a Scenario, bug: &str) -> Runner<'a> {
    let bugs = Vec::from_iter(bug.split_whitespace().map(String::from));
    Runner::new(catalogue(), "own", scenario, &scenario.subjects[0], &bugs).expect("known")
}

/// The text behind a label in the message of a failed test.
fn after<'a>(report: &'a str, label: &str) -> &'a str {
    let line = report.lines().find_map(|line| line.strip_prefix(label));
    line.unwrap_or_else(|| panic!("no `{label}` in {report}")).trim()
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_repeated_write_shows_twice_unless_writes_are_sent_once() {
    let room = Room::new();
    let search = fuzz::<Register<false>>().nemesis(Nemesis::swarm()).regressions(room.path("kept"));
    let report = panic_of(|| search.check());
    for words in ["gets a second copy of request c", "`writes_sent_once`", "write-done"] {
        assert!(report.contains(words), "no `{words}` in {report}");
    }
    assert!(std::fs::read_to_string(after(&report, "HTML report:")).unwrap().contains("<html"));

    // The same faults, and the stored regression, do no harm with the assumption.
    let search = fuzz::<Register<true>>().nemesis(Nemesis::swarm()).regressions(room.path("kept"));
    search.seeds(0..30).check();
}

#[test]
fn writes_that_are_sent_once_get_through_a_network_that_is_slower_than_their_timeout() {
    let slow =
        scenario("clients.timeout = '100ms'\nnetwork = { delay = '150ms', duplicate = '30%' }");
    for seed in 0..5 {
        let outcome = runner(&slow, "").run(seed, Extras::default()).outcome;
        for property in [LINEARIZABLE, LIVE_AGAIN] {
            assert_eq!(
                outcome.finding(property.name).unwrap().verdict,
                Verdict::Holds,
                "{outcome:?}"
            );
        }
    }
}

#[test]
fn a_comparison_has_a_workload_that_all_serve_and_crashes_a_node_without_a_leader() {
    let all = splitbrain::catalogue! { "mine" => Idle }.and(splitbrain::all());
    let text = "title = 'a'\nprotocols = ['raft', 'mine']\nnodes = 1\nduration = '2s'\nclients.count = 1\n\
                faults = [{ at = '1s', crash = 'leader', for = '100ms' }]";
    let compared = read(text.as_bytes(), "own", &all).unwrap_or_else(|why| panic!("{why}"));
    assert_eq!(compared.clients.load.as_deref(), Some("register"));
    let runner = Runner::new(all, "own", &compared, &compared.subjects[1], &[]).unwrap();
    assert_eq!(runner.run(0, Extras::default()).outcome.faults.no_effect, []);

    assert!(panic_of(|| fuzz::<Register<true>>().load("kv").check()).contains("no workload `kv`"));
}

#[test]
fn most_seeds_leave_out_the_crashes_from_which_a_protocol_cannot_recover() {
    let crashes = scenario("nemesis = { kinds = ['crash'], every = '300ms' }");
    let count = |bug: &str, verdict: Verdict| {
        let runner = runner(&crashes, bug);
        let outcomes = (0..12).map(|seed| runner.run(seed, Extras::default()).outcome);
        outcomes.filter(|outcome| outcome.finding("live-again").unwrap().verdict == verdict).count()
    };
    assert_eq!(count("never-recovers", Verdict::NotJudged), 3);
    assert_eq!(count("never-recovers", Verdict::Holds), 9);

    // A protocol that recovers keeps all its crashes.
    let runner = runner(&crashes, "");
    assert!((0..12).all(|seed| runner.case(seed).plan == runner.sample_case(seed).plan));
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_the_order_of_a_hash_set_is_named_and_never_counts_as_a_fix() {
    let room = Room::new();
    let search = || {
        let search = fuzz::<Register<true>>().without_nemesis().duration(Span::millis(200));
        search.bugs(&["hash-order"]).regressions(room.path("kept"))
    };
    for _ in 0..5 {
        let report = panic_of(|| search().seeds(0..40).check());
        assert!(report.contains("\ndeterministic failed"), "{report}");
        assert!(report.contains("HashSet") && !report.contains("linearizable failed"), "{report}");
    }

    // Half of the runs of this regression pass by chance.
    let regression = "title = 'linearizable fails'\nprotocol = 'other-name'\nnodes = 1\nduration = '100ms'\nseed = 0\n\
                      clients.count = 1";
    room.write("kept/r.toml", regression);
    for _ in 0..5 {
        assert!(panic_of(|| search().seeds(0..1).check()).contains("deterministic failed"));
    }
}

#[test]
fn a_search_without_a_violation_also_notices_that_runs_differ() {
    let room = Room::new();
    let search = fuzz::<Register<true>>().without_nemesis().duration(Span::millis(200));
    let search = search.bugs(&["counts-runs"]).seeds(0..1).regressions(room.path("kept"));
    assert!(panic_of(|| search.check()).contains("deterministic failed"));
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_command_reads_the_files_of_a_test() {
    let room = Room::new();
    let search = fuzz::<Register<true>>().nemesis(Nemesis::swarm()).bugs(&["no-sync"]);
    let report = panic_of(|| search.regressions(room.path("kept")).check());

    assert!(!report.contains("writes_sent_once"), "{report}");

    let shrunk = std::fs::read_to_string(after(&report, "Commit this regression test:")).unwrap();
    let renamed = other_name::shrunk_for(&shrunk, &catalogue()).expect("another name");
    let scenario =
        read(renamed.as_bytes(), "own", &catalogue()).unwrap_or_else(|why| panic!("{why}"));
    assert_eq!(runner(&scenario, "").bugs(), ["no-sync"]);

    let file = std::path::Path::new(after(&report, "HTML report:")).with_extension("json");
    let mut failure = Failure::read(&std::fs::read(file).unwrap()).unwrap();
    failure.rename_protocol(
        other_name::own_protocol_for(&failure.protocol, None, &catalogue()).unwrap().name(),
    );
    assert!(failure.is_as_written());
    let runner = runner(&scenario, "");
    let outcome = runner.run_case(&failure.case(&runner), Extras::default(), &()).outcome;
    assert_eq!(failure.compare(&outcome), runner::failure::Replayed::Same);

    // A slip in a scenario that a person has written stays an error.
    assert_eq!(
        other_name::shrunk_for("title = 'a'\nprotocol = 'rafft'\nseed = 1", &catalogue()),
        None
    );
}

#[test]
fn a_shrunk_scenario_can_quote_a_reason_with_several_lines() {
    let reason = ["T1 came before T2;\r\nbut T2 \u{7} came before T1".to_owned()];
    let text = splitbrain::testing::write(&scenario(""), &catalogue(), &reason).unwrap();
    assert!(read(text.as_bytes(), "own", &catalogue()).is_ok(), "{text}");
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_no_fact_makes_a_checker_or_a_report_allocate_by_its_value() {
    let room = Room::new();
    let search = fuzz::<Register<true>>().duration(Span::secs(2)).bugs(&["wild-facts", "no-sync"]);
    let search = search.faults(&["at = '1s', crash = 'n1', for = '10ms'"]).without_nemesis();
    let report = panic_of(|| search.seeds(0..2).regressions(room.path("kept")).check());
    assert!(report.contains("HTML report:") && !report.contains("no-panic"), "{report}");
}

#[test]
fn a_new_leader_of_an_own_protocol_is_cut_off_soon() {
    let all = splitbrain::catalogue! { "mine" => super::bully::Node };
    let nemesis = "nemesis = { swarm = true, beyond = true, kinds = ['cut'] }";
    let text = format!("title = 'a'\nprotocol = 'mine'\nnodes = 3\nduration = '9s'\n{nemesis}");
    let scenario = read(text.as_bytes(), "own", &all).unwrap();
    let runner = Runner::new(all, "own", &scenario, &scenario.subjects[0], &[]).unwrap();

    let mut faults = (5..10).flat_map(|seed| runner.case(seed).plan.faults);
    assert!(faults.any(|planned| {
        matches!(planned.fault, Fault::Cut { .. })
            && planned.on.is_some_and(|on| on.event == "leads")
    }));
}

#[test]
fn requests_and_sessions_can_be_read_from_bytes() {
    let id = RequestId { client: NodeId::client(1), number: 7 };
    let request = Request::<Kv> { id, oldest: 7, op: KvOp::Put { key: 1, value: 2 } };
    let mut sessions = Sessions::default();
    sessions.record(id, 7, KvReply::Done, 1, 10);

    let stored = (request, sessions);
    let read: (Request<Kv>, Sessions<KvReply>) =
        serde_json::from_slice(&serde_json::to_vec(&stored).unwrap()).unwrap();
    assert_eq!(read, stored);
}
