//! The machine of a node or client: its turns become packets, log lines and one timer.

use super::connection_faults::{Fate, Released};
use super::listing;
use super::process::{Ctx, Stop, Wake};
use super::real_time_cost::Cost;
use super::rules::Line;
use super::run_state::{self, RunState, Settings};
use super::shared_start::Phase;
use crate::launch::tape::Taped;
use crate::launch::threads::Threads;
use crate::launch::{capture, dump, loops, opened, watch};
use crate::server::spec::installed::{STOP_FAULTS, STOP_FAULTS_SCRIPT};
use crate::server::spec::networks;
use crate::server::spec::roles::Start;
use containers::compose::Service;
use native::{
    Choice, Clocks, Command, Container, End, Host, Job, MAX_MEMORY, Machine, Turn, UPTIME,
};
use sim_core::fault::FaultKind;
use sim_core::{Highlight, NodeId, Rng, Span, Time};
use sockets::{Body, Packet, Segment};

/// The module that makes a client in Python short, and states rules.
const PYTHON_MODULE: &str = include_str!("../../../client/splitbrain.py");

pub(crate) struct Computer {
    id: NodeId,
    pub machine: Taped,
    /// That of its container.
    host_name: String,
    /// The phase from whose seed it draws.
    phase: Phase,
    cost: Cost,
    /// The number of loops that it interrupts.
    loops: usize,
    /// The number of ports of the run that it knows.
    ports: usize,
    /// How often the open ports and the addresses had changed when it last got them.
    port_changes: u64,
    address_changes: u64,
    /// The number of lessons about the answers of a store that its client has got.
    pub lessons: usize,
    /// What its wall clock adds to that of the world. Programs seed generators with the time, so no two are equal.
    epoch: u64,
    /// When the timer of the process expires.
    pub alarm: Time,
    /// Whether a program has reported `setup_complete` in the last turn.
    pub has_reported_setup: bool,
    /// Why the run cannot go on after that turn.
    pub obstacle: Option<String>,
    /// No report needs its threads then.
    is_replaced: bool,
}

/// The seed of a machine, and how far its wall clock is ahead.
fn draw(key: u64, id: NodeId) -> (u64, u64) {
    let mut rng = Rng::named(key, id.0.into());
    (rng.bits(), rng.below(100_000))
}

fn choices_of(id: NodeId, shared: &RunState) -> Vec<Choice> {
    shared.choices.of_machine(!id.is_client() && shared.settings.tester != Some(id))
}

pub(crate) fn container_of(id: NodeId, shared: &RunState) -> Option<Container> {
    let Settings { roles, installed, .. } = &shared.settings;
    let (start, here) = match roles.nodes.get(id.index()) {
        _ if id.is_client() => return None,
        Some(role) => (&role.server, None),
        None => (&roles.test.as_ref()?.surroundings, Some(&*installed.here)),
    };
    Some(installed.containers.groups.get(start.container.as_ref()?)?.container(
        &id.to_string(),
        start,
        here,
    ))
}

fn service_of(id: NodeId, shared: &RunState) -> Option<&Service> {
    let Settings { roles, installed, .. } = &shared.settings;
    let start = match roles.nodes.get(id.index()) {
        _ if id.is_client() => return None,
        Some(role) => &role.server,
        None => &roles.test.as_ref()?.surroundings,
    };
    installed.containers.groups.get(start.container.as_ref()?)?.service.as_ref()
}

/// If services on several networks have one name, a machine finds only those on its own networks.
fn hosts_of(id: NodeId, shared: &RunState) -> Vec<(String, NodeId)> {
    let mut all = shared.settings.hosts.clone();
    if let Some(own) = service_of(id, shared) {
        let is_near = |(name, node): &(String, NodeId)| {
            service_of(*node, shared).is_none_or(|other| networks::resolves(own, name, other))
        };
        all.retain(|host| {
            is_near(host)
                || !shared.settings.hosts.iter().any(|other| other.0 == host.0 && is_near(other))
        });
    }
    all
}

/// Makes a machine that has its files and knows the names of the others, but runs no program yet.
pub(crate) fn empty_machine(host: Host, seed: u64, shared: &RunState) -> Result<Machine, String> {
    let mut machine = Machine::on_network(host, seed)?;
    machine.provide("splitbrain.py", PYTHON_MODULE);
    if shared.settings.tester == Some(host.id) {
        machine.provide(STOP_FAULTS, STOP_FAULTS_SCRIPT);
        machine.observe_tests();
    }

    machine.limit_cpu(shared.settings.cpu_limit);
    match container_of(host.id, shared) {
        Some(mut container) => {
            container.full_names.clone_from(&shared.settings.networks.full_names);
            machine.contain(&container);
        }
        None => machine.show(shared.settings.installed.project.clone()),
    }

    if shared.settings.has_terminals {
        machine.share_localhost(&[]);
    }
    if shared.settings.has_http_client {
        machine.provide("splitbrain_http.py", crate::server::spec::http_store::CLIENT);
    }
    if let Some(ending) = shared.settings.log_ending.as_ref().filter(|_| !host.id.is_client()) {
        machine.follow_log(ending);
    }

    machine.name_hosts(&hosts_of(host.id, shared));
    shared.settings.installed.hidden.iter().for_each(|path| machine.hide(path));
    Ok(machine)
}

/// Starts a program of the command line on a copy of the machine of a node, or of the tests.
pub(crate) fn spawn_on_copy(
    id: NodeId,
    copy: &mut Machine,
    words: &[String],
    shared: &RunState,
) -> Result<Job, String> {
    let Settings { roles, installed, .. } = &shared.settings;
    copy.swap_volumes(&mut shared.volumes.clone());
    let server = roles.nodes.get(id.index()).map(|role| &role.server);
    let usual =
        server.or(roles.test.as_ref().map(|test| &test.surroundings)).cloned().unwrap_or_default();
    let start = Start { bin: words[0].clone(), args: words[1..].into(), ..usual };

    if let Some(command) =
        installed.exec(&start, &container_of(id, shared).unwrap_or_default().name, false)
    {
        return copy.exec(&command);
    }

    let command =
        Command { env: installed.variables(&start), path: start.bin.into(), args: start.args };
    if server.is_some() && !shared.settings.has_terminals {
        copy.spawn(&command, false)
    } else {
        copy.spawn_test(&command, &installed.here)
    }
}

/// The name under which the real time of a machine is counted.
fn name_in_costs(id: NodeId, shared: &RunState) -> String {
    match shared.settings.roles.nodes.get(id.index()) {
        _ if id.is_client() => "the clients".into(),
        Some(role) if NodeId::labelled(&id.to_string()).is_none() => role.server.bin.clone(),
        Some(_) => id.to_string(),
        None => "the tests".into(),
    }
}

impl Computer {
    /// Boots an empty machine for the current process of the world.
    pub(crate) fn new(ctx: &mut Ctx<'_>) -> Result<Computer, Stop> {
        let Ctx { world, shared, .. } = ctx;
        let id = world.id();
        let phase = shared.start.phase;
        let awaits_lines = !shared.settings.awaited.is_empty();

        // Draw the seed of this life of the machine, and how far its clock is ahead. While several runs share their
        // start, both come from the seed of that start.
        let key = if phase == Phase::Own { world.rng().bits() } else { shared.start.seed(phase) };
        let (seed, ahead) = draw(key, id);

        // Put the machine behind a tape, which records its answers.
        let host = Host {
            id,
            nodes: world.nodes(),
            clients: shared.settings.roles.clients.len() as u32,
            processors: shared.settings.processors,
        };
        let container = container_of(id, shared);
        let machine = Taped::new(&(host, seed, awaits_lines), || {
            let mut machine = empty_machine(host, seed, shared)?;
            machine.log_calls(dump::wants_calls());
            machine.end_turns_at_lines(awaits_lines);
            if let Some(watcher) = watch::watcher() {
                watcher.on_machine(id, &mut machine);
            }
            Ok(machine)
        })?;

        if let Some(transcript) = &mut shared.evidence.transcript {
            transcript.on_boot(id);
        }

        // Apply the choices of the kernel, which are behaviours that Linux allows, unless the start is still shared.
        let choices = choices_of(id, shared);
        if phase == Phase::Own {
            machine.choose(&choices);
        }

        // Give the machine its uptime. It is short only if that is one of the choices.
        shared.choices.incarnations.begin(id, &machine, world.now(), || {
            if !choices.contains(&Choice::ShortUptime) {
                return UPTIME;
            }
            shared.choices.taken.insert(Choice::ShortUptime);
            Choice::ShortUptime.stream(seed).within(Span::secs(3), Span::secs(30)).0
        });

        let cost = Cost::of(name_in_costs(id, shared));
        let epoch = (shared.settings.date + ahead).saturating_sub(world.epoch().0);
        Ok(Computer {
            id,
            machine,
            host_name: container.map(|own| own.name).unwrap_or_default(),
            phase,
            cost,
            loops: 0,
            ports: 0,
            port_changes: 0,
            address_changes: 0,
            lessons: 0,
            epoch,
            alarm: Time::NEVER,
            has_reported_setup: false,
            obstacle: None,
            is_replaced: false,
        })
    }

    /// Goes over to the seed of the current phase.
    fn follow_phase(&mut self, ctx: &Ctx<'_>) {
        let phase = ctx.shared.start.phase;
        let key = ctx.shared.start.seed(ctx.shared.start.phase);
        if std::mem::replace(&mut self.phase, phase) != phase {
            let (seed, ahead) = draw(key, self.id);
            self.machine.reseed(seed);
            self.epoch += ahead;
            if phase == Phase::Own {
                self.machine.choose(&choices_of(self.id, ctx.shared));
            }
        }
    }

    /// Returns the packets with which Linux closes the connections of killed programs.
    pub(crate) fn kill(&self, shared: &mut RunState) -> Vec<(NodeId, Packet)> {
        let packets = shared.choices.incarnations.kill(self.id, &self.machine);
        capture::on_killed(self.id, &packets);
        packets
    }

    /// Kills its programs, and goes on as an empty machine.
    pub(crate) fn replace(&mut self, ctx: &mut Ctx<'_>) -> Result<(), Stop> {
        for (to, packet) in self.kill(ctx.shared) {
            ctx.send(to, packet);
        }
        ctx.shared.volumes.leave(self.id);
        ctx.shared.ports.free(self.id);

        let new = Computer::new(ctx)?;
        self.is_replaced = true;
        *self = new;
        Ok(())
    }

    pub(crate) fn threads(&self, shared: &RunState) -> Threads {
        if shared.settings.is_attempt { Threads::default() } else { self.machine.threads(self.id) }
    }

    /// The machine of a client ends with its main program, and so does the container of a node.
    pub(crate) fn spawn(
        &mut self,
        start: &Start,
        is_main: bool,
        ctx: &Ctx<'_>,
    ) -> Result<Job, Stop> {
        self.follow_phase(ctx);
        let installed = &ctx.shared.settings.installed;
        if let Some(command) = installed.exec(start, &self.host_name, is_main) {
            return Ok(self.machine.exec(&command)?);
        }

        let command = &installed.command(start);
        Ok(match (ctx.shared.settings.has_terminals, is_main) {
            _ if self.id.is_client() => self.machine.spawn(command, is_main)?,
            (true, true) => self.machine.spawn_in_terminal(command, &installed.here)?,
            (true, false) => self.machine.spawn_test(command, &installed.here)?,
            (false, true) => self.machine.spawn_server(command)?,
            (false, false) => self.machine.spawn(command, false)?,
        })
    }

    pub(crate) fn spawn_test(&mut self, start: &Start, ctx: &Ctx<'_>) -> Result<Job, Stop> {
        let installed = &ctx.shared.settings.installed;
        if let Some(mut command) = installed.exec(start, &self.host_name, false) {
            if installed.has_template_here {
                command.directory = crate::server::spec::containers::HERE.into();
            }
            return Ok(self.machine.exec(&command)?);
        }
        Ok(self.machine.spawn_test(&installed.command(start), &installed.here)?)
    }

    fn read_rule(&mut self, line: &[u8], ctx: &mut Ctx<'_>) {
        match ctx.shared.evidence.rules.read(line, self.id, ctx.true_now()) {
            Line::Silent => {}
            Line::Repaired => {
                *ctx.shared.evidence.coverage.repairs.get_or_insert(0) += 1;
                ctx.log("(`repair` has succeeded)".to_owned());
            }
            Line::StopFaults(span) => {
                ctx.shared.quiet_period = ctx.shared.quiet_period.max(Some(ctx.true_now() + span));
                ctx.run.notes.add(
                    "asked for quiet periods, in which faults were suspended",
                    [self.id.to_string()],
                );
                highlight("quiet periods", format!("{} stops all faults for {span}", self.id), ctx);
            }
            Line::SetUp => self.has_reported_setup = true,
            Line::Event(text) => {
                crate::workload::facts::claim(&String::from_utf8_lossy(line), ctx.world, ctx.run);
                ctx.log(text);
            }
            Line::Violation(text) => highlight("violated rules", text, ctx),
            Line::Ignored(why) => {
                ctx.run.notes.add(why, [self.id.to_string()]);
                let start = String::from_utf8_lossy(&line[..line.len().min(1_000)]);
                ctx.log(format!("({} {why}: {})", self.id, crate::json::quoted(&start)));
            }
        }
    }

    pub(crate) fn arrive(&mut self, from: NodeId, packet: &Packet, ctx: &mut Ctx<'_>) {
        match ctx.shared.connections.arrive([from, self.id], packet, ctx.true_now()) {
            Fate::Arrives => self.receive(from, packet, ctx),
            Fate::Waits => self.receive_acknowledgement(from, packet, ctx),
            Fate::Held(id) => {
                ctx.shared.note_packet((id, FaultKind::HoldConnection), packet);
                self.receive_acknowledgement(from, packet, ctx);
            }
            Fate::Reset(id, reset) => {
                ctx.shared.note_packet((id, FaultKind::Reset), packet);
                let text =
                    format!("a message from {from} to {} ({packet}) is lost in the reset", self.id);
                highlight("resets", text, ctx);
                ctx.shared.on_end_of_connection_fault(id, ctx.true_now());
                self.receive(from, &reset, ctx);
                self.send(Vec::from_iter(packet.reset().map(|reset| (from, reset))), ctx);
            }
        }
    }

    /// Lets the ACK of a held response pass, as if the server were only slow. Without it, Nagle's algorithm would keep
    /// the caller from sending its next request, so no late response could ever meet that request.
    fn receive_acknowledgement(&self, from: NodeId, packet: &Packet, ctx: &mut Ctx<'_>) {
        if let Packet::Tcp(segment) = packet
            && segment.is_reply
            && segment.body != Body::Reset
        {
            self.receive(from, &Packet::Tcp(Segment { body: Body::Ack, ..*segment }), ctx);
        }
    }

    pub(crate) fn release_held(&mut self, ctx: &mut Ctx<'_>) {
        let now = ctx.true_now();
        while let Some(Released { id, from, after, packets }) =
            ctx.shared.connections.release(self.id, now)
        {
            let text =
                format!("the held message from {from} reaches {}, {} late", self.id, after.short());
            highlight("held messages", text, ctx);
            ctx.shared.on_end_of_connection_fault(id, now);
            for packet in &packets {
                self.receive(from, packet, ctx);
            }
        }
    }

    fn receive(&self, from: NodeId, packet: &Packet, ctx: &mut Ctx<'_>) {
        capture::on_arrived(ctx.shared.settings.date + ctx.true_now().0, [from, self.id], packet);
        if self.id.is_client() && packet.can_be_answer() {
            ctx.run
                .clients
                .exchanges
                .entry(self.id)
                .or_default()
                .received
                .insert(from, ctx.world.now());
        }

        ctx.shared.evidence.connections.on_arrived(packet, ctx.world.true_now());
        if let Some(transcript) = &mut ctx.shared.evidence.transcript {
            transcript.on_arrived([from, self.id], packet, ctx.world.true_now());
        }
        if let Some(message) = packet.message() {
            ctx.shared.ports.links.insert([from, self.id]);
            let facts = &mut ctx.run.facts;
            if facts.terms.usual_participants().contains(&self.id) {
                facts.transactions.requests.on_message(
                    self.id,
                    message.bytes,
                    ctx.world.true_now(),
                );
            }
            match [from, self.id].map(|end| ctx.shared.settings.end(end).is_under_test) {
                [true, true] => facts.on_message(from, self.id),
                [false, true] => facts.on_work(self.id),
                [_, false] => {}
            }
        }

        self.machine.receive(from, packet);
    }

    fn send(&self, packets: Vec<(NodeId, Packet)>, ctx: &mut Ctx<'_>) {
        let now = ctx.true_now();
        capture::on_sent(ctx.shared.settings.date + now.0, self.id, &packets);
        dump::write_lines(&self.id, "packets", || {
            packets.iter().map(|(to, packet)| whole(ctx.now(), *to, packet)).collect()
        });

        for (to, packet) in packets {
            if self.id.is_client() && packet.message().is_some() {
                ctx.run
                    .clients
                    .exchanges
                    .entry(self.id)
                    .or_default()
                    .sent
                    .insert(to, ctx.world.now());
            }

            ctx.shared.ports.senders.insert(self.id);
            ctx.shared.connections.on_sent(self.id, &packet, now);
            ctx.shared.crash_points.on_sent(&packet, now);
            ctx.shared.evidence.connections.on_sent([self.id, to], &packet, now);
            if let Some(transcript) = &mut ctx.shared.evidence.transcript {
                transcript.on_sent([self.id, to], &packet, now);
            }
            ctx.send(to, packet);
        }
    }

    /// Gives the programs of the machine a turn, sends their packets, and sets the timer for the next turn.
    pub(crate) fn turn(&mut self, ctx: &mut Ctx<'_>) -> Turn {
        // Bring the machine up to date with the run.
        self.follow_phase(ctx);
        if let Some(loops) = loops::due(ctx.true_now().0, &mut self.loops) {
            self.machine.interrupt_loops(&loops);
        }
        self.update_ports(ctx);
        self.update_addresses(ctx.shared);

        // Run the programs, and measure the real time that they take.
        let clocks = Clocks { now: ctx.now().0, wall: self.epoch.saturating_add(ctx.wall().0) };
        let phase = ctx.shared.phase(ctx.true_now());
        let (mut turn, took) = self.cost.measure(phase, || {
            self.machine.turn(self.id, clocks, ctx.world.files(), &mut ctx.shared.volumes)
        });
        ctx.shared.uncopied += took;

        // Record what they have done.
        loops::observe(&turn, ctx.true_now().0);
        opened::observe(&turn);
        ctx.shared.ports.observe(self.id, &turn);
        self.note_problems(&turn, ctx);
        if turn.end.is_some() {
            // Drop the files and the packets. How far the machine came before a limit depends on the host, so nothing
            // of it may reach the digest.
            ctx.files().wipe();
            turn.packets = Default::default();
            turn.wake = None;
        }
        self.collect_evidence(&mut turn, ctx);
        self.obstacle = self.obstacle.take().or(listing::on_turn(&turn, ctx));

        // Send the packets, and wake up when a held message or a program is due.
        self.send(std::mem::take(&mut turn.packets), ctx);
        if let Some(end) = ctx.shared.connections.next_release(self.id) {
            self.wake_at(ctx.now() + end.since(ctx.true_now()).max(Span::micros(1)), ctx);
        }
        self.wake_at(turn.wake.map_or(Time::NEVER, Time), ctx);
        turn
    }

    /// Shows the machine which ports the other machines have opened since its last turn, and which they hold.
    fn update_ports(&mut self, ctx: &Ctx<'_>) {
        let ports = &ctx.shared.ports.opened[self.ports..];
        if ctx.shared.settings.has_terminals && !ports.is_empty() {
            self.ports += ports.len();
            self.machine.share_localhost(&Vec::from_iter(
                ports.iter().copied().filter(|(owner, _)| *owner != self.id),
            ));
        }

        if self.port_changes < ctx.shared.ports.changes {
            self.port_changes = ctx.shared.ports.changes;
            self.machine.set_held_ports(&ctx.shared.ports.held_by_others(self.id));
        }
    }

    /// Shows a service where the others are now. A shared start must not depend on the choices of a seed.
    fn update_addresses(&mut self, RunState { addresses, choices, .. }: &RunState) {
        let has_rules = choices.has(Choice::VanishingNames) || choices.has(Choice::MovingAddresses);
        if self.address_changes < addresses.changes && self.phase == Phase::Own && has_rules {
            self.address_changes = addresses.changes;
            if addresses.leases.iter().any(|lease| lease.service == self.id) {
                self.machine.set_leases(&addresses.leases);
            }
        }
    }

    /// Adds highlights for the crashes of a turn, and advice for the problems that a scenario can avoid.
    fn note_problems(&self, turn: &Turn, ctx: &mut Ctx<'_>) {
        for (_, crash) in &turn.crashes {
            highlight(
                "crashes",
                format!("on {}, {}", self.id, crate::json::printable(crash, 500)),
                ctx,
            );
        }

        if turn.end == Some(End::NeverWaits) {
            ctx.run.notes.add(
                "a program ran for too long without blocking. If that was a long computation and not a busy loop, \
                 raise `cpu-limit` in [server]",
                None,
            );
        }

        if turn.logs.values().any(|bytes| rejects_certificate(bytes)) {
            let start =
                std::time::UNIX_EPOCH + std::time::Duration::from_nanos(ctx.shared.settings.date);
            let date = humantime::format_rfc3339_seconds(start).to_string();
            let note = format!(
                "found a certificate that is not valid on the simulated date {date:.10}; set `server.date`"
            );
            ctx.run.notes.add(&note, [self.id.to_string()]);
        }
    }

    /// Takes the choices, the rules, the obstacle and the refusals of a turn into the state of the run.
    fn collect_evidence(&mut self, turn: &mut Turn, ctx: &mut Ctx<'_>) {
        ctx.shared.choices.taken.extend(turn.choices.iter().copied());
        let now = ctx.true_now();
        if let Some(((length, whole), transcript)) =
            turn.short_read.zip(ctx.shared.evidence.transcript.as_mut())
        {
            let text = format!("reads only {length} of {whole} bytes in one call (`short-reads`)");
            transcript.programs.short_reads.push((now, self.id, text));
        }

        self.has_reported_setup = false;
        turn.rules.iter().for_each(|line| self.read_rule(line, ctx));

        self.obstacle =
            turn.obstacle.take().map(|why| format!("{} {why}", self.id)).or(self.obstacle.take());
        for name in &turn.missing_processes {
            for id in ctx.shared.operator.freezes_of(self.id, name) {
                ctx.shared.connections.no_effect.push((id, FaultKind::Freeze));
            }
        }
        for note in &turn.notes {
            ctx.run.notes.add(note, [self.id.to_string()]);
        }
        for refusal in &turn.refusals {
            ctx.shared.evidence.refusals.push((self.id, refusal.clone()));
            ctx.run.notes.add(refusal, [ctx.id().to_string()]);
            ctx.world.log(format!("({} {refusal})", ctx.id()));
        }
    }

    /// A timer that is too early costs one turn. Moving it would cost an effect in each step.
    pub(crate) fn wake_at(&mut self, at: Time, ctx: &mut Ctx<'_>) {
        if at < self.alarm {
            self.alarm = at;
            ctx.world.set_timer(Wake, at.since(ctx.now()));
        }
    }
}

/// Only the verdict shows whether a node hung, and the machines are gone by then.
impl Drop for Computer {
    fn drop(&mut self) {
        if !self.id.is_client() && !self.is_replaced && !std::thread::panicking() {
            run_state::with(|shared| {
                if shared.may_hang(self.id) || shared.evidence.has_overdue_facts {
                    let threads = self.threads(shared);
                    shared.on_threads(self.id, threads);
                }
            });
        }
    }
}

/// Some libraries use the same words for a certificate that has expired.
fn rejects_certificate(output: &[u8]) -> bool {
    let text = String::from_utf8_lossy(output);
    [
        "is not yet valid",
        "CERT_NOT_YET_VALID",
        "CertificateNotYetValid",
        "certificate not valid yet",
    ]
    .iter()
    .any(|phrase| text.contains(phrase))
}

/// A packet with all its bytes.
fn whole(at: Time, to: NodeId, packet: &Packet) -> String {
    let bytes = packet.message().map(|message| format!(" \"{}\"", message.bytes.escape_ascii()));
    let seconds = at.0 as f64 / 1e9;
    let kind = Packet::KINDS[packet.kind()];
    format!("{seconds:.6} {kind} to {to}, {packet}{}", bytes.unwrap_or_default())
}

/// How a program ended, as the rest of a sentence about it.
pub(crate) fn describe(end: &End) -> String {
    match end {
        End::Exited(code) => format!("exited with code {code}"),
        End::Crashed(why) => format!("crashed ({why})"),
        End::NeverWaits => "reached the limit of work without waiting".into(),
        End::OutOfMemory => format!("needed more than {} MiB of memory", MAX_MEMORY >> 20),
        End::TooMuchOutput => "reached the limit of output without waiting".into(),
    }
}

/// Adds an event to the log, and to the counterexamples of the run.
pub(crate) fn highlight(kind: &'static str, text: String, ctx: &mut Ctx<'_>) {
    ctx.log(format!("({text})"));
    ctx.shared.evidence.highlights.push(Highlight { at: ctx.true_now(), text, kind });
}
