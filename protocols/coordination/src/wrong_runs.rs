//! Tests of the specifications and the checks of etcd, ZooKeeper and the recipes, with runs that they must reject.

use crate::etcd::store::{self, Keys, Store, StoreOp};
use crate::etcd::{EtcdOp, EtcdService};
use crate::recipes::coordinator::{Call, CallResult, Edit, Until, Watch};
use crate::recipes::note::Note;
use crate::recipes::{Op, Recipes, Reply};
use crate::zookeeper::tree::{self, Ask, Change, TreeOp, TreeReply, TreeResult};
use crate::zookeeper::{ZooKeeperOp, ZooKeeperReply, ZooKeeperService};
use checkers::model::{ClientAct, ClientCheck, ClientsOf, Model};
use sim_core::fault::{FaultId, FaultKind};
use sim_core::history::Operation;
use sim_core::observe::FaultPhase;
use sim_core::outcome::Outcome;
use sim_core::{
    Answer, Client, ClientCause, ClientEffect, ClientSettings, Ending, FaultStep, NodeId, Request,
    RequestId, Service, Settings, Span, SpanRange, Time,
};

const EXPIRY: Span = Span::secs(30);
const SERVER: NodeId = NodeId(0);

fn clients<S: Model>(load: &str) -> ClientsOf<S> {
    ClientSettings {
        think: SpanRange::millis(10, 20),
        interval: None,
        timeout: Span::secs(1),
        patience: Span::secs(5),
        persists_from: Time::ZERO,
        operations: 0,
        until: Time::NEVER,
        matching: Default::default(),
        policy: Default::default(),
        load: S::Client::loads().into_iter().find(|(name, _)| *name == load).unwrap().1,
        written: None,
    }
}

fn settings() -> Settings {
    Settings { nodes: 1, clients: 4, ..Settings::default() }
}

/// A run with one correct server. The test decides what clients do, and what their watches receive.
struct Run<S: Model> {
    check: Box<dyn ClientCheck<S>>,
    service: S,
    order: Vec<Operation<S>>,
    client: NodeId,
    now: Time,
    steps: u32,
}

impl<S: Model> Run<S> {
    fn new(load: &str) -> Self {
        let mut check = S::client_check().unwrap();
        let client = NodeId::client(0);
        check.start(&clients::<S>(load), &settings());
        Run { check, service: S::default(), order: Vec::new(), client, now: Time::ZERO, steps: 0 }
    }
    fn step(&mut self, answer: Option<(RequestId, S::Reply)>, effects: &[ClientEffect<S>]) {
        (self.now, self.steps) = (self.now + Span::millis(50), self.steps + 1);
        let (answered, answer) =
            answer.map(|(id, reply)| ((SERVER, id), Answer::Done(reply))).unzip();
        let cause = answer.as_ref().map_or(ClientCause::Itself, ClientCause::Answer);
        let at = self.now;
        let number = self.steps.into();
        let client = self.client;
        self.check.observe(&ClientAct { at, number, client, answered, cause, effects });
    }
    fn call(&mut self, op: S::Op) {
        let id = RequestId { client: self.client, number: self.steps };
        let reply = self.service.apply(&op);
        self.step(None, &[ClientEffect::Invoke { id, op: op.clone() }]);
        let invoked = self.now;
        let ending = Ending::Ok(reply.clone());
        self.step(Some((id, reply)), &[ClientEffect::Return { id, ending: ending.clone() }]);
        self.order.push(Operation {
            id,
            op,
            invoked,
            returned: Some((self.now, ending)),
            call: 0,
            ret: 0,
        });
    }
    fn send(&mut self, to: NodeId, op: S::Op) -> RequestId {
        let id = RequestId { client: self.client, number: self.steps };
        self.step(None, &[ClientEffect::Ask { to, request: Request { id, oldest: 0, op } }]);
        id
    }
    fn wait(&mut self, seconds: u64) {
        self.now = self.now + Span::secs(seconds);
    }
    fn pause(&mut self, process: NodeId) {
        let at = self.now;
        let id = FaultId { fault: 1, nth: 1 };
        let kind = FaultKind::Pause;
        let phase = FaultPhase::Starts;
        self.check.fault(&FaultStep {
            at,
            number: 0,
            next_event: 0,
            id,
            kind,
            phase,
            hit: &[process],
            words: "",
        });
    }
    fn violated(&mut self) -> String {
        self.wait(1);
        self.step(None, &[]);
        self.check.on_order(&self.order.iter().collect::<Vec<_>>());
        self.check
            .found()
            .iter()
            .map(|found| found.violation.property)
            .collect::<Vec<_>>()
            .join(" ")
    }
}

fn recipe(load: &str, calls: &[Call]) -> Run<Recipes<Store>> {
    let mut run = Run::new(load);
    [Call::Open(EXPIRY)].iter().chain(calls).for_each(|call| run.call(Op::Call(call.clone())));
    run
}

fn create(key: &str, value: &str) -> Call {
    Call::Edit(1, vec![Edit::Create(key.into(), value.into())])
}

fn publish(version: &str) -> Call {
    Call::Edit(1, vec![Edit::Put("config/host".into(), version.into())])
}

fn ask(what: Ask) -> ZooKeeperOp {
    ZooKeeperOp::Tree(TreeOp::Ask { session: 1, what })
}

fn node(path: &str) -> tree::Edit {
    tree::Edit::Create {
        path: path.into(),
        data: String::new(),
        ephemeral: true,
        sequential: false,
    }
}

const CONNECT: ZooKeeperOp = ZooKeeperOp::Tree(TreeOp::Connect { timeout: EXPIRY });

fn conforms<S: Model>(bugs: &[String], ops: &[S::Op]) -> bool {
    let mut service = S::with_bugs(bugs);
    let mut rules = S::specification().unwrap();
    ops.iter().all(|op| rules.check(op, &service.apply(op)).is_ok())
}

#[test]
fn the_specifications_reject_mistakes_in_the_state_machines() {
    let ops = [
        CONNECT,
        CONNECT,
        ask(Ask::Edit(vec![node("/a")])),
        ask(Ask::Edit(vec![node("/b"), node("/a")])),
        ask(Ask::Edit(vec![tree::Edit::Set {
            path: "/a".into(),
            data: "x".into(),
            version: Some(7),
        }])),
        ask(Ask::Children("/".into())),
        ZooKeeperOp::Tree(TreeOp::Expire { session: 1, requests: 0 }),
        ask(Ask::Close),
        ZooKeeperOp::Tree(TreeOp::Ask { session: 2, what: Ask::Children("/".into()) }),
    ];
    assert!(conforms::<ZooKeeperService>(&[], &ops));
    for bug in
        ["multi-partial", "version-not-checked", "ephemerals-survive", "expires-active-session"]
    {
        assert!(!conforms::<ZooKeeperService>(&[bug.into()], &ops), "{bug}");
    }
    let ops = [
        StoreOp::Grant { ttl: EXPIRY },
        StoreOp::KeepAlive { lease: 1 },
        StoreOp::Expire { lease: 1, renewals: 0 },
    ];
    let ops = ops.map(EtcdOp::Store);
    assert!(conforms::<EtcdService>(&[], &ops));
    assert!(!conforms::<EtcdService>(&["expire-ignores-renewal".into()], &ops));
    let mut rules = Recipes::<Store>::specification().unwrap();
    let op = Op::Call(create("a/b", ""));
    let twice = [0, 1].map(|_| rules.check(&op, &Reply::Call(CallResult::Done)));
    assert_eq!(twice, [Ok(()), Err("conflict".into())]);
}

#[test]
fn a_session_must_not_expire_early() {
    for (seconds, violated) in [(29, "timely-expiry"), (30, "")] {
        let mut run = Run::<ZooKeeperService>::new("nodes");
        run.call(CONNECT);
        run.wait(seconds);
        run.call(ZooKeeperOp::Tree(TreeOp::Expire { session: 1, requests: 0 }));
        assert_eq!(run.violated(), violated);
        assert_eq!(run.check.highlights()[0].text, "session 1 of c1 expires");
    }
}

#[test]
fn a_watch_fires_once_for_a_change_and_never_without_one() {
    for (key, answers, violated) in [
        ("a/b", 1, ""),
        ("a/b", 0, "watches-fire"),
        ("a/b", 2, "watches-fire"),
        ("a/c", 1, "true-events"),
    ] {
        let mut run = recipe("barrier", &[]);
        let id = run.send(
            SERVER,
            Op::Watch(Some(Watch { session: 1, until: Until::Created("a/b".into()), after: 1 })),
        );
        run.call(Op::Call(create(key, "")));
        (0..answers).for_each(|_| run.step(Some((id, Reply::Call(CallResult::Changed))), &[]));
        assert_eq!(run.violated(), violated);
    }
}

#[test]
fn a_watch_on_children_fires_if_the_node_was_deleted_and_created_again() {
    let mut service = ZooKeeperService::default();
    let again = vec![tree::Edit::Delete { path: "/a".into(), version: None }, node("/a")];
    for op in [CONNECT, ask(Ask::Edit(vec![node("/a")])), ask(Ask::Edit(again))] {
        service.apply(&op);
    }
    let watch = TreeOp::Watch {
        session: 1,
        path: "/a".into(),
        change: Change::Children,
        after: 2,
        fired: false,
    };
    assert!(service.news(&mut ZooKeeperOp::Tree(watch)).is_some());
}

#[test]
fn a_read_at_a_replica_has_the_state_of_its_zxid() {
    for (zxid, violated) in [(1, ""), (2, "true-reads"), (3, "true-reads")] {
        let mut run = Run::<ZooKeeperService>::new("nodes");
        run.call(CONNECT);
        let read =
            TreeOp::Read { session: 1, what: Ask::Get("/a".into()), after: 1, answered: false };
        let id = run.send(SERVER, ZooKeeperOp::Tree(read));
        run.call(ask(Ask::Edit(vec![node("/a")])));
        run.step(
            Some((id, ZooKeeperReply::Tree(TreeReply { zxid, result: TreeResult::Node(None) }))),
            &[],
        );
        assert_eq!(run.violated(), violated);
    }
}

#[test]
fn a_copy_has_only_what_its_client_received() {
    for (keys, changed, violated) in [
        (Keys::Prefix(String::new()), 0, ""),
        (Keys::Prefix(String::new()), 5, "true-copies"),
        (Keys::Prefix("b".into()), 0, "true-copies"),
        (Keys::One("a".into()), 0, "true-copies"),
    ] {
        let mut run = Run::<EtcdService>::new("copies");
        run.call(EtcdOp::Store(StoreOp::Range { keys, at: 0 }));
        let when = vec![store::Compare::Changed("ab".into(), changed)];
        run.call(EtcdOp::Store(StoreOp::Txn { when, then: Vec::new(), get: "a".into() }));
        assert_eq!(run.violated(), violated);
    }
}

#[test]
fn the_checks_of_recipes_reject_wrong_calls() {
    let removal = Call::Edit(1, vec![Edit::Delete("instances/c2.1".into())]);
    let claim = Call::Edit(1, vec![Edit::Ephemeral("queue/claim-1".into(), "1".into())]);
    for (load, calls, violated) in [
        ("lock", vec![Call::Renew(1)], ""),
        ("lock", vec![Call::Open(EXPIRY)], "sessions-kept"),
        ("lock", vec![Call::Close(1)], "sessions-kept"),
        ("config", vec![publish("1 good"), publish("1 good")], ""),
        ("config", vec![publish("1 good"), publish("2 good")], "safe-rollout"),
        ("group", vec![create("topic/1", "view c1 c2")], "true-views"),
        ("registry", vec![removal], "health-checked"),
        ("queue", vec![claim], "first-come"),
    ] {
        assert_eq!(recipe(load, &calls).violated(), violated, "{calls:?}");
    }
    let mut run = recipe("rate-limit", &[]);
    run.send(NodeId::client(3), Op::Note(Note::Throttles));
    assert_eq!(run.violated(), "no-needless-wait");
    let mut run = recipe("lock", &[]);
    run.wait(20);
    assert_eq!(run.violated(), "sessions-kept");
}

#[test]
fn only_a_long_pause_of_a_client_excuses_too_many_holders() {
    for (paused, seconds, excuses) in
        [(SERVER, 40, false), (NodeId::client(0), 1, false), (NodeId::client(0), 40, true)]
    {
        let mut run = recipe("semaphore", &[]);
        for holder in 0..3 {
            run.client = NodeId::client(holder);
            // The limit comes from the load, whatever a client reports.
            run.send(NodeId::client(3), Op::Note(Note::Shares(Some(99))));
            run.pause(paused);
            run.wait(seconds);
        }
        assert_eq!(run.violated(), "within-limit");
        assert_eq!(run.check.excuses("within-limit", FaultKind::Pause), excuses);
    }
}

#[test]
fn answered_renewals_are_no_progress_and_no_evidence() {
    for (load, _) in <Recipes<Store> as Service>::Client::loads() {
        let Run { check, .. } = recipe(load, &[Call::Renew(1)]);
        assert_eq!(check.unfinished(Time::ZERO).len(), 1, "{load}");
        for property in Recipes::<Store>::promises().iter().map(|promise| promise.property) {
            assert_eq!(
                check.evidence(property).unwrap().count > 0,
                property == "sessions-kept",
                "{property}"
            );
        }
    }
}

#[test]
fn a_version_that_no_client_uses_is_an_open_wait() {
    let run = recipe("config", &[publish("1 good")]);
    let mut outcome = Outcome::default();
    run.check.add_measures(run.now, &mut outcome);
    assert_eq!(outcome.details.open_waits["rollout-time"].0, [Span::millis(50).0; 2]);
}

#[test]
fn settings_without_an_effect_are_named() {
    let ignores = |load, key| {
        let all = Recipes::<Store>::warnings(&clients::<Recipes<Store>>(load), &settings());
        all.iter().any(|warning| warning.key == key)
    };
    assert!(
        ["clients.interval", "clients.permits", "reads"]
            .into_iter()
            .all(|key| ignores("lock", key))
    );
    assert!(!ignores("semaphore", "clients.permits"));
}
