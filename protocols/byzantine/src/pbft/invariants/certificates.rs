//! Checks that a replica acts only on messages from as many replicas as the papers require.
//!
//! In most runs, a replica that acts on fewer messages causes no visible harm, but this check detects it at
//! once. The check does not follow messages through the network. It knows what honest replicas have sent, and
//! assumes that a Byzantine replica may have sent anything.

use super::super::Pbft;
use super::super::message::{
    Digest, Entry, Message, NewView, Record, Seq, StateDigest, Timer, View, ViewChange, Vote,
};
use super::super::quorums::Quorums;
use super::changes::Changes;
use super::{Ghost, PerMachine, premises};
use crate::pbft::promises::CERTIFICATES;
use sim_core::{
    Cause, Effect, Fact, Invariant, NodeId, NodeSet, Nodes, Service, Span, Step, VecSet, Violation,
    because,
};

/// The required messages:
///
/// - A batch is prepared with a PRE-PREPARE and the PREPARE messages of a quorum, and committed with the
///   COMMIT messages of a quorum (the paper, section 4.2).
/// - A stable checkpoint needs CHECKPOINT messages with the same digest from a quorum (4.3).
/// - A new view needs the VIEW-CHANGE messages of a quorum, and must follow from them (TOCS). Their authors
///   have really sent them.
/// - A replica leaves a view because its timer has expired or because `f + 1` others have left it (4.5.2).
///   After a failed view, it doubles the timeout.
#[derive(Clone, Debug, Default)]
pub struct Certificates {
    prepares: Ghost<Batch, NodeSet>,
    commits: Ghost<Batch, NodeSet>,
    /// The checkpoints that each replica has heard of, with their senders. Checkpoints of Byzantine replicas
    /// count where they arrived.
    heard: PerMachine<Ghost<(Seq, StateDigest), NodeSet>>,
    /// The state that each replica wants to fetch.
    wanted: PerMachine<Option<(Seq, StateDigest)>>,
    /// The last view that each replica has moved to.
    left_for: Vec<View>,
    patience: PerMachine<Patience>,
    changes: Changes,
}

/// A batch, identified by its sequence number, its view and its hash.
type Batch = (Seq, View, u64);

/// How far a replica has executed, and the last view whose start it has waited for since, with the timeout.
#[derive(Clone, Copy, Debug, Default)]
struct Patience {
    executed: Seq,
    last: Option<(View, Span)>,
    /// The number of the step that has set that timeout.
    step: u64,
}

impl<K: Ord + Copy> Ghost<K, NodeSet> {
    pub(super) fn note(&mut self, key: K, who: NodeId) {
        self.first(key, NodeSet::default());
        if let Some(senders) = self.0.get_mut(&key) {
            senders.insert(who);
        }
    }
    /// The replicas that have sent this message; `None` if the check may have forgotten it.
    pub(super) fn senders(&self, key: K) -> Option<NodeSet> {
        let first = self.0.first_key_value().map(|(first, _)| *first);
        self.get(key).or_else(|| first.is_none_or(|first| first < key).then(NodeSet::default))
    }
}

impl Certificates {
    fn hear<S: Service>(&mut self, message: &Message<S>, me: NodeId) {
        match message {
            Message::Prepare(vote) => self.prepares.note(batch(vote), me),
            Message::Commit(vote) => self.commits.note(batch(vote), me),
            Message::ViewChange(change) if change.content.replica == me => {
                if self.left_for.len() <= me.index() {
                    self.left_for.resize(me.index() + 1, 0);
                }
                let last = &mut self.left_for[me.index()];
                *last = change.content.view.max(*last);
            }
            _ => {}
        }
    }

    /// Records the checkpoints that a replica receives and sends.
    fn hear_checkpoints<S: Service>(&mut self, nodes: &Nodes<Pbft<S>>, step: &Step<'_, Pbft<S>>) {
        let mut note = |message: &Message<S>, author| {
            if let Message::Checkpoint { seq, digest } = message {
                self.heard.of(nodes, step.machine).note((*seq, *digest), author);
            }
        };
        if let Cause::Message { from, message } = step.cause {
            note(message, from);
        }
        for effect in step.effects {
            if let Effect::Send { message, .. } = effect {
                note(message, step.node);
            }
        }
    }

    /// Explains why a replica must not fetch a state: fewer than `f + 1` replicas have reported it, and the
    /// view did not start with it.
    fn unvouched<S: Service>(
        &mut self,
        nodes: &Nodes<Pbft<S>>,
        step: &Step<'_, Pbft<S>>,
    ) -> Option<String> {
        let replica = nodes.process(step.machine)?;
        let wanted = replica.transfer;
        if std::mem::replace(self.wanted.of(nodes, step.machine), wanted) == wanted {
            return None;
        }

        let (seq, digest) = wanted?;
        let reporters = self.heard.of(nodes, step.machine).senders((seq, digest))?;
        let began = replica.began.as_ref().is_some_and(|new| new.start == (seq, digest));
        let is_enough = reporters.len() >= Quorums::of(nodes.len() as u32).weak || began;
        (!is_enough).then(|| {
            because(move |past| {
                premises::checkpoints::<S>(past, seq, digest);
                past.now("fetches that state after only these reports");
            });
            format!("fetched the state after {seq}, which only {reporters} had reported to it")
        })
    }

    /// Explains why a replica should have accepted a proposal. It could not check a client's code itself, but
    /// `f + 1` others accepted the proposal, including the primary (TOCS, on client authentication).
    fn unconvinced<S: Service>(nodes: &Nodes<Pbft<S>>, step: &Step<'_, Pbft<S>>) -> Option<String> {
        let Cause::Message { message: Message::Prepare(vote), .. } = step.cause else {
            return None;
        };
        let agree = nodes.process(step.machine)?.unproven_and_agreed(vote.seq)?;
        let weak = Quorums::of(nodes.len() as u32).weak;
        (agree + 1 >= weak).then(|| {
            let vote = *vote;
            because(move |past| {
                premises::acceptances::<S>(past, vote).each_node(format!("accepts {vote}"));
                past.now("knows of that, and still does not accept it");
            });
            format!(
                "did not accept the proposal at {}, although the primary and {agree} others had",
                vote.seq
            )
        })
    }

    /// The replicas that have left their views for this view or a later one.
    fn leavers(&self, view: View) -> NodeSet {
        let replicas = (0..).map(NodeId).zip(&self.left_for);
        replicas.filter(|(_, last)| **last >= view).map(|(replica, _)| replica).collect()
    }

    /// The replicas that sent COMMIT for this batch, in the view where they are the most together with
    /// `others`. A replica that learns of a commit from others may know a later view than the one in which
    /// the batch was committed.
    fn committers(&self, (seq, view, value): Batch, others: NodeSet) -> Option<NodeSet> {
        let commits = self.commits.0.range((seq, 0, 0)..=(seq, view, u64::MAX));
        let same = commits.filter(|((.., other), _)| *other == value).map(|(_, who)| *who);
        let max = same.max_by_key(|who| who.or(others).len());
        max.or_else(|| self.commits.senders((seq, 0, 0)))
    }

    /// Explains why an effect depends on too few messages, if it does.
    fn check_effect<S: Service>(
        &self,
        nodes: &Nodes<Pbft<S>>,
        step: &Step<'_, Pbft<S>>,
        effect: &Effect<Pbft<S>>,
    ) -> Option<String> {
        let me = step.node;
        let quorums = Quorums::of(nodes.len() as u32);

        // Returns the voters if they are no quorum, even with this replica and all Byzantine ones. Below, `?` ends the
        // check if there is a quorum, or if the senders are forgotten.
        let below_quorum = |voters: NodeSet| {
            let voters = voters.or(NodeSet::of(me)).or(byzantine(nodes));
            (voters.len() < quorums.quorum).then_some(voters)
        };

        match effect {
            // A replica sends COMMIT only after a quorum has agreed. The primary agrees with its PRE-PREPARE.
            Effect::Send { message: Message::Commit(vote), .. } => {
                let primary = NodeId((vote.view % u64::from(quorums.replicas)) as u32);
                let backups = self.prepares.senders(batch(vote))?;
                let voters = below_quorum(backups.or(NodeSet::of(primary)))?;
                let vote = *vote;
                because(move |past| {
                    premises::acceptances::<S>(past, vote).each_node(format!("accepts {vote}"));
                    let others = past.received(|message: &Message<S>| match message {
                        Message::Prepare(its) => {
                            (its.view, its.seq) == (vote.view, vote.seq)
                                && its.digest != vote.digest
                        }
                        _ => false,
                    });
                    others.by(me).first("gets a PREPARE for another batch at that number");
                    past.now(format!(
                        "considers {vote} prepared, which needs {} replicas",
                        quorums.quorum
                    ));
                });
                Some(format!("considers {vote} prepared, but only {voters} can have agreed to it"))
            }

            // It executes a batch only after a quorum has sent COMMIT.
            Effect::Claim(claim) => {
                let Fact::Decides { slot, epoch, value, .. } = claim.fact else { return None };
                let assumed = byzantine(nodes).or(NodeSet::of(me));
                let committers = self.committers((slot, epoch, value), assumed)?;
                let voters = below_quorum(committers)?;
                because(move |past| {
                    premises::commits::<S>(past, slot, value);
                    past.now(format!(
                        "executes it as committed, which needs {} COMMITs",
                        quorums.quorum
                    ));
                });
                Some(format!(
                    "executed a batch as committed at {slot} in view {epoch}, but only {voters} can \
                     have sent COMMIT for it"
                ))
            }

            // It rewrites its journal when a checkpoint becomes stable.
            Effect::Rewrite { .. } => self.stable_too_early(nodes, step, quorums),

            // It enters a view only if the start follows from authentic VIEW-CHANGE messages.
            Effect::Append { record: Record::NewView(new), .. } => {
                let log_size = nodes.process(step.machine)?.config.log_size;
                let why = check_new_view(new, quorums, log_size)
                    .or_else(|| self.changes.check_authors(nodes, step, new))?;
                let view = new.view;
                because(move |past| {
                    premises::view_changes::<S>(past, view)
                        .each_node(format!("asks for view {view}"));
                    past.now(format!(
                        "enters view {view}, whose NEW-VIEW does not follow from these requests"
                    ));
                });
                Some(format!("entered view {}, {why}", new.view))
            }

            // It follows others out of a view only if `f + 1` of them have left.
            Effect::Append { record: Record::ViewChange(change), .. } => {
                let follows_others =
                    matches!(step.cause, Cause::Message { message: Message::ViewChange(_), .. });
                let view = change.content.view;
                let leavers = self.leavers(view).or(byzantine(nodes)).without(NodeSet::of(me));
                if !follows_others || leavers.len() >= quorums.weak {
                    return None;
                }
                because(move |past| {
                    let others = premises::view_changes::<S>(past, view).earlier();
                    others.each_node(format!("asks for view {view}"));
                    past.now(format!("follows, which needs {} other replicas", quorums.weak));
                });
                Some(format!(
                    "left its view for view {view} too early: only {leavers} can have left it before"
                ))
            }

            _ => None,
        }
    }

    /// Explains why a replica must not consider its checkpoint stable: fewer than a quorum have reported it.
    fn stable_too_early<S: Service>(
        &self,
        nodes: &Nodes<Pbft<S>>,
        step: &Step<'_, Pbft<S>>,
        quorums: Quorums,
    ) -> Option<String> {
        let replica = nodes.process(step.machine)?;
        let seq = replica.stable();

        // A fetched state is exempt: `f + 1` replicas have reported it, so it is or will be stable there.
        let fetched = matches!(step.cause, Cause::Message { message: Message::State(_), .. });
        let digest = replica.state_after(seq).filter(|_| seq > 0 && !fetched)?;

        let heard = self.heard.get(step.machine)?;
        let reporters = heard.senders((seq, digest))?.or(NodeSet::of(step.node));
        (reporters.len() < quorums.quorum).then(|| {
            because(move |past| {
                premises::checkpoints::<S>(past, seq, digest);
                past.now(format!(
                    "considers it stable, which needs {} equal reports",
                    quorums.quorum
                ));
            });
            format!("considers its state after {seq} stable, but only {reporters} have reported it")
        })
    }

    /// Explains why a replica's view timeout is too short, if it is. After progress, timeouts start again
    /// from the shortest.
    fn check_timeout<S: Service>(
        &mut self,
        nodes: &Nodes<Pbft<S>>,
        step: &Step<'_, Pbft<S>>,
    ) -> Option<String> {
        let replica = nodes.process(step.machine)?;

        // Forget the last timeout after progress or a restart.
        let known = self.patience.of(nodes, step.machine);
        if known.executed != replica.executed() || matches!(step.cause, Cause::Boot) {
            *known = Patience { executed: replica.executed(), ..Patience::default() };
            return None;
        }

        // Remember the timeout that this step sets, if it sets one.
        let timeout = step.effects.iter().find_map(|effect| match effect {
            Effect::SetTimer { timer: Timer::ViewChange, after } => Some(*after),
            _ => None,
        })?;
        let view = replica.view();
        let last_step = std::mem::replace(&mut known.step, step.number);
        let (last_view, last_timeout) = known.last.replace((view, timeout))?;

        // A later view must get twice the time, up to the maximum.
        let required = (last_timeout * 2).min(replica.config.longest_timeout);
        if view <= last_view || timeout >= required {
            return None;
        }
        because(move |past| {
            past.step(last_step, format!("waits {} for view {last_view}", last_timeout.short()));
            past.now(format!("waits only {} for view {view}", timeout.short()));
        });
        Some(format!(
            "set a timeout of {} for view {view}, although {} was not enough for view {last_view}",
            timeout.short(),
            last_timeout.short()
        ))
    }
}

fn batch(vote: &Vote) -> Batch {
    (vote.seq, vote.view, vote.digest.hash())
}

pub(super) fn byzantine<S: Service>(nodes: &Nodes<Pbft<S>>) -> NodeSet {
    let replicas = (0..nodes.len() as u32).filter(|replica| nodes.is_byzantine(*replica));
    replicas.map(NodeId).collect()
}

/// Explains which of its requirements a new view does not meet.
fn check_new_view(new: &NewView, quorums: Quorums, log_size: u64) -> Option<String> {
    // A quorum must have left for this view.
    let leavers = count_authors(new, &|_| true);
    if leavers < quorums.quorum {
        return Some(format!("for which only {leavers} replicas had left their views"));
    }

    // An honest replica must have the first state, and a quorum must have discarded nothing above it.
    let (start, _) = new.start;
    let have_state = count_authors(new, &|change| change.checkpoints.contains(&new.start));
    let can_continue = count_authors(new, &|change| change.stable <= start);
    if have_state < quorums.weak || can_continue < quorums.quorum {
        return Some(format!(
            "which starts from the state after {start}: {have_state} replicas have it, and \
             {can_continue} can continue from it"
        ));
    }

    // Each chosen batch must be proven, or be the empty batch at a number where a quorum has prepared nothing.
    let entries = || new.changes.iter().flat_map(|change| &change.content.prepared);
    for &(seq, digest) in &new.chosen {
        let mut candidates = entries().filter(|entry| (entry.seq, entry.digest) == (seq, digest));
        let has_proof = candidates.any(|entry| is_proven(new, entry, quorums));
        let fills_gap = || digest == Digest::null() && is_unprepared(new, seq, quorums);
        if !has_proof && !fills_gap() {
            return Some(format!(
                "which has {digest} as number {seq}, although this does not follow from its \
                 {leavers} VIEW-CHANGE messages"
            ));
        }
    }

    // The choice must not end before a batch that may be committed. Nothing is committed above the window: the honest
    // replicas of the quorum that can continue have not got there.
    let last = new.chosen.last().map_or(start, |(seq, _)| *seq);
    let omitted = last + 1..=start.saturating_add(log_size);
    let dropped = entries()
        .map(|entry| entry.seq)
        .find(|seq| omitted.contains(seq) && !is_unprepared(new, *seq, quorums))?;
    Some(format!("which omits a batch that may be committed at {dropped}"))
}

/// Number of replicas whose VIEW-CHANGE message for this view meets a condition.
fn count_authors(new: &NewView, meets: &dyn Fn(&ViewChange) -> bool) -> usize {
    let changes = new.changes.iter().map(|change| &change.content);
    let matching = changes.filter(|change| change.view == new.view && meets(change));
    matching.map(|change| change.replica).collect::<VecSet<NodeId>>().len()
}

/// Whether a quorum reports that it has prepared nothing at this sequence number.
fn is_unprepared(new: &NewView, seq: Seq, quorums: Quorums) -> bool {
    let is_empty = |change: &ViewChange| change.stable < seq && prepared_at(change, seq).is_none();
    count_authors(new, &is_empty) >= quorums.quorum
}

/// Whether a prepared batch may be chosen: a quorum has prepared nothing that contradicts it, and `f + 1` replicas
/// have pre-prepared it in its view or a later one.
fn is_proven(new: &NewView, entry: &Entry, quorums: Quorums) -> bool {
    let agrees = |change: &ViewChange| {
        let is_older_or_same = |other: &Entry| other.view < entry.view || other == entry;
        change.stable < entry.seq && prepared_at(change, entry.seq).is_none_or(is_older_or_same)
    };
    let vouches = |change: &ViewChange| {
        let same = |other: &&Entry| (other.seq, other.digest) == (entry.seq, entry.digest);
        change.pre_prepared.iter().filter(same).any(|other| other.view >= entry.view)
    };
    count_authors(new, &agrees) >= quorums.quorum && count_authors(new, &vouches) >= quorums.weak
}

/// The prepared batch at a sequence number, from the set P.
fn prepared_at(change: &ViewChange, seq: Seq) -> Option<&Entry> {
    change.prepared.iter().find(|entry| entry.seq == seq)
}

impl<S: Service> Invariant<Pbft<S>> for Certificates {
    const PROPERTIES: &'static [&'static str] = &[CERTIFICATES.name];

    fn check(&mut self, nodes: &Nodes<Pbft<S>>, step: &Step<'_, Pbft<S>>) -> Result<(), Violation> {
        self.hear_checkpoints(nodes, step);
        self.changes.hear(step);

        let mut wrong = self.check_timeout(nodes, step);
        wrong = wrong.or_else(|| self.unvouched(nodes, step));
        wrong = wrong.or_else(|| Self::unconvinced(nodes, step));

        // Record each sent message before the check, because a replica's own vote counts.
        for effect in step.effects {
            if let Effect::Send { message, .. } = effect {
                self.hear(message, step.node);
            }
            wrong = wrong.or_else(|| self.check_effect(nodes, step, effect));
        }

        wrong.map_or(Ok(()), |why| {
            let why = format!("{} {why}", step.node);
            Err(CERTIFICATES.violation(why))
        })
    }
}
