//! How a node recovers from its log after a crash, and how checkpoints keep the log short.

use super::bugs::Bug;
use super::config::Variant;
use super::coordinator::{Coordinator, Open, Phase, Site};
use super::message::{Answered, CoordinatorCheckpoint, ParticipantCheckpoint, Record, Tx, Write};
use super::participant::{Branch, Over, Participant, Stage, apply, locked_by};
use super::{Ctx, Options};
use sim_core::{Fact, NodeId, Time, VecMap, narrate};

/// The coordinator's transactions that have not ended, each with its decision, if it has one, and its participants.
type Unended = VecMap<Tx, (Option<bool>, Vec<NodeId>)>;

/// A participant's transactions in doubt, each with its participants and its changes.
type InDoubt = VecMap<Tx, (Vec<NodeId>, Vec<Write>)>;

/// The number of the current start, according to the log.
fn next_life(disk: &[Record]) -> u32 {
    let lives = disk.iter().map(|record| match record {
        Record::Boot { life } => *life,
        Record::Coordinator(checkpoint) => checkpoint.life,
        Record::Participant(checkpoint) => checkpoint.life,
        _ => 0,
    });
    lives.max().unwrap_or(0) + 1
}

impl Coordinator {
    /// Replays the log. Sends its decisions again. Under presumed commit, transactions without a decision are
    /// aborted.
    pub(super) fn recover(options: Options, disk: &[Record], ctx: &mut Ctx) -> Coordinator {
        let life = match options.on(Bug::NumbersUsedAgain) {
            true => 1,
            false => next_life(disk),
        };
        let mut node = Coordinator::new(options, life);
        let (open, committed) = node.replay(disk);

        // The number of this start is part of each new transaction's identifier, so it must be on disk first.
        node.log(Record::Boot { life }, ctx);
        ctx.sync();
        ctx.claim(Fact::Leads { epoch: life.into() });

        // The node may have crashed before it reported these commits.
        for tx in committed {
            ctx.claim(Fact::Concludes { transaction: tx.0, commits: true });
        }

        // Participants may still be in doubt about the open transactions. Those without a decision abort.
        for (tx, (commits, sites)) in open {
            node.resend_decision(tx, commits.unwrap_or(false), &sites, ctx);
        }
        node.arm(ctx);
        node
    }

    /// Restores the answers to clients from the log. Returns the transactions that have not ended, and those that
    /// ended with their COMMIT record.
    fn replay(&mut self, disk: &[Record]) -> (Unended, Vec<Tx>) {
        self.logged = disk.len() as u32;
        let mut open = Unended::new();
        let mut committed = Vec::new();

        for record in disk {
            match record {
                // The list of participants opens a transaction that has no decision yet.
                Record::Initiation { tx, sites } => {
                    let decision = None;
                    open.insert(*tx, (decision, sites.clone()));
                }

                // A decision stays open until its END record. A presumed commit needs none.
                Record::Decision { tx, commits, sites, answer } => {
                    self.remember(answer);
                    if self.variant() == Variant::PresumedCommit && *commits {
                        open.remove(tx);
                        committed.push(*tx);
                    } else {
                        open.insert(*tx, (Some(*commits), sites.clone()));
                    }
                }
                Record::End { tx } => {
                    open.remove(tx);
                }
                Record::Answered(answer) => self.remember(answer),

                // A checkpoint replaces all records before it.
                Record::Coordinator(checkpoint) => {
                    self.sessions = checkpoint.sessions.clone();
                    let saved = checkpoint.open.iter().cloned();
                    open = saved.map(|(tx, commits, sites)| (tx, (commits, sites))).collect();
                }
                _ => {}
            }
        }
        (open, committed)
    }

    fn remember(&mut self, answer: &Answered) {
        if self.options.on(Bug::AnswersForgotten) {
            return;
        }
        self.answered += 1;
        let max = self.options.config.sessions;
        let reply = answer.reply.clone();
        self.sessions.record(answer.id, answer.oldest, reply, self.answered, max);
    }

    /// Reopens a transaction from the log, and sends its decision to the participants.
    fn resend_decision(&mut self, tx: Tx, commits: bool, sites: &[NodeId], ctx: &mut Ctx) {
        let sites = sites.iter().map(|node| (*node, Site::uninformed())).collect();
        let open = Open {
            request: None,
            sites,
            phase: Phase::Decided { commits },
            due: ctx.now() + self.options.config.retry,
            give_up: Time::NEVER,
            yes_messages: 0,
        };
        self.open.insert(tx, open);

        ctx.claim(Fact::Begins { transaction: tx.0 });
        ctx.claim(Fact::Concludes { transaction: tx.0, commits });
        self.send_decision(tx, commits, |_| true, ctx);
    }

    /// Replaces a long log by a checkpoint. Undecided transactions are in the log only if their participants
    /// were logged.
    pub(super) fn checkpoint(&mut self, ctx: &mut Ctx) {
        if self.logged <= self.options.config.checkpoint && !ctx.rarely("early checkpoint") {
            return;
        }
        self.logged = 1;

        let initiates = self.initiates();
        let open = self.open.iter().filter_map(|(tx, open)| {
            let (commits, sites) = match open.phase {
                Phase::Decided { commits } => (Some(commits), open.to_inform()),
                Phase::Preparing if initiates => (None, self.voters(open)),
                Phase::Working | Phase::Preparing => return None,
            };
            (!sites.is_empty()).then_some((*tx, commits, sites))
        });

        let life = self.life;
        let open = open.collect();
        let sessions = self.sessions.clone();
        let checkpoint = CoordinatorCheckpoint { life, open, sessions };
        ctx.rewrite(vec![Record::Coordinator(Box::new(checkpoint))]);
    }
}

impl Participant {
    /// Replays the log. Locks the data of transactions in doubt, and asks for their outcomes.
    pub(super) fn recover(options: Options, disk: &[Record], ctx: &mut Ctx) -> Participant {
        let life = next_life(disk);
        let mut node = Participant::new(options, life);
        let in_doubt = node.replay(disk);

        // Sync the number of this start. It shows the coordinator that earlier work without a vote is lost.
        node.log(Record::Boot { life }, ctx);
        ctx.sync();

        // Report the known outcomes again, because the node may have crashed before it reported them.
        for (tx, over) in &node.over {
            if let Over::Concluded { commits } = *over {
                ctx.claim(Fact::Concludes { transaction: tx.0, commits });
            }
        }

        // Restore each transaction in doubt with its locks, before any other one runs: its yes vote still binds.
        for (tx, (peers, writes)) in in_doubt {
            if !node.options.on(Bug::LocksNotRebuilt) {
                node.locks.seize(tx, locked_by(&writes));
                ctx.claim(Fact::Acquires { transaction: tx.0 });
            }
            ctx.claim(Fact::Votes { transaction: tx.0, yes: true });
            let in_doubt_too = Vec::new();
            let stage = Stage::Prepared { peers, writes, in_doubt_too };
            node.branches.insert(tx, Branch { done: 0, steps: Vec::new(), stage, due: Time::ZERO });
        }

        node.inquire_about_all(ctx);
        node.arm(ctx);
        node
    }

    /// Restores the data and the known outcomes from the log. Returns the transactions that are still in doubt.
    fn replay(&mut self, disk: &[Record]) -> InDoubt {
        self.logged = disk.len() as u32;
        let mut in_doubt = InDoubt::new();

        for record in disk {
            match record {
                Record::Prepared { tx, peers, writes } => {
                    in_doubt.insert(*tx, (peers.clone(), writes.clone()));
                }

                // On a commit, apply the changes, which are in the PREPARED record.
                Record::Outcome { tx, commits } => {
                    let prepared = in_doubt.remove(tx);
                    if *commits && let Some((_, writes)) = prepared {
                        apply(&mut self.bank, &writes);
                    }
                    self.over.insert(*tx, Over::Concluded { commits: *commits });
                }

                // A checkpoint replaces all records before it.
                Record::Participant(checkpoint) => {
                    self.floor = checkpoint.floor;
                    self.bank = checkpoint.bank.clone();
                    let saved = checkpoint.in_doubt.iter().cloned();
                    in_doubt = saved.map(|(tx, peers, writes)| (tx, (peers, writes))).collect();
                    let over =
                        |(tx, commits): &(Tx, bool)| (*tx, Over::Concluded { commits: *commits });
                    self.over = checkpoint.outcomes.iter().map(over).collect();
                }
                _ => {}
            }
        }
        in_doubt
    }

    /// Replaces a long log by a checkpoint.
    pub(super) fn checkpoint(&mut self, ctx: &mut Ctx) {
        if self.logged <= self.options.config.checkpoint && !ctx.rarely("early checkpoint") {
            return;
        }
        self.logged = 1;

        // Keep what the log would restore: the transactions in doubt, and the outcomes.
        let in_doubt = self.branches.iter().filter_map(|(tx, branch)| match &branch.stage {
            Stage::Prepared { peers, writes, .. } => Some((*tx, peers.clone(), writes.clone())),
            _ => None,
        });
        let outcomes = self.over.iter().filter_map(|(tx, over)| match over {
            Over::Concluded { commits } => Some((*tx, *commits)),
            _ => None,
        });
        let mut checkpoint = ParticipantCheckpoint {
            life: self.life,
            floor: self.floor,
            bank: self.bank.clone(),
            in_doubt: in_doubt.collect(),
            outcomes: outcomes.collect(),
        };
        if self.options.on(Bug::CheckpointLeavesDoubtOut) {
            checkpoint.in_doubt.clear();
        }

        let record = Record::Participant(Box::new(checkpoint));
        narrate!(ctx, Routine, "replaces its log with {}", super::words::record(&record));
        ctx.rewrite(vec![record]);
    }
}
