//! An [`App`] as a protocol: events of the world go to its machine, and the output of its tasks becomes effects.

use crate::app::has_client;
use crate::finishes::FINISHES;
use crate::kernel::{self, Kernel, Output, Packet};
use crate::machine::Machine;
use crate::node::Asked;
use crate::{App, Client, Node, Result, log, run, runtime, served};
use checkers::properties::{CATCH_UP, SINGLE_LEADER};
use harness::{Adapter, Configured, Description, Job, Monitor, Protocol, RunOutput, Simulate};
use serde::Serialize;
use sim_core::fault::FaultKind;
use sim_core::foreign::{Foreign, Hooks, Shared};
use sim_core::{
    Abilities, Answer, Context, NodeId, NodeSet, Nodes, Process, Reply, Request, Safety, Service,
    Time,
};
use std::borrow::Cow;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;
use tokio::sync::mpsc::{self, UnboundedReceiver, UnboundedSender};

/// The protocol that runs an [`App`]: `fuzz::<Tokio<Store>>()`, or `catalogue! { "store" => Tokio<Store> }`.
#[derive(Serialize)]
#[serde(bound = "")]
pub struct Tokio<A: App>(Shared<Running<A>>);

struct Running<A: App> {
    machine: Machine,
    requests: UnboundedSender<Asked<A::Service>>,
    /// When the timer of the process expires.
    alarm: Time,
    /// Whether `finishes` needs to know what its tasks do.
    is_watched: bool,
}

/// The only timer of a process. It stands for the timers of tokio and of TCP.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Wake;

/// What a step calls inside the runtime, before the tasks run.
type Event<'a> = Option<Box<dyn FnOnce() + 'a>>;

impl<A: App> Tokio<A> {
    pub(crate) fn id(&self) -> NodeId {
        self.0.get().machine.kernel().id
    }

    /// Starts a machine, and runs `main` as its first task.
    fn start<F: Future<Output = Result> + 'static>(
        ctx: &mut Context<Self>,
        main: impl FnOnce(UnboundedReceiver<Asked<A::Service>>) -> F,
    ) -> Self {
        let (requests, received) = mpsc::unbounded_channel();
        let mut machine = Machine::new(ctx.id(), ctx.nodes(), ctx.rng());
        ctx.files().follow(A::DISK);
        machine.kernel().host_names = A::host_names;

        let id = ctx.id();
        let is_watched = run::with(|run| run.finishes.has_only_assertions);
        let process =
            Tokio(Shared::new(Running { machine, requests, alarm: Time::NEVER, is_watched }));

        // An error of `main` fails the run. Its return is recorded for the property `finishes`.
        let spawn = || {
            let main = Box::pin(main(received));
            tokio::task::spawn_local(async move {
                if let Err(error) = main.await {
                    kernel::fail(format!("ended with an error: {}", log::with_causes(&*error)));
                }
                run::with(|run| {
                    if let Some(node) = run.finishes.nodes.get_mut(&id) {
                        node.has_returned = true;
                    }
                });
            });
        };

        process.step(ctx, |_| (), Some(Box::new(spawn)));
        process
    }

    fn pass_on(&self, asked: Asked<A::Service>, ctx: &mut Context<Self>) {
        let requests = self.0.get().requests.clone();
        let is_client = ctx.id().is_client();
        let send = move || {
            if requests.send(asked).is_err() && is_client {
                kernel::fail("has ended; `App::client` must await `Client::run`".into());
            }
        };
        self.step(ctx, |_| (), Some(Box::new(send)));
    }

    /// One step of the process. `receive` gives its input to the kernel, and `event` runs inside the runtime.
    fn step(&self, ctx: &mut Context<Self>, receive: impl FnOnce(&mut Kernel), event: Event<'_>) {
        let Running { machine, alarm, is_watched, .. } = &mut *self.0.get();
        let now = ctx.now();
        machine.kernel().now = now;
        receive(machine.kernel());

        // Lend the files of the node to the machine for the time of the step, and run the event.
        std::mem::swap(&mut machine.kernel().files, ctx.files());
        let mut failure = event.and_then(|event| machine.run(ctx.wall(), event));

        // Run again while there is new work: TCP can end a connection, and tasks can wake each other.
        loop {
            machine.kernel().send_due();
            if failure.is_some() || !machine.has_work() {
                break;
            }
            failure = machine.run(ctx.wall(), || ());
        }
        if *is_watched {
            machine.note_progress();
        }
        std::mem::swap(&mut machine.kernel().files, ctx.files());

        // Set the timer for the next deadline, but never move it later. A timer that is too early costs one step, while
        // moving it would cost an effect in each step.
        let due = machine.next_due();
        if due < *alarm {
            *alarm = due;
            ctx.set_timer(Wake, due.since(now));
        }

        // What the tasks have produced becomes the effects of the step.
        machine.kernel().output.drain(..).for_each(|output| Self::apply(output, ctx));
        if let Some(why) = failure {
            ctx.abort(why);
        }
    }

    fn apply(output: Output, ctx: &mut Context<Self>) {
        match output {
            Output::Send(to, packet) => ctx.send(to, packet),
            Output::Claim(fact) => ctx.claim(fact),
            Output::Log(line) => ctx.log(line),
            Output::Answer(id, answer) => {
                match *answer.downcast::<Answer<Reply<Self>>>().expect("an answer of its service") {
                    Answer::Done(reply) => {
                        if ctx.id().is_client() {
                            run::with(|run| run.served.succeeds(ctx.id(), ctx.now()));
                        }
                        ctx.reply(id, reply);
                    }
                    Answer::Refused(hint) => {
                        ctx.refuse(id, hint.filter(|node| node.0 < ctx.nodes()));
                    }
                    Answer::Expired => ctx.expire(id),
                }
            }
        }
    }
}

impl<A: App> Process for Tokio<A> {
    type Message = Packet;
    type Timer = Wake;
    type Record = ();
    type Service = A::Service;
    type Config = A::Config;

    const KINDS: &'static [&'static str] = Packet::KINDS;
    const ABILITIES: Abilities<Self> = match A::CHANGES_MEMBERS {
        true => Abilities::DEFAULT.changes_members(),
        false => Abilities::DEFAULT,
    };
    const FOREIGN: Option<Hooks<Self>> = Hooks::ALL;

    fn boot(config: &A::Config, _: &[()], ctx: &mut Context<Self>) -> Self {
        let id = ctx.id();
        let nodes = ctx.nodes();
        let config = config.clone();
        let has_only_assertions = has_only_assertions::<A>(&config);
        run::with(|run| run.finishes.starts(id, has_only_assertions));
        Self::start(ctx, |requests| A::node(Node { id, nodes, config, requests }))
    }
    fn on_message(&mut self, from: NodeId, packet: &Packet, ctx: &mut Context<Self>) {
        let is_watched = self.0.get().is_watched;
        let receive = |kernel: &mut Kernel| {
            kernel.receive(from, packet);
            if is_watched && !kernel.woken.is_empty() {
                run::with(|run| run.finishes.has_traffic = true);
            }
        };
        self.step(ctx, receive, None);
    }
    fn on_timer(&mut self, _: Wake, ctx: &mut Context<Self>) {
        self.0.get().alarm = Time::NEVER;
        self.step(ctx, |_| (), None);
    }
    fn on_request(&mut self, request: &Request<A::Service>, ctx: &mut Context<Self>) {
        self.pass_on((ctx.id(), request.clone()), ctx);
    }
    fn kind(packet: &Packet) -> usize {
        packet.kind()
    }
    fn size(packet: &Packet) -> u32 {
        packet.size()
    }
}

impl<A: App> Foreign for Tokio<A> {
    const DESCRIBES_LATER: bool = true;

    fn kind_name(packet: &Packet) -> Option<Cow<'static, str>> {
        A::kind(packet.message()?)
    }
    fn show(packet: &Packet) -> String {
        packet.message().map_or_else(|| packet.to_string(), A::show)
    }
    fn on_synced(&mut self, sync: u64, ctx: &mut Context<Self>) {
        self.step(ctx, |kernel| kernel.end_sync(sync), None);
    }
    fn on_kill(&mut self) -> Vec<(NodeId, Packet)> {
        self.0.get().machine.kernel().on_kill()
    }
    fn reject(packet: &Packet) -> Option<Packet> {
        packet.reset()
    }
    fn boot_library(config: &A::Config, ctx: &mut Context<Self>) -> Option<Self> {
        let id = ctx.id();
        let nodes = ctx.nodes();
        let config = config.clone();
        let main = |calls| A::client(Client { id, nodes, config, calls });
        has_client::<A>().then(|| Self::start(ctx, main))
    }
    fn on_call(&mut self, to: NodeId, request: &Request<A::Service>, ctx: &mut Context<Self>) {
        run::with(|run| run.served.attempts(ctx.id(), ctx.now()));
        self.pass_on((to, request.clone()), ctx);
    }
}

const USUAL_CAUSES: &str = "The usual causes are a `static` that keeps state between runs, `futures::select!`, \
    ids of tasks, addresses in memory, and maps with `ahash` or `foldhash`. Without the shims, also `HashMap`, `rand` \
    and `std::time`";

impl<A: App> Protocol for Tokio<A> {
    type Safety = A::Safety;

    fn about() -> &'static str {
        A::ABOUT
    }

    /// Adds the properties and the hooks of the adapter to what the app declares.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let promises = A::promises(options.config);

        // Choose the faults under which `finishes` is promised: those of the app, and those that all its promises
        // cover. A promise with fewer kinds than the app's own would take these from the random faults.
        let mut faults = [&FaultKind::BASIC[..], &[FaultKind::IoError]].concat();
        faults.retain(|kind| {
            let is_promised = if promises.is_empty() {
                !kind.is_for_servers()
            } else {
                promises.iter().all(|promise| promise.under.contains(kind))
            };
            A::FAULTS.contains(kind) || is_promised
        });

        // Build the usual description. It has roles only if the app elects a leader, because random faults that aim at
        // a leader would be wasted otherwise.
        let elects = A::Safety::properties().contains(&SINGLE_LEADER.name);
        let promises_catch_up = promises.iter().any(|promise| promise.property == CATCH_UP.name);
        let usual = Description::<Self>::new()
            .only_if(promises_catch_up, &[CATCH_UP])
            .promises(promises)
            .roles(&if elects { harness::protocol::election_roles() } else { Vec::new() })
            .nodes(A::NODES)
            .members(members)
            .can_make_progress(can_make_progress)
            .recovery_time(|_| A::RECOVERY)
            .validate(|_| runtime::COMPLAINT.map(str::to_owned))
            .bugs_by_hand(A::bugs(), A::plant, has_bug::<A>);

        // The app may change the usual description. The adapter then adds its deadlines: the tasks finish, and the
        // clients are served.
        A::describe(options.config, usual)
            .deadlines(&[FINISHES], |_, nodes, _| {
                Vec::from_iter(run::with(|run| run.finishes.unfinished(nodes.len())))
            })
            .only_when(|_| run::with(|run| run.finishes.applies()), &[FINISHES])
            .promise_deadlines(&faults)
            .deadlines(&[served::SERVED], |_, _, healed| {
                run::with(|run| run.served.unfinished(healed))
            })
            .only_when(|setup| has_client::<A>() && setup.clients.is_some(), &[served::SERVED])
            .adapter(&TokioAdapter::<A>(PhantomData))
    }
}

struct TokioAdapter<A>(PhantomData<fn() -> A>);

impl<A: App> Adapter for TokioAdapter<A> {
    fn run(&self, job: &Job<'_>, monitor: &dyn Monitor, simulate: Simulate<'_>) -> RunOutput {
        run::isolated::<A>(job, monitor, simulate)
    }

    fn usual_causes(&self) -> &'static str {
        USUAL_CAUSES
    }

    fn doubts(&self, property: &str) -> Option<String> {
        run::with(|run| run.finishes.doubt()).filter(|_| property == FINISHES.name)
    }

    fn versions(&self) -> Vec<(String, String)> {
        linked::VERSIONS.clone()
    }

    fn takes_io_errors(&self) -> bool {
        true
    }
}

/// Whether an app has neither clients nor deadlines, which would notice a hang.
fn has_only_assertions<A: App>(config: &A::Config) -> bool {
    let own = || A::describe(config, Description::new()).promise_deadlines(&[]);
    <<A::Service as Service>::Client as sim_core::Client>::loads().is_empty()
        && own().promised().is_empty()
}

/// Planting a bug changes nothing if the options already have it.
fn has_bug<A: App>(config: &A::Config) -> bool {
    A::bugs().iter().any(|bug| {
        let mut planted = config.clone();
        A::plant(&mut planted, bug.id) && planted == *config
    })
}

fn members<A: App>(nodes: &Nodes<Tokio<A>>) -> Option<NodeSet> {
    let claims = nodes.live().filter_map(|(_, node)| node.0.get().machine.kernel().members);
    claims.max_by_key(|(slot, _)| *slot).map(|(_, members)| members)
}

fn can_make_progress<A: App>(nodes: &Nodes<Tokio<A>>) -> bool {
    let Some(members) = members(nodes) else { return nodes.live().count() > nodes.len() / 2 };
    let live: NodeSet = nodes.live().map(|(machine, _)| nodes.identity(machine)).collect();
    let has_quorums = |node: &Tokio<A>| {
        node.0.get().machine.kernel().quorums.iter().all(|set| set.has_majority_in(live))
    };
    members.has_majority_in(live) && nodes.live().all(|(_, node)| has_quorums(node))
}

// Derived traits would demand the same of `A`.
impl<A: App> Clone for Tokio<A> {
    fn clone(&self) -> Self {
        Tokio(self.0.clone())
    }
}
impl<A: App> PartialEq for Tokio<A> {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0
    }
}
impl<A: App> Eq for Tokio<A> {}
impl<A: App> Hash for Tokio<A> {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}
impl<A: App> fmt::Debug for Tokio<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
