//! A machine whose answers may come from a tape. Each method names its input completely.

use super::{Answer, PLAYER, Slot, State, Tape, store};
use crate::launch::{dump, threads};
use native::{Choice, Clocks, Command, Exec, Job, Loop, Machine, Signal, Turn, Unwritten, Volumes};
use sim_core::NodeId;
use sim_core::files::FileSystem;
use sockets::Packet;
use sockets::tcp::Tcp;
use std::hash::{Hash, Hasher as _};
use std::sync::Arc;

pub(crate) struct Taped(Slot);

fn job(answer: Option<Arc<Answer>>) -> Result<Job, String> {
    if let Some(Answer::Job(job)) = answer.as_deref() { job.clone() } else { Ok(0) }
}

impl Taped {
    /// `input` has all that `create` depends on.
    pub(crate) fn new(
        input: &impl Hash,
        create: impl FnOnce() -> Result<Machine, String>,
    ) -> Result<Taped, String> {
        PLAYER.with_borrow_mut(|player| {
            let slot = player.index;
            job(player.ask(input, |all| {
                create()
                    .map(|machine| all.insert(slot, machine))
                    .err()
                    .map(|why| Answer::Job(Err(why)))
            }))?;
            if let State::Playing(_, alive) = &mut player.state {
                alive.insert(slot);
            }
            Ok(Taped(slot))
        })
    }

    fn ask(
        &self,
        input: impl Hash,
        execute: impl FnOnce(&mut Machine) -> Option<Answer>,
    ) -> Option<Arc<Answer>> {
        PLAYER.with_borrow_mut(|player| {
            player.ask(&(self.0, input), |all| execute(all.get_mut(&self.0).expect("it exists")))
        })
    }

    fn tell(&self, input: impl Hash, execute: impl FnOnce(&mut Machine)) {
        self.ask(input, |machine| {
            execute(machine);
            None
        });
    }

    pub(crate) fn spawn(&self, command: &Command, is_main: bool) -> Result<Job, String> {
        job(self.ask(("spawn", command, is_main), |machine| {
            Some(Answer::Job(machine.spawn(command, is_main)))
        }))
    }

    pub(crate) fn spawn_server(&self, command: &Command) -> Result<Job, String> {
        job(self
            .ask(("server", command), |machine| Some(Answer::Job(machine.spawn_server(command)))))
    }

    pub(crate) fn spawn_test(&self, command: &Command, directory: &str) -> Result<Job, String> {
        job(self.ask(("test", command, directory), |machine| {
            Some(Answer::Job(machine.spawn_test(command, directory)))
        }))
    }

    pub(crate) fn spawn_in_terminal(
        &self,
        command: &Command,
        directory: &str,
    ) -> Result<Job, String> {
        job(self.ask(("terminal", command, directory), |machine| {
            Some(Answer::Job(machine.spawn_in_terminal(command, directory)))
        }))
    }

    pub(crate) fn share_localhost(&self, ports: &[(NodeId, native::Port)]) {
        self.tell(("ports", ports), |machine| machine.share_localhost(ports));
    }

    pub(crate) fn set_held_ports(&self, ports: &[(NodeId, native::Port)]) {
        self.tell(("held ports", ports), |machine| machine.set_held_ports(ports));
    }

    pub(crate) fn exec(&self, command: &Exec) -> Result<Job, String> {
        job(self.ask(("exec", command), |machine| Some(Answer::Job(machine.exec(command)))))
    }

    pub(crate) fn receive(&self, from: NodeId, packet: &Packet) {
        self.tell(("receive", from, packet), |machine| machine.receive(from, packet.clone()));
    }

    pub(crate) fn feed(&self, bytes: &[u8]) {
        self.tell(("feed", bytes), |machine| machine.feed(bytes));
    }

    pub(crate) fn synced(&self, sync: u64) {
        self.tell(("synced", sync), |machine| machine.synced(sync));
    }

    pub(crate) fn signal(&self, job: Job, signal: Signal) {
        self.tell(("signal", job, signal), |machine| machine.signal(job, signal));
    }

    pub(crate) fn stop_processes(&self, job: Job, name: &str) {
        self.tell(("stop", job, name), |machine| machine.stop_processes(job, name));
    }

    pub(crate) fn set_leases(&self, leases: &[native::Lease]) {
        self.tell(("leases", leases), |machine| machine.set_leases(leases));
    }

    pub(crate) fn prefer_hosts(&self, nodes: &[NodeId]) {
        self.tell(("prefer", nodes), |machine| machine.prefer_hosts(nodes));
    }

    pub(crate) fn end_turns_at_crash_points(&self) {
        self.tell("crash points", Machine::end_turns_at_crash_points);
    }

    pub(crate) fn reseed(&self, seed: u64) {
        self.tell(("reseed", seed), |machine| machine.reseed(seed));
    }

    /// Gives the machine a turn, or plays that turn from a tape. In both cases, the disk and the volumes get its edits.
    pub(crate) fn turn(
        &self,
        id: NodeId,
        clocks: Clocks,
        files: &mut FileSystem,
        volumes: &mut Volumes,
    ) -> Turn {
        // Ask the tape first. The closure runs the real machine, and is called only if the tape has no answer.
        let mut is_played = true;
        let answer = self.ask(("turn", clocks.now, clocks.wall), |machine| {
            is_played = false;
            machine.swap_volumes(volumes);
            let (turn, edits) = machine.turn_with_edits(clocks, files);
            machine.swap_volumes(volumes);
            dump::write_calls(&id, machine);

            // Record only the next wake-up of a turn without any effect, which keeps the tape small.
            let only_wakes = Turn { wake: turn.wake, ..Turn::default() };
            let is_idle = edits.bytes() == 0 && turn == only_wakes;
            Some(if is_idle { Answer::Wake(turn.wake) } else { Answer::Turn((turn, edits).into()) })
        });

        // Apply the edits of a played turn. A machine that really ran has already changed the files.
        match answer.as_deref() {
            Some(Answer::Turn(recorded)) => {
                let (turn, edits) = &**recorded;
                if is_played {
                    edits.apply_with(files, volumes);
                }
                turn.clone()
            }
            Some(Answer::Wake(wake)) => Turn { wake: *wake, ..Turn::default() },
            _ => Turn::default(),
        }
    }

    pub(crate) fn unwritten(&self) -> Unwritten {
        let answer = self.ask("unwritten", |machine| Some(Answer::Pages(machine.unwritten())));
        if let Some(Answer::Pages(pages)) = answer.as_deref() {
            pages.clone()
        } else {
            Unwritten::default()
        }
    }

    pub(crate) fn remains(&self) -> Option<(Tcp, Vec<(NodeId, Packet)>)> {
        let answer = self.ask("remains", |machine| {
            let (connections, packets) = machine.remains();
            Some(Answer::Remains(Box::new(connections.into()), packets))
        });
        let Answer::Remains(connections, packets) = answer.as_deref()? else { return None };
        Some((connections.lock().ok()?.clone(), packets.clone()))
    }

    /// The connections must follow from earlier inputs and marks.
    pub(crate) fn inherit(&self, connections: Tcp) {
        self.tell("inherit", |machine| machine.inherit(connections));
    }

    pub(crate) fn set_uptime(&self, at: u64, uptime: u64) {
        self.tell(("uptime", at, uptime), |machine| machine.set_uptime(at, uptime));
    }

    pub(crate) fn interrupt_loops(&self, loops: &[Loop]) {
        self.tell(("loops", loops), |machine| machine.interrupt_loops(loops));
    }

    pub(crate) fn choose(&self, choices: &[Choice]) {
        self.tell(("choose", choices), |machine| machine.choose(choices));
    }

    /// Does nothing if a tape answers for it.
    pub(crate) fn with_machine(&self, work: &mut dyn FnMut(&mut Machine)) {
        PLAYER.with_borrow_mut(|player| {
            if let State::Live(machines, _) = &mut player.state {
                machines.get_mut(&self.0).into_iter().for_each(work);
            }
        });
    }

    /// Where its threads wait.
    pub(crate) fn threads(&self, node: NodeId) -> threads::Threads {
        PLAYER.with_borrow_mut(|player| {
            let key = (player.index, self.0);
            let found = match &mut player.state {
                State::Live(machines, tape) => {
                    let text = threads::Threads::of(&machines[&self.0], node);
                    tape.iter_mut().for_each(|tape| _ = tape.threads.insert(key, text.clone()));
                    Some(text)
                }
                State::Playing(tape, _) => tape.threads.get(&key).cloned().or_else(|| {
                    let fits = |other: &Tape| {
                        other.has(key.0 - 1, player.hash.finish())
                            && other.threads.contains_key(&key)
                    };
                    Some(store::find(&fits)?.threads[&key].clone())
                }),
                State::Missed => None,
            };
            if found.is_none() {
                player.state = State::Missed;
            }
            found.unwrap_or_default()
        })
    }
}

impl Drop for Taped {
    fn drop(&mut self) {
        PLAYER.with_borrow_mut(|player| match &mut player.state {
            State::Playing(_, alive) => drop(alive.remove(&self.0)),
            State::Live(machines, _) => drop(machines.remove(&self.0)),
            State::Missed => {}
        });
    }
}
