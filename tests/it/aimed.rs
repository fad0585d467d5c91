//! The default search aims its faults, and a node can speak to it.

use runner::shrink::{Task, shrink_within};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::fault::Fault;
use sim_core::outcome::{Outcome, Verdict};
use splitbrain::prelude::*;
use splitbrain::testing::{Runner, read};
use std::collections::BTreeSet;

planted_bugs! {
    NoSync "no-sync" [NO_PANIC] [Crash] "A ticket leaves before it is on disk.", "a common mistake";
    SkipRepeats "skip-repeats" [NO_PANIC] [] "The rare path that skips a ticket repeats one.", "a wrong sign";
    NeverEven "never-even" [NO_PANIC] [] "All tickets are odd.", "a wrong step";
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Options {
    bugs: Vec<Bug>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Message {
    NewTicket(u64),
    Thanks,
}

/// n1 hands out tickets, and the other nodes check that none comes twice.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Tickets {
    bugs: Bugs,
    last: u64,
    seen: BTreeSet<u64>,
}

const UNIQUE: &str = "no ticket comes twice";
const EVEN: &str = "a ticket is even";

impl Process for Tickets {
    type Message = Message;
    type Timer = ();
    type Record = u64;
    type Service = NoService;
    type Config = Options;

    fn boot(options: &Options, disk: &[u64], ctx: &mut Context<Self>) -> Tickets {
        if ctx.id() == NodeId(0) {
            ctx.set_timer((), Span::millis(100));
        }
        Tickets {
            bugs: Bugs::of(&options.bugs),
            last: disk.last().copied().unwrap_or(1),
            seen: BTreeSet::new(),
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.last += if self.bugs.on(Bug::NeverEven) { 2 } else { 1 };
        if ctx.rarely("skip a ticket") {
            self.last = if self.bugs.on(Bug::SkipRepeats) { self.last - 1 } else { self.last + 2 };
        }
        ctx.append(self.last);
        if !self.bugs.on(Bug::NoSync) {
            ctx.sync();
        }
        ctx.broadcast(Message::NewTicket(self.last));
        ctx.set_timer((), Span::millis(100));
    }

    fn on_message(&mut self, from: NodeId, message: &Message, ctx: &mut Context<Self>) {
        let Message::NewTicket(ticket) = *message else { return };
        ctx.always(self.seen.insert(ticket), UNIQUE);
        splitbrain::sometimes(ticket % 2 == 0, EVEN);
        if ticket == 10 {
            ctx.point("tenth");
        }
        ctx.send(from, Message::Thanks);
    }
}

impl Protocol for Tickets {
    type Safety = ();

    fn about() -> &'static str {
        "hands out tickets"
    }

    fn describe(_: Configured<'_, Self>) -> Description<'_, Self> {
        use FaultKind::{Crash, Cut, Loss, Restart};
        Description::<Self>::new()
            .promise(&[Crash, Restart, Cut, Loss], &[NO_PANIC])
            .bugs(|options| &mut options.bugs)
    }
}

fn with_runner<T>(keys: &str, bug: &str, then: impl FnOnce(&Runner<'_>) -> T) -> T {
    let all = splitbrain::catalogue! { "tickets" => Tickets };
    let text = format!(
        "title = 't'\nprotocol = 'tickets'\nnodes = 3\nduration = '4s'\nseeds = 40\n{keys}"
    );
    let scenario = read(text.as_bytes(), "own", &all).unwrap_or_else(|why| panic!("{why}"));
    let bugs = Vec::from_iter(bug.split_whitespace().map(String::from));
    then(&Runner::new(all, "own", &scenario, &scenario.subjects[0], &bugs).unwrap())
}

fn run(keys: &str, bug: &str) -> Outcome {
    with_runner(keys, bug, |runner| runner.run(0, Default::default()).outcome)
}

fn summary(keys: &str, bug: &str) -> sim_core::summary::Summary {
    with_runner(keys, bug, |runner| {
        let mut all = runner::summarize::SummaryBuilder::default();
        for seed in 0..40 {
            all.add(runner.run(seed, Default::default()).outcome, &runner.scenario.expect);
        }
        all.sum_up(runner, 0)
    })
}

const SWARM: &str = "nemesis.swarm = true";

#[test]
fn the_default_search_passes_right_code_and_finds_a_missing_fsync() {
    fuzz::<Tickets>().seeds(0..30).check();
    let found = fuzz::<Tickets>().bugs(&["no-sync"]).seeds(0..10).find().expect("a failure");
    assert!(found.contains(UNIQUE), "{found}");
}

#[test]
fn a_fault_waits_for_a_variant_a_write_and_a_point() {
    let occurs = |event: &str, bug| {
        let outcome =
            run(&format!("faults = [{{ on = '{event}', crash = 'doer', for = '1ms' }}]"), bug);
        outcome.faults.no_effect.is_empty()
    };
    for event in [
        "sends new-ticket",
        "receives thanks",
        "sends message",
        "receives message",
        "stores",
        "point tenth",
    ] {
        assert!(occurs(event, ""), "{event}");
    }
    assert!(occurs(&format!("point {EVEN}"), "") && occurs("sends-unsynced", "no-sync"));
    for event in ["sends ticket", "point eleventh", "sends-unsynced"] {
        assert!(!occurs(event, ""), "{event}");
    }
}

#[test]
fn a_fault_selects_messages_by_their_variant() {
    let verdict = |kind: &str| {
        let loss = format!(
            "faults = [{{ at = '0s', loss = {{ links = 'all', rate = '100%', kinds = ['{kind}'] }}, for = 'forever' }}]"
        );
        run(&loss, "").finding(UNIQUE).map(|finding| finding.verdict)
    };
    assert_eq!(
        ["thanks", "new-ticket", "message"].map(verdict),
        [Some(Verdict::Holds), None, None]
    );
}

#[test]
fn a_false_rule_fails_under_its_own_name() {
    let outcome = run("faults = [{ on = 'point tenth', crash = 'n1', for = '1ms' }]", "no-sync");
    let rule = outcome.finding(UNIQUE).unwrap();
    assert_eq!((rule.verdict, rule.promised), (Verdict::Broken, true));
    assert!(rule.rule.as_ref().unwrap().source.ends_with("aimed.rs"));
    assert_eq!(outcome.finding("no-panic").unwrap().verdict, Verdict::Holds);
}

#[test]
fn a_condition_that_is_never_true_is_not_judged() {
    let verdict = |bug| summary(SWARM, bug).verdict();
    assert_eq!(["", "never-even"].map(verdict), [Verdict::Holds, Verdict::NotJudged]);
}

#[test]
fn a_rare_choice_is_a_fault_that_the_counterexample_names() {
    assert_eq!(run("", "skip-repeats").verdict(), Verdict::Holds);
    let without = summary(&format!("{SWARM}\nnemesis.except = ['rare-choice']"), "skip-repeats");
    assert_eq!(without.seeds.broken, 0);

    let found = fuzz::<Tickets>().bugs(&["skip-repeats"]).seeds(0..10).find().expect("a failure");
    assert!(found.contains("takes the rare choice `skip a ticket`"), "{found}");

    let unknown = run(
        "faults = [{ at = '0s', rare-choice = { nodes = 'all', name = 'other' } }]",
        "skip-repeats",
    );
    assert_eq!((unknown.verdict(), unknown.faults.no_effect.len()), (Verdict::Holds, 1));
}

#[test]
fn a_seed_has_the_same_faults_alone_and_after_others() {
    let alone = with_runner(SWARM, "", |runner| runner.case(17).plan);
    let plans =
        with_runner(SWARM, "", |runner| Vec::from_iter((0..18).map(|seed| runner.case(seed).plan)));
    assert_eq!(plans[17], alone);
    assert!(alone.faults.iter().any(|planned| planned.on.is_some()));
}

#[test]
fn the_seeds_try_the_pairs_in_turn_and_count_those_that_occur() {
    let aimed = summary(SWARM, "").aimed.expect("half of the seeds aim");
    assert!(aimed.pairs > 20 && aimed.tried * 5 >= aimed.pairs * 4, "{aimed:?}");
    assert_eq!(summary("[nemesis]", "").aimed, None);
}

#[test]
fn aimed_faults_keep_to_the_keys_of_the_nemesis() {
    let keys = format!(
        "{SWARM}\nnemesis.kinds = ['crash']\nnemesis.at-once = 1\nnemesis.moments = ['sends thanks']"
    );
    with_runner(&keys, "", |runner| {
        for planned in (5..10).flat_map(|seed| runner.case(seed).plan.faults) {
            let Fault::Crash { nodes, .. } = &planned.fault else { panic!("{planned:?}") };
            assert_eq!(*nodes, [sim_core::fault::Target::Doer]);
            assert_eq!(planned.on.unwrap().event, "sends thanks");
        }
    });
}

#[test]
fn a_mistyped_moment_is_not_judged() {
    let verdict = |event| summary(&format!("{SWARM}\nnemesis.moments = [{event}]"), "").verdict();
    let events = ["'sends thanks'", "'sends thank'", "'sends thanks', 'point nowhere'"];
    assert_eq!(events.map(verdict), [Verdict::Holds, Verdict::NotJudged, Verdict::NotJudged]);
}

#[test]
fn a_fault_that_waits_for_a_mistyped_event_gets_the_right_names() {
    let summary = summary("faults = [{ on = 'sends thank', crash = 'doer', for = '1ms' }]", "");
    assert_eq!(summary.verdict(), Verdict::NotJudged);
    let notes = summary.notes.sentences().join("\n");
    assert!(notes.contains("has shown only `sends new-ticket` and"), "{notes}");
}

#[test]
fn shrinking_keeps_a_rare_choice_only_if_the_failure_needs_it() {
    let keys = "faults = [
        { at = '0s', rare-choice = { nodes = 'n1', rate = '30%' } },
        { at = '2s', crash = 'n1', for = '1ms' },
    ]";
    let kinds = |bug| {
        with_runner(keys, bug, |runner| {
            let (catalogue, case) = (runner.catalogue(), &runner.case(0));
            let task = Task { catalogue, course: runner, case, property: UNIQUE, budget: 500 };
            let shrunk = shrink_within(&task, None, &false.into(), &|_, _| ()).unwrap();
            Vec::from_iter(shrunk.scenario.faults.iter().map(|line| line.what.kind()))
        })
    };
    assert_eq!(
        ["skip-repeats", "no-sync"].map(kinds),
        [[FaultKind::RareChoice], [FaultKind::Crash]]
    );
}

#[test]
fn explore_finds_a_false_rule() {
    let found = explore::<Tickets>().timeouts(2).crashes(1).bugs(&["no-sync"]).find();
    assert!(found.expect("a failure").contains(UNIQUE));
}
