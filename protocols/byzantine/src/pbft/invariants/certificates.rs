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
use super::{Ghost, PerMachine};
use crate::pbft::promises::CERTIFICATES;
use sim_core::{
    Cause, Effect, Fact, Invariant, NodeId, NodeSet, Nodes, Service, Span, Step, VecSet, Violation,
};

/// The required messages:
///
/// - A batch is prepared with a PRE-PREPARE and the PREPARE messages of a quorum, and committed with the
///   COMMIT messages of a quorum (the paper, section 4.2).
/// - A stable checkpoint needs CHECKPOINT messages with the same digest from a quorum (4.3).
/// - A new view needs the VIEW-CHANGE messages of a quorum, and must follow from them (TOCS, Fig. 3). Their authors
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
}

impl<K: Ord + Copy> Ghost<K, NodeSet> {
    pub(super) fn note(&mut self, key: K, who: NodeId) {
        self.first(key, NodeSet::default());
        if let Some(said) = self.0.get_mut(&key) {
            said.insert(who);
        }
    }
    /// The replicas that have sent this message; `None` if the check may have forgotten it.
    pub(super) fn said(&self, key: K) -> Option<NodeSet> {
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
        let said = self.heard.of(nodes, step.machine).said((seq, digest))?;
        let began = replica.began.as_ref().is_some_and(|new| new.start == (seq, digest));
        let is_enough = said.len() >= Quorums::of(nodes.len() as u32).weak || began;
        (!is_enough)
            .then(|| format!("fetched the state after {seq}, which only {said} had reported to it"))
    }

    /// Explains why a replica should have accepted a proposal. It could not check a client's code itself, but
    /// `f + 1` others accepted the proposal, including the primary (TOCS, section 4.3).
    fn unconvinced<S: Service>(nodes: &Nodes<Pbft<S>>, step: &Step<'_, Pbft<S>>) -> Option<String> {
        let Cause::Message { message: Message::Prepare(vote), .. } = step.cause else {
            return None;
        };
        let agree = nodes.process(step.machine)?.unproven_and_agreed(vote.seq)?;
        let weak = Quorums::of(nodes.len() as u32).weak;
        (agree + 1 >= weak).then(|| {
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
        let said = self.commits.0.range((seq, 0, 0)..=(seq, view, u64::MAX));
        let same = said.filter(|((.., other), _)| *other == value).map(|(_, who)| *who);
        let most = same.max_by_key(|who| who.or(others).len());
        most.or_else(|| self.commits.said((seq, 0, 0)))
    }

    /// Explains why an effect depends on too few messages, if it does.
    fn wrong<S: Service>(
        &self,
        nodes: &Nodes<Pbft<S>>,
        step: &Step<'_, Pbft<S>>,
        effect: &Effect<Pbft<S>>,
    ) -> Option<String> {
        let me = step.node;
        let quorums = Quorums::of(nodes.len() as u32);
        let few = |said: Option<NodeSet>, needed: usize| {
            let said = said?.or(NodeSet::of(me)).or(byzantine(nodes));
            (said.len() < needed).then_some(said)
        };
        match effect {
            Effect::Send { message: Message::Commit(vote), .. } => {
                let primary = NodeId((vote.view % u64::from(quorums.replicas)) as u32);
                let said =
                    self.prepares.said(batch(vote)).map(|said| said.or(NodeSet::of(primary)));
                let said = few(said, quorums.quorum)?;
                Some(format!("considers {vote:?} prepared, but only {said} can have agreed to it"))
            }
            Effect::Claim(claim) => {
                let Fact::Decides { slot, epoch, value, .. } = claim.fact else { return None };
                let said =
                    self.committers((slot, epoch, value), byzantine(nodes).or(NodeSet::of(me)));
                let said = few(said, quorums.quorum)?;
                Some(format!(
                    "executed a batch as committed at {slot} in view {epoch}, but only {said} can \
                     have sent COMMIT for it"
                ))
            }
            // A fetched state is exempt: `f + 1` replicas have reported it, so it is or will be stable there.
            Effect::Rewrite { .. } => {
                let replica = nodes.process(step.machine)?;
                let seq = replica.stable();
                let fetched =
                    matches!(step.cause, Cause::Message { message: Message::State(_), .. });
                let digest = replica.state_after(seq).filter(|_| seq > 0 && !fetched)?;
                let heard = self.heard.get(step.machine)?;
                let said = heard.said((seq, digest))?.or(NodeSet::of(me));
                (said.len() < quorums.quorum).then(|| {
                    format!(
                        "considers its state after {seq} stable, but only {said} have reported it"
                    )
                })
            }
            Effect::Append { record: Record::NewView(new), .. } => {
                let unproven = || self.changes.unproven(nodes, step, new);
                let log_size = nodes.process(step.machine)?.config.log_size;
                let why = unfounded(new, quorums, log_size).or_else(unproven)?;
                Some(format!("entered view {}, {why}", new.view))
            }
            Effect::Append { record: Record::ViewChange(change), .. } => {
                let joins =
                    matches!(step.cause, Cause::Message { message: Message::ViewChange(_), .. });
                let view = change.content.view;
                let said = self.leavers(view).or(byzantine(nodes)).without(NodeSet::of(me));
                (joins && said.len() < quorums.weak).then(|| {
                    format!(
                        "left its view for view {view} too early: only {said} can have left it \
                         before"
                    )
                })
            }
            _ => None,
        }
    }

    /// Explains why a replica's view timeout is too short, if it is. After progress, timeouts start again
    /// from the shortest.
    fn impatience<S: Service>(
        &mut self,
        nodes: &Nodes<Pbft<S>>,
        step: &Step<'_, Pbft<S>>,
    ) -> Option<String> {
        let replica = nodes.process(step.machine)?;
        let known = self.patience.of(nodes, step.machine);
        if known.executed != replica.executed() || matches!(step.cause, Cause::Boot) {
            *known = Patience { executed: replica.executed(), last: None };
            return None;
        }
        let set = step.effects.iter().find_map(|effect| match effect {
            Effect::SetTimer { timer: Timer::ViewChange, after } => Some(*after),
            _ => None,
        });
        let span = set?;
        let view = replica.view();
        let (before, gave) = known.last.replace((view, span))?;
        let twice = (gave * 2).min(replica.config.longest_timeout);
        (view > before && span < twice).then(|| {
            let span = span.short();
            let gave = gave.short();
            format!(
                "set a timeout of {span} for view {view}, although {gave} was not enough for view \
                 {before}"
            )
        })
    }
}

fn batch(vote: &Vote) -> Batch {
    (vote.seq, vote.view, vote.digest.hash())
}

pub(super) fn byzantine<S: Service>(nodes: &Nodes<Pbft<S>>) -> NodeSet {
    let replicas = (0..nodes.len() as u32).filter(|replica| nodes.is_liar(*replica));
    replicas.map(NodeId).collect()
}

/// Explains which of its requirements a new view does not meet.
fn unfounded(new: &NewView, quorums: Quorums, log_size: u64) -> Option<String> {
    let said: Vec<&ViewChange> = new.changes.iter().map(|change| &change.content).collect();
    let count = |says: &dyn Fn(&ViewChange) -> bool| {
        let authors = said.iter().filter(|change| change.view == new.view && says(change));
        authors.map(|change| change.replica).collect::<VecSet<NodeId>>().len()
    };
    let left = count(&|_| true);
    if left < quorums.quorum {
        return Some(format!("for which only {left} replicas had left their views"));
    }
    let start = new.start.0;
    let have = count(&|change| change.checkpoints.contains(&new.start));
    let able = count(&|change| change.stable <= start);
    if have < quorums.weak || able < quorums.quorum {
        return Some(format!(
            "which starts from the state after {start}: {have} replicas have it, and {able} can \
             continue from it"
        ));
    }
    let forgotten = |seq: Seq| {
        let empty = |change: &ViewChange| change.stable < seq && prepared_at(change, seq).is_none();
        count(&empty) >= quorums.quorum
    };
    let proven = |entry: &Entry| {
        let agrees = |change: &ViewChange| {
            let other = prepared_at(change, entry.seq);
            let before = |other: &Entry| other.view < entry.view || other == entry;
            change.stable < entry.seq && other.is_none_or(before)
        };
        let vouches = |change: &ViewChange| {
            let same = |other: &&Entry| (other.seq, other.digest) == (entry.seq, entry.digest);
            change.pre_prepared.iter().filter(same).any(|other| other.view >= entry.view)
        };
        count(&agrees) >= quorums.quorum && count(&vouches) >= quorums.weak
    };
    let entries = || said.iter().flat_map(|change| &change.prepared);
    let wrong = new.chosen.iter().find(|(seq, digest)| {
        let mut candidates = entries().filter(|entry| (entry.seq, entry.digest) == (*seq, *digest));
        let is_null = *digest == Digest::null();
        !(candidates.any(proven) || is_null && forgotten(*seq))
    });
    if let Some((seq, digest)) = wrong {
        return Some(format!(
            "which has {digest:?} at {seq}, although this does not follow from its {left} \
             VIEW-CHANGE messages"
        ));
    }
    let last = new.chosen.last().map_or(start, |(seq, _)| *seq);
    // Nothing is committed above the window: the honest replicas of the quorum that can continue have not got there.
    let omitted = last + 1..=start.saturating_add(log_size);
    let dropped =
        entries().map(|entry| entry.seq).find(|seq| omitted.contains(seq) && !forgotten(*seq));
    dropped.map(|seq| format!("which omits a batch that may be committed at {seq}"))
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
        let mut wrong = self.impatience(nodes, step);
        wrong = wrong.or_else(|| self.unvouched(nodes, step));
        wrong = wrong.or_else(|| Self::unconvinced(nodes, step));
        for effect in step.effects {
            if let Effect::Send { message, .. } = effect {
                self.hear(message, step.node);
            }
            wrong = wrong.or_else(|| self.wrong(nodes, step, effect));
        }
        wrong.map_or(Ok(()), |why| {
            let why = format!("{} {why}", step.node);
            Err(CERTIFICATES.violation(why))
        })
    }
}
