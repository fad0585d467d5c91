//! `explore` beside stateright: the same Paxos nodes with two rival proposals, on one thread. It needs Linux.
//!
//! Each search runs in a process of its own, so that its memory can be measured.

#![allow(clippy::disallowed_methods)] // it starts processes

use checkers::model::decisions::DecisionOp;
use protocols::paxos::{Config, Paxos};
use runner::explore::explorer::{Search, Watch};
use runner::explore::{Setup, Stage, explore};
use runner::run::Runner;
use sim_core::context::Target;
use sim_core::drive::handlers::{alone, hash_of};
use sim_core::drive::order::Order;
use sim_core::{Effect, NodeId, Process, Request, RequestId};
use stateright::actor::{Actor, ActorModel, Envelope, Id, Network, Out};
use stateright::{Checker, Expectation, Model};
use std::borrow::Cow;
use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::sync::Mutex;

const SCENARIO: &str = "title = 'rivals'\nprotocol = 'paxos'\nnodes = 3\nduration = '1s'
paxos.learning = 'distinguished'
[explore]
requests = ['propose 1 1 @ n1', 'propose 1 2 @ n2']
timeouts = 0
crashes = 0
samples = 0
dead-ends = false";

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Input {
    Message(<Paxos as Process>::Message),
    Propose,
}

/// stateright requires this, but its unordered network does not call it.
impl Ord for Input {
    fn cmp(&self, other: &Self) -> Ordering {
        format!("{self:?}").cmp(&format!("{other:?}"))
    }
}

impl PartialOrd for Input {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

#[derive(Clone)]
struct Node(Config);

fn node(id: Id) -> NodeId {
    NodeId(usize::from(id) as u32)
}

impl Actor for Node {
    type Msg = Input;
    type State = Paxos;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, _: &mut Out<Self>) -> Paxos {
        alone(node(id), 3, |ctx| Paxos::boot(&self.0, &[], ctx)).0
    }

    fn on_msg(
        &self,
        id: Id,
        state: &mut Cow<'_, Paxos>,
        from: Id,
        input: Input,
        out: &mut Out<Self>,
    ) {
        let mut next = state.as_ref().clone();
        let ((), effects) = alone(node(id), 3, |ctx| match input {
            Input::Message(message) => next.on_message(node(from), &message, ctx),
            Input::Propose => {
                let op = DecisionOp::Propose { key: 1, value: u64::from(node(id).0) + 1 };
                let id = RequestId { client: NodeId::client(node(id).0), number: 1 };
                next.on_request(&Request { id, oldest: 1, op }, ctx);
            }
        });
        if next != **state {
            *state = Cow::Owned(next);
        }
        for effect in effects {
            let Effect::Send { to, message } = effect else { continue };
            let gets =
                |other: &Id| to == Target::One(node(*other)) || to == Target::Peers && *other != id;
            (0..3)
                .map(Id::from)
                .filter(gets)
                .for_each(|to| out.send(to, Input::Message(message.clone())));
        }
    }
}

fn model() -> ActorModel<Node> {
    let config = toml::from_str("learning = 'distinguished'").expect("valid options");
    let requests =
        (0..2).map(Id::from).map(|id| Envelope { src: id, dst: id, msg: Input::Propose });
    ActorModel::new((), ())
        .actors(vec![Node(config); 3])
        .init_network(Network::new_unordered_nonduplicating(requests))
        .property(Expectation::Always, "agreement", |_, state| {
            let mut values = state.actor_states.iter().filter_map(|node| node.learner().decided(1));
            values.next().is_none_or(|first| values.all(|value| value == first))
        })
}

fn theirs(model: ActorModel<Node>) -> u64 {
    let checker = model.checker().threads(1).spawn_bfs().join();
    checker.assert_properties();
    checker.unique_state_count() as u64
}

fn ours<R>(search: impl FnOnce(&Runner<'_>, Setup<'_>) -> R) -> R {
    let catalogue = protocols::all();
    let scenario = scenarios::format::read(SCENARIO.as_bytes(), "rivals", &catalogue)
        .expect("a valid scenario");
    let runner =
        Runner::new(catalogue, "rivals", &scenario, &scenario.subjects[0], &[]).expect("a runner");
    search(&runner, Setup::new(&runner, &scenario.explore, None).expect("a model"))
}

struct Visitor<F>(F);

impl<F: FnMut(Vec<u64>)> Watch for Visitor<F> {
    fn judge(&mut self, _: &[Order]) -> Option<usize> {
        None
    }
    fn stops(&mut self, _: &Stage) -> Option<String> {
        None
    }
    fn visitor(&mut self) -> Option<&mut dyn FnMut(Vec<u64>)> {
        Some(&mut self.0)
    }
}

/// Our states also contain the history of the clients, so only the nodes are compared.
fn compare_states() {
    static THEIRS: Mutex<BTreeSet<Vec<u64>>> = Mutex::new(BTreeSet::new());
    theirs(model().property(Expectation::Always, "recorded", |_, state| {
        THEIRS
            .lock()
            .expect("no panic")
            .insert(state.actor_states.iter().map(|node| hash_of(&**node)).collect());
        true
    }));
    let mut all = BTreeSet::new();
    let mut visitor = Visitor(|nodes| _ = all.insert(nodes));
    ours(|_, setup| Search::new(setup.model, setup.handlers).stage(setup.bounds, &mut visitor));
    let theirs = THEIRS.lock().expect("no panic");
    assert!(all == *theirs, "{} combinations, but stateright has {}", all.len(), theirs.len());
    println!("both reach the same {} combinations of node states", all.len());
}

/// Prints the states, the CPU seconds and the peak megabytes of this process.
fn report(states: u64) -> Option<()> {
    let read = |name| std::fs::read_to_string(format!("/proc/self/{name}")).ok();
    let ticks: f64 = read("stat")?.split(' ').skip(13).take(2).flat_map(str::parse::<f64>).sum();
    let kilobytes: f64 =
        read("status")?.split_once("VmHWM:")?.1.split_whitespace().next()?.parse().ok()?;
    println!("[{states}, {}, {}]", ticks / 100.0, kilobytes / 1e3);
    Some(())
}

/// The median of five runs.
fn measure(side: &str) -> [f64; 2] {
    let mut command = std::process::Command::new(std::env::current_exe().expect("this program"));
    command.env("SIDE", side).env("RAYON_NUM_THREADS", "1");
    let mut runs: [[f64; 3]; 5] = std::array::from_fn(|_| {
        serde_json::from_slice(&command.output().expect("it starts").stdout).expect("figures")
    });
    runs.sort_by(|one, other| one[1].total_cmp(&other[1]));
    let [states, seconds, megabytes] = runs[2];
    println!("{side}: {states} states, {seconds:.2} s of CPU time, {megabytes:.0} MB");
    [seconds, megabytes]
}

fn main() {
    let states = match std::env::var("SIDE").as_deref() {
        Ok("stateright") => theirs(model()),
        Ok(_) => {
            let (result, failure) =
                ours(|runner, setup| explore(runner, setup, SCENARIO, &mut |_| None));
            result.stages.last().filter(|_| failure.is_none()).expect("it holds").states
        }
        Err(_) => {
            let [ours, theirs] = ["splitbrain", "stateright"].map(measure);
            println!(
                "ratios: {:.3} of the CPU time, {:.3} of the memory",
                ours[0] / theirs[0],
                ours[1] / theirs[1]
            );
            return compare_states();
        }
    };
    report(states).expect("the files of Linux");
}
