//! A running program as a node: events of the world become its lines, and its lines become effects.

use super::allowance::Allowance;
use super::shared;
use crate::json::{Json, quoted};
use crate::launch::guest::{self, Guest};
use crate::launch::options::Options;
use crate::launch::output::{Lines, Log};
use crate::launch::program::surroundings;
use crate::launch::watch::{self, HasMachine};
use crate::maelstrom::address::{Address, Service};
use crate::maelstrom::message::Message;
use crate::workload::{Op, Requests, Workload, check_reply, facts, is_unnumbered, run};
use native::{Command, Host, Job, Project};
use serde::Serialize;
use serde_json::{Value, json};
use sim_core::files::FileSystem;
use sim_core::foreign::{Foreign, Hooks, Shared};
use sim_core::reason::Reason;
use sim_core::{Context, NodeId, Process, Reporting, Request, RequestId, Span, Time};
use std::borrow::Cow;
use std::collections::VecDeque;
use wasi_host::{Clocks, Input};

/// Wall clocks start in November 2023, in nanoseconds since 1970.
const EPOCH: u64 = 1_700_000_000_000_000_000;
/// Timers are as coarse as those of a real system, so that a program which polls does not fill the run.
const SHORTEST_SLEEP: Span = Span::millis(1);
/// How long a program may take to answer `init` and `topology`, in seconds in which it is not paused.
const GREETING_SECONDS: u32 = 10;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Node(Shared<Running>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub(crate) enum Timer {
    /// The next timer of the program.
    Wake,
    /// The program has not answered a greeting for another second.
    Greeting,
}

struct Running {
    id: NodeId,
    /// None after it has failed.
    guest: Option<Box<dyn Guest>>,
    /// A debugger can still look at it then.
    failed: Option<Box<dyn Guest>>,
    /// What its wall clock adds to that of the world. Programs seed generators with the time, so no two are equal.
    epoch: u64,
    wake: Option<Time>,
    has_written: bool,
    has_journal: bool,
    /// Whether it has failed because it does not answer, or never waits.
    hangs: bool,
    stdout: Lines,
    log: Log,
    allowance: Allowance,
    /// The number of lines that it has read.
    delivered: u64,
    /// The bodies of `init` and `topology` that have no answer yet. The first one was sent.
    greetings: VecDeque<Value>,
    seconds_waited: u32,
    /// The messages that it reads next.
    inbox: VecDeque<Message>,
    /// The messages that wait until the greetings have an answer.
    held: Vec<Message>,
}

type World = Context<Node>;
type Ctx<'a> = run::InRun<'a, World>;
/// The error continues a sentence that starts with the name of the node.
type Step = Result<(), String>;

impl Node {
    /// Handles an event, and then lets the program read all that is ready.
    fn step(&self, world: &mut World, event: impl FnOnce(&mut Running, &mut Ctx<'_>) -> Step) {
        let node = &mut *self.0.get();
        run::with(|run| {
            let ctx = &mut Ctx { world, run };
            if let Err(why) = event(node, ctx).and_then(|()| node.read_inbox(ctx)) {
                let mut reason = Reason::from(node.log.last_output());
                match &node.guest {
                    Some(guest) if node.hangs => reason.threads = guest.threads(),
                    Some(guest) => reason.crash = guest.crash(),
                    None => {}
                }
                node.failed = node.guest.take();
                ctx.run.crash = Some(reason);
                ctx.world.abort(format!("{} {why}", node.id));
            }
        });
    }
}

/// Whether the files of a disk contain any bytes.
fn has_data(files: &sim_core::files::FileSystem) -> bool {
    let (_, bytes) = files.usage();
    bytes > 0
}

impl Running {
    fn read_inbox(&mut self, ctx: &mut Ctx<'_>) -> Step {
        while let Some(message) = self.inbox.pop_front() {
            self.delivered += 1;
            shared::with(|state| state.journal.reads(ctx.now(), ctx.id(), &message));
            let line = message.line(self.delivered);
            self.turn(Input::Line(&line), ctx)?;
        }
        Ok(())
    }

    /// Gives the program a turn with this input, and turns its output into log lines, messages and a timer.
    fn turn(&mut self, input: Input<'_>, ctx: &mut Ctx<'_>) -> Step {
        let Some(guest) = &mut self.guest else { return Ok(()) };
        let clocks = Clocks { now: ctx.now().0, wall: self.epoch.saturating_add(ctx.wall().0) };
        let turn = guest.turn(clocks, input, ctx.files());
        let shortest_sleep = if guest.is_polled() { Span::ZERO } else { SHORTEST_SLEEP };

        // Report the system calls that were refused.
        for refusal in guest.take_refusals() {
            ctx.run.notes.add(&refusal, [ctx.id().to_string()]);
            ctx.run.notes.add(
                "to let the program use the real operating system, add `--real-time`; its runs are then not \
                 reproducible",
                None,
            );
            ctx.world.log(format!("({} {refusal})", ctx.id()));
        }

        // Report the rules of the disk when the program first writes to it.
        if !self.has_written && has_data(ctx.files()) {
            self.has_written = true;
            ctx.run.notes.add(rule_for_names(self.has_journal), None);
        }

        // Set the timer for the next turn.
        self.set_alarm(turn.wake.map(Time), ctx.now() + shortest_sleep, ctx);

        // Log the lines of standard error, and pass on the facts that they state.
        let lines = self.log.add(&turn.stderr, turn.end.is_some(), &mut |line| {
            facts::claim(line, ctx.world, ctx.run)
        });
        for line in lines {
            ctx.log(line);
        }

        // Fail if the program has ended, because a node must run forever.
        if let Some(end) = &turn.end {
            self.hangs = *end == native::End::NeverWaits;
            return Err(guest::describe(end, &self.describe_moment(input)));
        }

        // Send each line of standard output as a message.
        for line in self.stdout.add(&turn.stdout).ok_or_else(Lines::too_long)? {
            let message = Message::read(line.trim_start(), ctx.nodes());
            let message = message.map_err(|why| format!("wrote {why}"))?;
            self.allowance.spend(&message, ctx.now())?;
            self.send(message, ctx)?;
        }
        Ok(())
    }

    /// Says what the program was doing when it ended in a turn with this input.
    fn describe_moment(&self, input: Input<'_>) -> String {
        if let Input::Line(line) = input {
            return format!(" after it read {}", quoted(line));
        }
        // If its thread was held back, `init` is already waiting.
        let has_only_init = self.delivered == 1 && !self.greetings.is_empty();
        if self.delivered == 0 || has_only_init {
            " at its start".to_owned()
        } else {
            String::new()
        }
    }

    fn set_alarm(&mut self, wake: Option<Time>, soonest: Time, ctx: &mut Ctx<'_>) {
        // A timer that is too early costs one turn. Moving it would cost an effect in each step.
        let wake = wake.map(|wake| wake.max(soonest));
        if let Some(wake) = wake.filter(|wake| self.wake.is_none_or(|set| *wake < set)) {
            self.wake = Some(wake);
            ctx.world.set_timer(Timer::Wake, wake.since(ctx.now()));
        }
    }

    fn send(&mut self, message: Message, ctx: &mut Ctx<'_>) -> Step {
        let to = match message.dest {
            Address::Id(client) if client.is_client() => {
                reply(client, &message, ctx);
                return Ok(());
            }
            Address::Id(node) => node,
            // The world has no services. The node takes their messages, which no fault on links affects.
            Address::Service(_) => ctx.id(),
            Address::Greeter => return self.on_greeted(&message, ctx),
        };
        shared::with(|state| state.journal.sends(ctx.now(), ctx.id(), &message));
        ctx.send(to, message);
        Ok(())
    }

    fn on_greeted(&mut self, message: &Message, ctx: &mut Ctx<'_>) -> Step {
        let Some(greeting) = self.greetings.front() else { return Ok(()) };
        let body = message.fields();
        if body["in_reply_to"] != greeting["msg_id"] && !is_unnumbered(greeting, &body) {
            return Ok(());
        }
        check_reply(greeting, &body, ctx.run.workload).map_err(|flaw| {
            let asked = quoted(&greeting.to_string());
            let answer = quoted(&message.body);
            format!("answered {asked} with {answer}: {flaw}")
        })?;
        if message.kind == "error" {
            return Err(format!("answered {} with {}", greeting["type"], quoted(&message.body)));
        }
        self.greetings.pop_front();
        self.greet(ctx);
        Ok(())
    }

    /// Sends the next greeting, or else the messages that have waited.
    fn greet(&mut self, ctx: &mut Ctx<'_>) {
        if let Some(body) = self.greetings.front() {
            ctx.set_timer(Timer::Greeting, Span::secs(1));
            return self.inbox.push_back(Message::new(
                Address::Greeter,
                Address::Id(ctx.id()),
                body,
            ));
        }
        ctx.cancel_timer(Timer::Greeting);
        self.inbox.extend(self.held.drain(..));
    }

    fn wait_for_greeting(&mut self, ctx: &mut Ctx<'_>) -> Step {
        self.seconds_waited += 1;
        if let Some(greeting) =
            self.greetings.front().filter(|_| self.seconds_waited >= GREETING_SECONDS)
        {
            self.hangs = true;
            let unfinished =
                self.stdout.take().map(|line| format!(" It wrote {} without one.", quoted(&line)));
            return Err(format!(
                "did not answer {} within {GREETING_SECONDS} s. Each message must end with a line break.{} Flush \
                 standard output after each message",
                quoted(&greeting.to_string()),
                unfinished.unwrap_or_default(),
            ));
        }
        ctx.set_timer(Timer::Greeting, Span::secs(1));
        // It may need the other nodes to answer.
        let held = std::mem::take(&mut self.held);
        held.into_iter().for_each(|message| self.receive(message));
        Ok(())
    }

    fn receive(&mut self, message: Message) {
        let must_wait = match message.src {
            Address::Id(sender) => sender.is_client() || self.seconds_waited == 0,
            _ => false,
        };
        match must_wait && !self.greetings.is_empty() {
            true => self.held.push(message),
            false => self.inbox.push_back(message),
        }
    }

    fn serve(&mut self, service: Service, request: &Message, ctx: &mut Ctx<'_>) -> Step {
        let (body, newest) = shared::with(|state| {
            state.services.answer(service, request.src, &request.fields(), ctx.rng())
        });
        match request.src {
            Address::Service(_) => Ok(()),
            caller => {
                self.send(Message { newest, ..Message::new(request.dest, caller, &body) }, ctx)
            }
        }
    }
}

/// Gives a message to a client if it waits for it. The client checks its form.
fn reply(client: NodeId, message: &Message, ctx: &mut Ctx<'_>) {
    let body = message.fields();
    let text = Json(message.body.to_string());
    let asked = ctx.run.clients.asked(client);
    let number = asked
        .and_then(|request| request["msg_id"].as_u64())
        .filter(|number| body["in_reply_to"] == *number);
    if asked.is_some_and(|asked| is_unnumbered(asked, &body)) {
        ctx.run.clients.unnumbered.insert(client, text.clone());
    }
    match number {
        Some(number) => ctx.reply(RequestId { client, number: number as u32 }, text),
        None => ctx.log(format!("({client} does not wait for {})", message.show())),
    }
}

fn rule_for_names(has_journal: bool) -> &'static str {
    match has_journal {
        true => "the simulated disk had a journal, so any later fsync made a new file name durable",
        false => {
            "the simulated disk followed POSIX, so a new file name was durable only after an fsync of its \
             directory. With `--journal`, any later fsync is enough"
        }
    }
}

fn greetings(ctx: &Ctx<'_>) -> VecDeque<Value> {
    let names = Vec::from_iter((0..ctx.nodes()).map(|node| NodeId(node).to_string()));
    let me = ctx.id().to_string();
    let init = json!({ "type": "init", "msg_id": 1, "node_id": me, "node_ids": names });
    let topology = (ctx.run.workload == Workload::Broadcast).then_some(ctx.run.topology);
    let topology = topology.map(
        |topology| json!({ "type": "topology", "msg_id": 2, "topology": topology.of(&names) }),
    );
    [init].into_iter().chain(topology).collect()
}

impl Process for Node {
    type Message = Message;
    type Timer = Timer;
    type Record = ();
    type Service = Requests;
    type Config = Options;

    const REPORTING: Reporting<Self> = Reporting::DEFAULT.revision(|_| Some(0));
    const FOREIGN: Option<Hooks<Self>> = Hooks::ALL;

    /// Starts the program of a node, for the first time or after a crash.
    fn boot(options: &Options, _: &[()], ctx: &mut World) -> Self {
        let node = Node(Shared::new(Running {
            id: ctx.id(),
            guest: None,
            failed: None,
            has_written: false,
            has_journal: options.journal,
            hangs: false,
            epoch: EPOCH + ctx.rng().below(1_000_000),
            wake: None,
            stdout: Lines::default(),
            log: Log::default(),
            allowance: Allowance::new(options.max_messages, ctx.now()),
            delivered: 0,
            greetings: VecDeque::new(),
            seconds_waited: 0,
            inbox: VecDeque::new(),
            held: Vec::new(),
        }));

        // Prepare the disk. Pages that a killed program has left in memory still reach it.
        if options.journal {
            ctx.files().use_journal();
        }
        if let Some(write) = shared::with(|state| state.stage.dirty_pages.remove(&ctx.id())) {
            write(ctx.files());
        }

        // Start the program, greet it, and give it its first turn.
        node.step(ctx, |node, ctx| {
            ctx.run.facts.forget(ctx.id());
            node.greetings = greetings(ctx);
            let guest = shared::with(|state| state.stage.start(ctx.id(), ctx.rng().bits()));
            let guest = node.guest.insert(guest.map_err(|why| format!("did not start: {why}"))?);
            if let Some((watcher, machine)) = watch::watcher().zip(guest.machine()) {
                watcher.on_machine(ctx.id(), machine);
            }
            node.greet(ctx);
            node.turn(Input::Time, ctx)
        });
        node
    }
    fn on_message(&mut self, _: NodeId, message: &Message, ctx: &mut World) {
        self.step(ctx, |node, ctx| {
            if let Address::Service(service) = message.dest {
                return node.serve(service, message, ctx);
            }
            ctx.run.facts.on_time(ctx.world.true_now());
            ctx.run.facts.incarnations.on_input(ctx.world.id());
            node.receive(message.clone());
            Ok(())
        });
    }
    fn on_request(&mut self, request: &Request<Requests>, ctx: &mut World) {
        let Op::Wire(body) = &request.op else { return };
        let message = Message::new(Address::Id(request.id.client), Address::Id(ctx.id()), body);
        self.step(ctx, |node, ctx| {
            ctx.run.facts.on_work(ctx.world.id());
            node.allowance.add_request();
            node.receive(message);
            Ok(())
        });
    }
    fn on_timer(&mut self, timer: Timer, ctx: &mut World) {
        self.step(ctx, |node, ctx| match timer {
            Timer::Wake => {
                node.wake = None;
                node.turn(Input::Time, ctx)
            }
            Timer::Greeting => node.wait_for_greeting(ctx),
        });
    }
    fn state_summary(&self) -> String {
        String::new()
    }
    fn size(message: &Message) -> u32 {
        message.body.len() as u32
    }
}

impl HasMachine for Node {
    fn surroundings() -> (u64, native::Volumes) {
        (EPOCH, Default::default())
    }

    fn with_machine(&self, work: &mut dyn FnMut(&mut native::Machine)) {
        let Running { guest, failed, .. } = &mut *self.0.get();
        guest
            .as_mut()
            .or(failed.as_mut())
            .and_then(|guest| guest.machine())
            .into_iter()
            .for_each(work);
    }

    fn spare_machine(
        id: NodeId,
        nodes: u32,
        _: &mut FileSystem,
    ) -> Result<native::Machine, String> {
        let mut machine =
            native::Machine::on_network(Host { id, nodes, clients: 0, processors: None }, 0)?;
        machine.show(Project::here().into());
        Ok(machine)
    }

    fn spawn(_: NodeId, copy: &mut native::Machine, words: &[String]) -> Result<Job, String> {
        let env = surroundings::on_machine(&Default::default(), &Project::here());
        copy.spawn(&Command { path: words[0].clone().into(), args: words[1..].into(), env }, false)
    }
}

impl Foreign for Node {
    const LOCAL_CLIENTS: bool = true;

    fn before_time(nodes: &sim_core::Nodes<Node>, next: Time) {
        crate::launch::dump::before_time(next, nodes);
    }
    fn local_arrival(from: NodeId, own: Option<&Message>, leaves: Time) -> Time {
        shared::with(|state| state.local.arrival(from, own, leaves))
    }
    fn kind_name(message: &Message) -> Option<Cow<'static, str>> {
        Some(message.kind.clone().into())
    }
    fn show(message: &Message) -> String {
        message.show()
    }
    fn on_synced(&mut self, sync: u64, ctx: &mut World) {
        self.step(ctx, |node, ctx| node.turn(Input::Synced(sync), ctx));
    }
    fn on_kill(&mut self) -> Vec<(NodeId, Message)> {
        let node = self.0.get();
        let dirty_pages = node.guest.as_ref().and_then(|guest| guest.dirty_pages());
        shared::with(|state| {
            state.stage.dirty_pages.extend(dirty_pages.map(|dirty_pages| (node.id, dirty_pages)))
        });
        Vec::new()
    }
    fn on_pause(&mut self) {
        self.0.get().guest.iter_mut().for_each(|guest| guest.pause());
    }
}
