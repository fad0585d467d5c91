//! The operating system under [foreign code](crate::foreign): syncs of files, and what remains of a killed process.

use super::{Event, World};
use crate::context::{Context, Effect, Kinds, Target};
use crate::files::Change;
use crate::foreign::{Aborted, ForeignEffect, hooks};
use crate::observe::{Cause, Machine, Observer, Step};
use crate::process::{NodeId, Process};
use crate::time::{Span, Time};

impl<P: Process> World<P> {
    /// Before each step of a node or of a client library.
    pub(super) fn prepare_foreign(&mut self, ctx: &mut Context<P>) {
        (ctx.true_now, ctx.epoch) = (self.env.now, self.env.epoch);
        if let Some(seed) = (hooks::<P>().take_seed)() {
            self.env.reseed(seed);
        }
    }

    /// Moves the files of a machine into the context of its step.
    pub(super) fn lend_files(&mut self, machine: Machine, ctx: &mut Context<P>) {
        self.prepare_foreign(ctx);
        let disk = &mut self.nodes.list[machine as usize].extras().disk;
        ctx.files = disk.system.files.take();
        let files = ctx.files.get_or_insert_default();
        files.set_full(disk.faults.full > 0);
        files.advance(self.env.now);
    }

    /// Takes the files back, and adds their changes to the effects.
    pub(super) fn take_files(&mut self, machine: Machine, ctx: &mut Context<P>) {
        let mut files = ctx.files.take().unwrap_or_default();
        if !files.changes.is_empty() {
            let changes = files.changes.drain(..).map(ForeignEffect::File);
            ctx.effects.splice(..0, changes.map(|change| Effect::Foreign(Box::new(change))));
        }
        self.nodes.list[machine as usize].extras().disk.system.files = Some(files);
        if let Some(end) = (hooks::<P>().take_quiet_period)() {
            for active in self.env.faults.keep_quiet(end) {
                self.push(self.env.now, Event::Heal { active });
            }
        }
        self.wake_sharers();
    }

    /// Shared files need no network, so no fault can delay this.
    pub(super) fn wake_sharers(&mut self) {
        while let Some((node, timer)) = (hooks::<P>().take_woken)() {
            if self.nodes.process(node.0).is_some() {
                self.set_timer(node.0, timer, self.env.now);
            }
        }
    }

    pub(super) fn apply_foreign(&mut self, machine: Machine, effect: ForeignEffect) {
        match effect {
            ForeignEffect::File(Change::Sync { number, .. }) => self.time_sync(machine, number),
            ForeignEffect::File(_) | ForeignEffect::Log(_) => {}
            ForeignEffect::Abort(why) => std::panic::resume_unwind(Box::new(Aborted(why))),
        }
    }

    /// Lets the running syncs of files end in the time that the disk needs now, unless they end earlier.
    pub(super) fn restart_file_syncs(&mut self, machine: Machine) {
        let running = self.nodes.files(machine).map(|files| files.running());
        running.into_iter().flatten().for_each(|sync| self.time_sync(machine, sync));
    }

    fn time_sync(&mut self, machine: Machine, sync: u64) {
        let faults = self.nodes.list[machine as usize].extras().disk.faults;
        let slow = if faults.lying > 0 { 0 } else { faults.slow };
        let takes = self.env.time_sync(machine, self.nodes.identity(machine), slow);
        let takes = if faults.lying > 0 { Span::micros(1) } else { takes };
        self.push(self.env.now + takes, Event::FileSynced { node: machine, sync });
    }

    /// The disk has finished a sync. The process learns of it when it is ready.
    pub(super) fn file_synced(
        &mut self,
        node: Machine,
        sync: u64,
        event_id: u64,
        observer: &mut dyn Observer<P>,
    ) {
        let disk = &mut self.nodes.list[node as usize].extras().disk;
        let lies = disk.faults.lying > 0;
        if disk.system.end_sync(sync, lies) {
            self.arrive(node, event_id, Event::FileSynced { node, sync }, observer);
        }
    }

    /// Sends the last messages of a process that is about to be killed.
    pub(super) fn kill(&mut self, node: NodeId, observer: &mut dyn Observer<P>) {
        let process = match node.is_client() {
            true => self.clients[node.index()].library.as_mut().map(|library| &mut library.process),
            false => self.nodes.list[node.index()].process.as_mut(),
        };
        let Some(process) = process else { return };
        let messages = (hooks::<P>().on_kill)(process);
        if !messages.is_empty() {
            self.send_for_process(node, 0, Cause::Killed, messages, observer);
        }
    }

    /// Answers a message in the place of a killed process. Returns false if there is no answer.
    pub(super) fn reject(
        &mut self,
        event_id: u64,
        event: &Event<P>,
        observer: &mut dyn Observer<P>,
    ) -> bool {
        let Event::Message { from, to, message } = event else { return false };
        let is_killed = self.nodes.list[*to as usize].extras().disk.system.is_up;
        let Some(answer) = (hooks::<P>().reject)(message).filter(|_| is_killed) else {
            return false;
        };
        let cause = Cause::Message { from: *from, message };
        self.send_for_process(NodeId(*to), event_id, cause, vec![(*from, answer)], observer);
        true
    }

    fn send_for_process(
        &mut self,
        node: NodeId,
        event: u64,
        cause: Cause<'_, P>,
        messages: Vec<(NodeId, P::Message)>,
        observer: &mut dyn Observer<P>,
    ) {
        let send = |(to, message)| Effect::Send { to: Target::One(to), message };
        let effects: Vec<_> = messages.into_iter().map(send).collect();
        self.show_aside(node, event, cause, &effects, observer);
        for effect in effects {
            if let Effect::Send { to: Target::One(to), message } = effect {
                self.send_foreign(node, to, message, self.env.now, observer);
            }
        }
    }

    /// Sends a message to a node or to a client library. It is dropped if there is none with this address.
    pub(super) fn send_foreign(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: P::Message,
        leaves: Time,
        observer: &mut dyn Observer<P>,
    ) {
        let count = if to.is_client() { self.clients.len() } else { self.nodes.len() };
        if to.index() < count {
            let size = P::size(&message);
            let event = Event::Message { from, to: to.0, message };
            self.transmit(from, to, event, size, leaves, observer);
        }
    }

    /// Shows the observers a step that is not one of a node's process.
    pub(super) fn show_aside(
        &mut self,
        node: NodeId,
        event: u64,
        cause: Cause<'_, P>,
        effects: &[Effect<P>],
        observer: &mut dyn Observer<P>,
    ) {
        self.env.steps += 1;
        let at = self.env.now;
        let number = self.env.steps;
        let next_event = self.env.event_id + 1;
        let machine = node.0;
        let kinds = Kinds::of(effects);
        let step = Step { at, number, event, next_event, node, machine, cause, effects, kinds };
        observer.aside(&self.nodes, &step);
    }
}
