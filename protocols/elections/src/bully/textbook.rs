//! The textbook variant with ELECTION, OK and COORDINATOR messages.

use super::{Bug, Bully, Message, Standing, Timer};
use sim_core::{Context, Fact, NodeId, NodeSet, narrate};

impl Bully {
    /// Starts an election by asking every higher node whether it is alive (ELECTION). The highest node has none to
    /// ask and wins at once.
    pub(super) fn ask_higher_nodes(&mut self, ctx: &mut Context<Self>) {
        // A node that was silent in the last election may have restarted, so it is asked again.
        let forgets = !self.bugs.on(Bug::BullySkipDeadHighestForever);
        if forgets {
            self.silent.clear();
        }

        let asked: Vec<NodeId> =
            self.higher(ctx).filter(|node| !self.silent.contains(node)).collect();
        if asked.is_empty() {
            return self.win(ctx);
        }

        narrate!(ctx, Routine, "asks {}", NodeSet::from_iter(asked.iter().copied()).in_words());
        for node in asked {
            ctx.send(node, Message::Election);
        }
        ctx.set_timer(Timer::Answer, self.config.answer);
    }

    /// No higher node has replied in time, so this node takes the lead.
    pub(super) fn win(&mut self, ctx: &mut Context<Self>) {
        if self.bugs.on(Bug::BullySkipDeadHighestForever) {
            self.silent.extend(self.higher(ctx));
        }

        self.standing = Standing::Leads;
        self.epoch = self.new_number(ctx);
        ctx.claim(Fact::Leads { epoch: self.epoch });

        for node in self.lower() {
            ctx.send(node, Message::Coordinator { epoch: self.epoch });
        }
        ctx.set_timer(Timer::Heartbeat, self.config.heartbeat);
    }

    /// Handles ELECTION from a lower node. The reply OK stops that node. This node then starts an election of its
    /// own, if it has none running.
    pub(super) fn on_election(&mut self, from: NodeId, ctx: &mut Context<Self>) {
        let holds_one = matches!(self.standing, Standing::Asks | Standing::Waits);
        if !(holds_one && self.bugs.on(Bug::BullyOkSuppressed)) {
            narrate!(ctx, Routine, "replies OK");
            ctx.send(from, Message::Ok);
        }

        // The highest node has no node to ask, and only repeats its announcement.
        let leads_undisputed = self.leads_undisputed(ctx);
        if self.bugs.on(Bug::BullyRestartStorm) || !holds_one && !leads_undisputed {
            self.hold_election(ctx);
        } else if leads_undisputed {
            narrate!(ctx, Routine, "announces again that it leads");
            ctx.send(from, Message::Coordinator { epoch: self.epoch });
        }
    }

    /// Whether it leads and has the highest number of all nodes, including dead ones. It would win any
    /// election without asking.
    fn leads_undisputed(&self, ctx: &Context<Self>) -> bool {
        self.standing == Standing::Leads && self.higher(ctx).next().is_none()
    }

    /// Handles OK: a higher node is alive, so this node leaves the election to it and waits for the new leader.
    pub(super) fn on_ok(&mut self, ctx: &mut Context<Self>) {
        if self.standing != Standing::Asks {
            return;
        }

        narrate!(ctx, Refusal, "gives up its election, because a higher node is up");
        self.standing = Standing::Waits;
        ctx.cancel_timer(Timer::Answer);
        // The higher node may crash before it wins, so the wait has a limit.
        if !self.bugs.on(Bug::BullyNoWaitTimer) {
            ctx.set_timer(Timer::Coordinator, self.config.patience());
        }
    }

    /// Handles an announcement or a heartbeat of a leader.
    pub(super) fn on_coordinator(&mut self, from: NodeId, epoch: u64, ctx: &mut Context<Self>) {
        // The planted bug keeps ignoring a node that once failed to answer.
        if self.bugs.on(Bug::BullySkipDeadHighestForever) && self.silent.contains(&from) {
            return;
        }

        // Never follow a lower node, which does not know that this one is up. If this node leads undisputed in an
        // election that is at least as new, the sender has only missed the announcement, so send it again.
        // Otherwise start an election, unless one is running.
        if from < self.id && !self.bugs.on(Bug::BullyAcceptLower) {
            let is_in_election = matches!(self.standing, Standing::Asks | Standing::Waits);
            narrate!(ctx, Refusal, "refuses {from} as leader, because {from} is lower");
            if self.leads_undisputed(ctx) && epoch <= self.epoch {
                ctx.send(from, Message::Coordinator { epoch: self.epoch });
            } else if !is_in_election {
                self.epoch = self.epoch.max(epoch);
                self.hold_election(ctx);
            }
            return;
        }

        match self.standing {
            Standing::Follows(leader) if leader == from => {}

            // Ignore the sender if its announcement has crossed that of a higher node.
            Standing::Follows(leader) if leader > from && epoch <= self.epoch => {
                narrate!(ctx, Refusal, "ignores it, because it follows the higher node {leader}");
                return;
            }

            // Follow the sender. This ends an election or a leadership of this node.
            _ => {
                narrate!(ctx, Routine, "follows {from}");
                self.standing = Standing::Follows(from);
                ctx.claim(Fact::Follows { epoch });
                for timer in [Timer::Answer, Timer::Coordinator, Timer::Heartbeat] {
                    ctx.cancel_timer(timer);
                }
            }
        }

        // Each message of the leader restarts the wait for the next one.
        self.epoch = epoch;
        ctx.set_timer(Timer::Silence, self.config.silence);
    }

    /// The leader sends a heartbeat.
    pub(super) fn send_heartbeat(&mut self, ctx: &mut Context<Self>) {
        narrate!(ctx, Routine, "sends heartbeats");
        ctx.broadcast(Message::Heartbeat { epoch: self.epoch });
        ctx.set_timer(Timer::Heartbeat, self.config.heartbeat);
    }
}
