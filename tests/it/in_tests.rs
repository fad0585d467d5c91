//! Searches inside `cargo test`: a violated promise panics with its counterexample, and stored regressions run first.

use crate::sandbox::Room;
use serde::Serialize;
use splitbrain::prelude::*;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// A store on one node. It answers after its disk has the write or, with the bug, a little earlier.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
struct Notebook<const HASTY: bool> {
    store: Kv,
    done: std::collections::BTreeMap<RequestId, KvReply>,
}

impl<const HASTY: bool> Notebook<HASTY> {
    fn apply(&mut self, request: &Request<Kv>) -> KvReply {
        let store = &mut self.store;
        self.done.entry(request.id).or_insert_with(|| store.apply(&request.op)).clone()
    }
}

impl<const HASTY: bool> Process for Notebook<HASTY> {
    type Message = ();
    type Timer = ();
    type Record = Request<Kv>;
    type Service = Kv;
    type Config = NoOptions;
    fn boot(_: &NoOptions, disk: &[Request<Kv>], _: &mut Context<Self>) -> Self {
        let mut book = Notebook::default();
        disk.iter().for_each(|request| drop(book.apply(request)));
        book
    }
    fn on_request(&mut self, request: &Request<Kv>, ctx: &mut Context<Self>) {
        let reply = self.apply(request);
        ctx.append(request.clone());
        if !HASTY {
            ctx.sync();
        }
        ctx.reply(request.id, reply);
    }
    fn on_message(&mut self, _: NodeId, (): &(), _: &mut Context<Self>) {}
}

impl<const HASTY: bool> Protocol for Notebook<HASTY> {
    type Safety = ();
    fn about() -> &'static str {
        "a store on one node"
    }
    fn describe(_: Configured<'_, Self>) -> Description<'_, Self> {
        let under = [FaultKind::Crash, FaultKind::Pause, FaultKind::Loss];
        Description::new().promise(&under, &[LINEARIZABLE]).nodes(1..=1)
    }
}

#[test]
fn the_final_reads_find_a_lost_write_also_under_loss() {
    for loss in ["0%", "30%"] {
        let scenario = format!(
            "title = 't'\nprotocol = 'notebook'\nnodes = 1\nduration = '4s'\nseeds = 4\n\
             network.loss = '{loss}'\nfaults = [{{ at = '3s', crash = 'n1', for = '100ms' }}]\n\
             operations = [{{ at = '100ms', do = 'put x 1' }}, {{ at = '200ms', do = 'get x' }}]"
        );
        assert_eq!(fuzz::<Notebook<false>>().scenario(&scenario).find(), None);
        let counterexample =
            fuzz::<Notebook<true>>().scenario(&scenario).find().expect("a failure");
        assert!(counterexample.contains("linearizable"), "{counterexample}");
    }
}

#[test]
fn what_keeps_its_promises_passes() {
    fuzz::<Notebook<false>>().nemesis(Nemesis::swarm()).seeds(0..40).check();
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_what_breaks_them_panics_with_its_story_and_is_kept() {
    let room = Room::new();
    let hunt = || {
        let hunt = fuzz::<Notebook<true>>().nemesis(Nemesis::swarm()).seeds(0..200);
        let hunt = hunt.regressions(room.path("kept"));
        let panicked = catch_unwind(AssertUnwindSafe(|| hunt.check()));
        let words = panicked.expect_err("a bug").downcast::<String>().expect("words");
        *words
    };
    let counterexample = hunt();
    for word in [
        "linearizable",
        "How it happened",
        "The failure was shrunk to this scenario",
        "SPLITBRAIN_REPLAY=",
        "Commit",
    ] {
        assert!(counterexample.contains(word), "no `{word}` in\n{counterexample}");
    }
    let kept = room.files("kept");
    assert_eq!(kept.len(), 1, "{kept:?}");
    let again = hunt();
    assert!(again.contains("fails again"), "{again}");
    let file = format!("kept/{}", kept[0]);
    assert!(room.read(&file).contains("[regression]\nfailed"));
    fuzz::<Notebook<false>>().seeds(0..1).regressions(room.path("kept")).check();
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_an_old_regression_whose_run_passes_by_luck_fails_in_nearby_runs() {
    let room = Room::new();
    // The crash comes just before the write.
    room.write("r.toml", "title = 'linearizable fails'\nprotocol = 'notebook'\nnodes = 1\nduration = '1s'\nseed = 0\n\
         faults = [{ at = '100ms', crash = 'n1', for = '1ms' }]\nclients.count = 1\n\
         operations = [{ at = '110ms', client = 'c1', do = 'put x 1' },
                       { at = '800ms', client = 'c1', do = 'get x' }]");
    let counterexample = panic_of(|| fuzz::<Notebook<true>>().regressions(room.path("")).check());
    assert!(
        counterexample.contains("its own run passes, but")
            && counterexample.contains("How it happened"),
        "{counterexample}"
    );
}

/// The message with which a call panics.
pub fn panic_of<T>(call: impl FnOnce() -> T) -> String {
    let Err(panicked) = catch_unwind(AssertUnwindSafe(call)) else { panic!("no panic") };
    let literal = panicked.downcast_ref::<&str>().map(|text| (*text).to_owned());
    literal.unwrap_or_else(|| *panicked.downcast::<String>().expect("a message"))
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_options_reach_the_protocol_and_their_errors_show_the_line() {
    let raft = || fuzz::<splitbrain::protocols::raft::Raft<Kv>>().seeds(0..20);
    assert_eq!(raft().options("heartbeat = '20ms'").seeds(0..2).find(), None);
    let crashes = "title = 't'\nprotocol = 'raft'\nnodes = 3\nduration = '3s'\nseeds = 20\n\
                   [[faults]]\nat = '1s'\ncrash = 'all'\nfor = '100ms'";
    assert_eq!(raft().scenario(crashes).seeds(0..2).find(), None);
    assert!(
        raft().scenario(crashes).options("bugs = ['ack-client-before-commit']").find().is_some()
    );
    let error = panic_of(|| raft().options("\nheartbaet = '20ms'"));
    assert!(error.contains("--> [raft]:2:1") && error.contains("heartbeat"), "{error}");
    assert!(panic_of(|| raft().options("heartbeat =")).contains("--> [raft]:1"));
    let slow = || raft().options("heartbeat = '20ms'");
    assert!(panic_of(|| slow().scenario(crashes)).contains("would replace the option `heartbeat`"));
    assert!(panic_of(|| slow().options("bugs = []")).contains("would replace"));
}

#[test]
fn a_listed_protocol_has_its_products() {
    let zab = fuzz::<splitbrain::protocols::zab::Zab<Kv>>;
    let like = "like = 'zookeeper-3.8'";
    assert!(panic_of(|| zab().options(like)).contains("unknown key `like`"));
    assert_eq!(zab().listed_in(splitbrain::all(), "zab").options(like).seeds(0..2).find(), None);
    assert!(panic_of(|| zab().listed_in(splitbrain::all(), "raft")).contains("does not list"));
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_scenario_sets_the_other_sections() {
    let head = "title = 't'\nprotocol = 'notebook'\nnodes = 1\nduration = '2s'\nseeds = 20\n";
    let hasty = |rest: &str| fuzz::<Notebook<true>>().scenario(&format!("{head}{rest}"));
    assert_eq!(hasty("").find(), None);
    assert!(hasty("[[faults]]\nat = '1s'\ncrash = 'n1'\nfor = '100ms'").find().is_some());
    assert!(panic_of(|| hasty("[clocks]\nskwe = '1s'")).contains("--> scenario:7:1"));
    assert!(panic_of(|| hasty("[sweep]\nduration = ['1s', '2s']")).contains("one scenario"));
    assert!(hasty("[expect.each]\nok = '< 1'").find().is_some_and(|it| it.contains("ok < 1")));
    assert!(
        panic_of(|| hasty("[expect.all]\nlatency.p50 = '> 1h'").find()).contains("latency.p50")
    );
    let is_down =
        "[[faults]]\nat = '0s'\ncrash = 'n1'\nfor = 'forever'\n[expect]\nholds = ['live-again']";
    assert!(panic_of(|| hasty(is_down).find()).contains("NOT JUDGED"));
}

#[test]
fn faults_occur_at_exact_times_and_must_count() {
    let with = |faults: &[&str]| {
        fuzz::<Notebook<true>>().without_nemesis().seeds(0..3).faults(faults).find()
    };
    assert_eq!(with(&[]), None);
    assert!(
        with(&["at = '1234ms', crash = 'n1', for = '1s'"]).expect("a failure").contains("1.234s")
    );
    assert!(panic_of(|| with(&["at = '9s', crash = 'n1', for = '8s'"])).contains("heal at 12s"));
    assert!(panic_of(|| with(&["at = '1s', hodl = 'n1'"])).contains("hold"));
    assert!(
        panic_of(|| with(&["at = '1s', hold = 'n1'"]))
            .contains("no promise covers the fault `delay`")
    );
    assert!(
        panic_of(|| with(&["at = '1s', crash = 'leader'"]))
            .contains("no run tested fault 1 (crash)")
    );
}

#[test]
fn all_orders_of_events_need_a_crash_to_show_a_missing_sync() {
    explore::<Notebook<false>>().crashes(2).check();
    explore::<Notebook<true>>().crashes(0).check();
    let counterexample = explore::<Notebook<true>>().find().expect("a failure");
    assert!(
        counterexample.contains("linearizable fails after 3 events")
            && counterexample.contains("SPLITBRAIN_REPLAY="),
        "{counterexample}"
    );
    assert!(
        panic_of(|| explore::<Notebook<false>>().max_time(Span::ZERO).check())
            .contains("UNDECIDED")
    );
    assert!(
        panic_of(|| explore::<Notebook<false>>().requests(&[]).check())
            .contains("nothing but no-panic")
    );
}

#[test]
fn the_name_of_a_protocol_changes_no_fault() {
    let catalogue =
        protocols::catalogue! { "book" => Notebook<false>, "server" => Notebook<false> };
    let [book, server] = ["book", "server"].map(|name| {
        let head = format!("title = ''\nprotocol = '{name}'\nnodes = 1\nduration = '5s'");
        let text =
            head + "\nnemesis = { swarm = true, kinds = ['crash', 'delay', 'cut'], beyond = true }";
        let scenario = scenarios::format::read(text.as_bytes(), "", &catalogue).unwrap();
        let (entry, options) = (catalogue.get(name).unwrap(), &scenario.subjects[0].options);
        Vec::from_iter(
            (0..40).map(|seed| scenarios::plan::draw(&scenario, entry, options, seed, 3)),
        )
    });
    assert!(book == server);
}

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_test_with_a_corpus_follows_its_bugs_and_continues_after_its_seeds() {
    let room = Room::new();
    let hasty = |folder: &str| {
        let test = fuzz::<Notebook<true>>().nemesis(Nemesis::swarm()).seeds(0..40);
        panic_of(|| test.regressions(room.path(folder)).corpus(room.path("c")).check())
    };
    assert!(hasty("first").contains("Bugs: 1 new"));
    assert!(hasty("first").contains("Bugs: 1 still failing"));

    let ledger = || {
        let test = fuzz::<Notebook<false>>().nemesis(Nemesis::swarm()).max_time(Span::secs(1));
        test.corpus(room.path("c")).check();
        let text = room.read(&format!("c/{}/bugs.ledger", room.files("c")[0]));
        serde_json::from_str::<serde_json::Value>(&text).expect("JSON")
    };
    let (first, second) = (ledger(), ledger());
    assert!(second["seeds"][0]["next"].as_u64() > first["seeds"][0]["next"].as_u64());
    let records = second["failures"].as_object().expect("records");
    assert!(!records.is_empty() && records.values().all(|it| it["fixed"].is_string()), "{second}");
}

#[test]
fn a_stored_file_finds_its_protocol_by_its_type() {
    use scenarios::format::other_name::own_protocol_for;
    let catalogue =
        splitbrain::catalogue! { "notebook" => Notebook<false>, "hasty" => Notebook<true> };
    let name = |rust_type| own_protocol_for("notebook", rust_type, &catalogue).map(|it| it.name());

    assert_eq!(name(Some(std::any::type_name::<Notebook<true>>())), Some("hasty"));
    assert_eq!(name(Some("other_crate::in_tests::Notebook<true>")), Some("hasty"));
    assert_eq!([name(Some(std::any::type_name::<Notebook<false>>())), name(None)], [None, None]);
}
