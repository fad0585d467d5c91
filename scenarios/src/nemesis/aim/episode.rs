//! An *episode*: the fault that causes a moment, and the faults that then wait for it.

use super::moments::{ABSENCES, CRASHES, Occurs};
use super::pairs::{Action, Pair};
use crate::nemesis::draft::{Draft, fault_of, moment};
use crate::nemesis::percent;
use sim_core::fault::FaultKind::{self, Crash, Cut, Freeze, Kill, OneWayCut};
use sim_core::fault::{Fault, FaultId, Lasts, Links, Moment, Sides, Target};
use sim_core::{Rng, Span, SpanRange, Time};

/// Adds the faults of episodes to a draft.
pub(super) struct Episodes<'a, 'b> {
    pub draft: &'a mut Draft<'b>,
    pub rng: &'a mut Rng,
    /// How long the system takes to miss a node. All other times follow from it, so they fit any timeouts.
    pub reaction: Span,
    /// The longest time from a moment to its fault. None: each fault draws it.
    pub window: Option<Span>,
    /// The kinds from which each crash is drawn.
    pub crashes: &'static [FaultKind],
}

impl Episodes<'_, '_> {
    /// Adds an episode for one pair, or for a chain of them. Returns how long it takes, roughly.
    pub(super) fn add(&mut self, at: Time, chain: &[Pair<'_>]) -> Span {
        let mut length = Span::ZERO;
        let mut begin = at;
        for &pair in chain {
            let wait = self.cause(begin, pair);
            let lasts = self.act(begin, wait, pair);
            length = length.max(begin.since(at) + wait + lasts);

            // The next pair of a chain waits while this one still has its effect.
            begin = begin + self.rng.within(Span::ZERO, wait + lasts);
        }
        length
    }

    /// Adds the fault after which the moment of a pair occurs, if it needs one. Returns the usual wait for the moment.
    fn cause(&mut self, at: Time, pair: Pair<'_>) -> Span {
        let (kinds, node, lasts) = match pair.moment.occurs {
            Occurs::Steadily { .. } if pair.action == Action::HeadStart => {
                let node =
                    if self.rng.below(2) == 0 { self.draft.leader() } else { Target::Random };
                (&ABSENCES[..], node, self.reactions(150, 250))
            }
            Occurs::Steadily { every } => return every,
            Occurs::AtStart | Occurs::BeforeFaults => return self.reaction,
            Occurs::InAbsence => (&ABSENCES[..], self.draft.leader(), self.reactions(110, 200)),
            Occurs::OnReturn => (&ABSENCES[..], self.draft.leader(), self.long()),
            Occurs::OnRestart => {
                let lasts = if self.rng.below(2) == 0 { self.brief() } else { self.long() };
                (&CRASHES[..], Target::Random, lasts)
            }
        };

        let Some(kind) = self.draft.first_to_aim(kinds) else { return self.reaction };
        self.draft.add(at, None, fault_of(kind, vec![node]), Lasts::For(lasts));
        if pair.action == Action::HeadStart {
            let absence = self.draft.faults.last_mut().expect("it was just added");
            absence.name = Some(format!("behind-{}", absence.id.fault));
        }
        if matches!(pair.moment.occurs, Occurs::OnReturn | Occurs::OnRestart) {
            lasts
        } else {
            self.reaction
        }
    }

    /// Adds the faults of a pair. Its moment comes about `wait` after `at`. Returns how long they last.
    fn act(&mut self, mut at: Time, wait: Span, pair: Pair<'_>) -> Span {
        let on = self.moment(pair);
        let first = FaultId { fault: self.draft.next, nth: 1 };
        let doer = || vec![Target::Doer];

        let lasts = match pair.action {
            action if action.is_brief() => self.brief(),
            Action::HeadStart => self.reactions(200, 350),
            // The others must have time to go on without the doer.
            Action::LateResponses => self.reactions(200, 350),
            _ => self.long(),
        };
        let mut faults = Vec::new();
        match pair.action {
            Action::Restart | Action::Outage => faults.push((on, self.crash(doer()), lasts)),
            Action::PowerFailure => faults.push((on, self.crash(vec![Target::All]), lasts)),
            Action::Isolation => {
                faults.push((on, self.any_of(&[Cut, Cut, OneWayCut], doer()), lasts))
            }
            Action::Pause => {
                faults.push((on, self.any_of(&[FaultKind::Pause, Freeze], doer()), lasts))
            }
            Action::LostLeader => {
                let leader = vec![self.draft.leader()];
                faults.push((on, self.any_of(&[Cut, Crash, Kill], leader), lasts));
            }

            Action::TornBroadcast => {
                let missed =
                    [Target::Random, Target::Random, Target::Rest][self.rng.index(3)].clone();
                let sides = Sides { groups: vec![doer(), vec![missed]], one_way: true };
                let after = self.reactions(1, 30);
                let before = Moment { before: true, after: Span::ZERO, ..on.clone() };
                faults.push((before, Fault::Cut { sides }, after + after));
                faults.push((
                    Moment { after, ..on },
                    self.any_of(&[Cut, Crash, Kill], doer()),
                    lasts,
                ));
            }

            // Its next attempts are held too, because their responses would replace the late ones.
            Action::LateResponses => {
                let hold =
                    |groups| Fault::Hold { links: Links::Between(Sides { groups, one_way: true }) };
                let at_once = Moment { after: Span::ZERO, ..on.clone() };
                faults.push((at_once, hold(vec![vec![Target::Rest], doer()]), lasts));
                let later = Moment { after: self.reactions(5, 20), ..on };
                faults.push((later, hold(vec![doer(), vec![Target::Rest]]), lasts));
            }

            Action::HeadStart => {
                let name = self.draft.faults.last().and_then(|absence| absence.name.clone());
                let Some(name) = name else { return Span::ZERO };
                if pair.moment.occurs != Occurs::InAbsence {
                    at = at + wait;
                }

                // The others need a moment to get ahead.
                let after = self.reactions(2, 30);
                let returns = Moment { after: after + self.brief(), ..on.clone() };
                faults.push((Moment { after, ..on }, self.crash(vec![Target::All]), lasts));
                faults.push((
                    returns,
                    fault_of(FaultKind::Restart, vec![Target::Named(name)]),
                    lasts,
                ));
            }
        }

        for (on, fault, lasts) in faults {
            self.draft.add(at, Some(on), fault, Lasts::For(lasts));
        }
        self.draft.aims.add(first, pair);
        lasts
    }

    /// Draws which occurrence of a moment a fault waits for, and how long after it the fault starts.
    fn moment(&mut self, pair: Pair<'_>) -> Moment {
        let is_first = pair.moment.occurs != Occurs::AtStart && self.rng.below(2) == 0;
        let most = if pair.moment.occurs == Occurs::AtStart { 100 } else { 6 };
        let nth =
            if is_first { 1 } else { 1 + self.rng.below(pair.moment.times.clamp(1, most).into()) };

        // Nothing says how long the window is in which the fault matters, so each order of magnitude gets its share.
        let after = match self.window {
            Some(window) => self.rng.within(Span(window.0 / 4), window),
            None => {
                let longest = Span(self.reaction.0 >> (3 + self.rng.below(8)));
                if self.rng.below(2) == 0 {
                    Span::ZERO
                } else {
                    self.rng.within(Span::ZERO, longest)
                }
            }
        };
        Moment { nth: nth as u32, after, ..moment(&pair.moment.event) }
    }

    /// Prepares a run of a model with many brief faults.
    pub(super) fn prepare_brief(&mut self, action: Action) {
        // A torn crash keeps some of the writes whose loss would show a missing fsync.
        if self.rng.below(4) > 0 && self.draft.allows(&[Crash]) {
            self.crashes = &[Crash];
        }

        // A crash in the middle of each request would leave no acknowledged write to lose. So some runs always wait.
        let is_restart = action == Action::Restart;
        if self.rng.below(if is_restart { 4 } else { 2 }) == 0 {
            self.window = Some(Span(self.reaction.0 >> (2 + self.rng.below(4))));
        }

        // An fsync that follows its message is over before the message arrives, unless the disk is slow.
        if !is_restart && self.rng.below(3) == 0 && self.draft.allows(&[FaultKind::SlowDisk]) {
            let slow = Fault::SlowDisk { nodes: vec![Target::All], factor: 10 };
            self.draft.add(Time::ZERO, None, slow, Lasts::UntilHealed);
            self.window = Some(Span(self.reaction.0 >> (4 + self.rng.below(3))));
        }

        // Late messages let operations overlap, and reach a node that has forgotten what came after them.
        if is_restart && self.rng.below(3) > 0 && self.draft.allows(&[FaultKind::Reorder]) {
            let by =
                SpanRange { from: Span::millis(1), to: self.reactions(1, 8).max(Span::millis(2)) };
            let late =
                Fault::Reorder { of: Links::All.into(), rate: percent(20..=50, self.rng), by };
            self.draft.add(Time::ZERO, None, late, Lasts::UntilHealed);
        }
    }

    fn crash(&mut self, nodes: Vec<Target>) -> Fault {
        self.any_of(self.crashes, nodes)
    }

    /// A fault of one of these kinds. If the scenario allows none of them, any that takes the nodes away.
    fn any_of(&mut self, kinds: &[FaultKind], nodes: Vec<Target>) -> Fault {
        let mut allowed = kinds.to_vec();
        allowed.retain(|kind| self.draft.first_to_aim(&[*kind]).is_some());
        let drawn = allowed.get(self.rng.index(allowed.len())).copied();
        let kind = drawn.or_else(|| self.draft.first_to_aim(&ABSENCES));
        fault_of(kind.expect("each allowed action has a kind"), nodes)
    }

    /// A time between two percentages of the reaction time. A `for` that the user has set is its limit.
    pub(super) fn reactions(&mut self, from: u64, to: u64) -> Span {
        let part = |percent| Span(self.reaction.0 / 100) * percent;
        let drawn = self.rng.within(part(from), part(to)).max(Span(1));
        if self.draft.has_default_times() { drawn } else { drawn.min(self.draft.nemesis.lasts.to) }
    }

    /// So short that the messages to the last life of a node meet its next one.
    fn brief(&mut self) -> Span {
        let longest = Span::millis([3, 30][self.rng.index(2)]);
        self.rng.within(Span::millis(1), longest)
    }

    /// Longer than the reaction time. A model has the seeds to try the usual lengths too, which may outlast a lease.
    fn long(&mut self) -> Span {
        if !self.draft.has_servers() && self.rng.below(3) == 0 {
            self.draft.nemesis.lasts.draw(self.rng)
        } else {
            self.reactions(120, 400)
        }
    }
}
