//! The faults that can matter at each moment, and the order in which a search tries these pairs.

use super::moments::{ABSENCES, CRASHES, KnownMoment, Moments, Occurs};
use crate::nemesis::draft::Setup;
use sim_core::CompactSort;
use sim_core::drive::replay::text_hash;
use sim_core::fault::{FaultId, FaultKind, Role, Target};
use sim_core::moments::{MomentKind, Pairs};
use sim_core::outcome::NoEffect;
use sim_core::random::Rng;

/// What happens at a moment. The *doer* is the node at which the moment occurs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    /// The doer crashes, and is back before any other node misses it.
    Restart,
    /// All nodes do so, which leaves no copy of an unsynced write.
    PowerFailure,
    /// The doer is cut off for longer than the timeouts of the others.
    Isolation,
    /// The doer gets the responses to this step only after it has tried again.
    LateResponses,
    /// All nodes crash while one is absent. That one has the worst state, and starts first.
    HeadStart,
    /// The messages of this step miss some nodes, and then the doer disappears.
    TornBroadcast,
    /// The doer crashes, and stays down.
    Outage,
    /// The leader fails, whichever node the doer is.
    LostLeader,
    Pause,
}

impl Action {
    /// In the order in which the seeds take them.
    const ALL: [Action; 9] = {
        use Action::*;
        [
            Restart,
            PowerFailure,
            Isolation,
            LateResponses,
            HeadStart,
            TornBroadcast,
            Outage,
            LostLeader,
            Pause,
        ]
    };

    /// Whether it is over before any timeout.
    pub(super) fn is_brief(self) -> bool {
        matches!(self, Action::Restart | Action::PowerFailure)
    }

    /// The actions that can matter at a kind of moment.
    fn at(kind: MomentKind) -> &'static [Action] {
        use Action::*;
        match kind {
            MomentKind::SendsUnsynced | MomentKind::Stores => &[Restart, PowerFailure],
            MomentKind::Point | MomentKind::Fact => &[
                Restart,
                PowerFailure,
                Outage,
                Isolation,
                Pause,
                TornBroadcast,
                LostLeader,
                HeadStart,
            ],
            MomentKind::Sends => &[Restart, PowerFailure, Outage, TornBroadcast, LateResponses],
            MomentKind::Receives => &[Restart, Isolation],
            MomentKind::Boots => &[Restart, Isolation, LostLeader],
        }
    }

    /// Whether the scenario allows its faults.
    fn is_allowed(self, setup: &Setup<'_>) -> bool {
        let allows = |kinds: &[FaultKind]| setup.first_to_aim(kinds).is_some();
        let cluster = &setup.cluster;
        let has_peers = cluster.nodes > 1;
        let can_crash_all = has_peers && setup.nemesis.at_once > 1 && allows(&CRASHES);

        match self {
            Action::Restart | Action::Outage => allows(&CRASHES),
            Action::PowerFailure => can_crash_all,
            Action::Isolation => allows(&[FaultKind::Cut, FaultKind::OneWayCut]),
            Action::Pause => allows(&[FaultKind::Pause, FaultKind::Freeze]),
            Action::TornBroadcast => allows(&[FaultKind::OneWayCut]) && allows(&ABSENCES),
            Action::LateResponses => has_peers && allows(&[FaultKind::Delay]),
            Action::LostLeader => {
                let leader = Target::The(Role::Leader);
                allows(&ABSENCES) && cluster.roles().iter().any(|(_, role)| *role == leader)
            }
            Action::HeadStart => {
                let tolerated = || cluster.words.contract(cluster.options).tolerated_faults();
                can_crash_all
                    && setup.spared.is_empty()
                    && tolerated().contains(&FaultKind::Restart)
            }
        }
    }
}

/// A moment, and what happens at it.
#[derive(Clone, Copy)]
pub(super) struct Pair<'a> {
    /// The place of the moment among all.
    pub index: usize,
    pub moment: &'a KnownMoment,
    pub action: Action,
}

impl Pair<'_> {
    /// A message that leaves before its write is suspect by itself, and a point is what the author worries about.
    fn is_suspect(&self) -> bool {
        matches!(self.moment.kind, MomentKind::SendsUnsynced | MomentKind::Point)
    }

    /// Pairs with a lower rank come first. Faults at random times seldom meet a moment that needs another fault.
    fn rank(&self) -> u8 {
        match (self.moment.kind, self.moment.occurs) {
            _ if self.is_suspect() => 0,
            (MomentKind::Receives | MomentKind::Stores, _) | (_, Occurs::OnRestart) => 3,
            (_, Occurs::InAbsence | Occurs::OnReturn) => 1,
            _ => 2,
        }
    }
}

impl Moments {
    /// All pairs that a scenario allows, in the order in which a search tries them.
    pub(super) fn pairs(&self, setup: &Setup<'_>) -> Vec<Pair<'_>> {
        let mut allowed = Action::ALL.to_vec();
        allowed.retain(|action| action.is_allowed(setup));

        let named = &setup.nemesis.moments;
        let mut pairs = Vec::new();
        for (index, moment) in self.all.iter().enumerate() {
            if !named.is_empty() && !named.contains(&moment.event) {
                continue;
            }
            for &action in Action::at(moment.kind).iter().filter(|it| allowed.contains(it)) {
                // A head start is for a node that has missed something.
                let has_absence =
                    matches!(moment.occurs, Occurs::Steadily { .. } | Occurs::InAbsence);
                if action != Action::HeadStart || has_absence {
                    pairs.push(Pair { index, moment, action });
                }
            }
        }

        // A reaction begins with its requests, whose faults also disturb all that follows. Shuffle the other moments by
        // hashes, so that most pairs keep their order if a fix adds a moment.
        let shuffled =
            |pair: &Pair<'_>| Rng::named(text_hash(&pair.moment.event), pair.action as u64).bits();
        let mut keyed = Vec::from_iter(
            pairs.into_iter().map(|pair| ((pair.rank(), pair.moment.after, shuffled(&pair)), pair)),
        );
        keyed.compact_sort_by_key(|(key, _)| *key);
        keyed.into_iter().map(|(_, pair)| pair).collect()
    }
}

/// The pairs of one run. They have the same action, because a restart would hide what a partition does.
pub(super) struct Turn<'a> {
    pub own: Vec<Pair<'a>>,
    /// Whether no earlier seed has had them.
    pub is_new: bool,
}

impl<'a> Turn<'a> {
    /// The pairs of the seed that aims after `turn` others.
    pub(super) fn of(pairs: &[Pair<'a>], mut turn: usize, has_servers: bool) -> Turn<'a> {
        let mut actions = Action::ALL.to_vec();
        actions.retain(|action| pairs.iter().any(|pair| pair.action == *action));

        // Some actions get every second turn. For a model these are the brief ones, because most mistakes of a disk
        // need many restarts. Real servers have few seeds, so they favour what none of their other schedules does.
        let is_favoured = |action: Action| match has_servers {
            true => matches!(action, Action::LateResponses | Action::HeadStart),
            false => action.is_brief(),
        };
        let favoured = actions.iter().filter(|action| is_favoured(**action)).count();
        if 0 < favoured && favoured < actions.len() {
            let is_their_turn = turn.is_multiple_of(2) != has_servers;
            actions.retain(|action| is_favoured(*action) == is_their_turn);
            turn /= 2;
        }
        let action = actions[turn % actions.len()];
        let mut round = turn / actions.len();
        let mut own = Vec::from_iter(pairs.iter().copied().filter(|pair| pair.action == action));

        // A run of real servers has room for only a few of these, so the first pair gets two of three rounds.
        if has_servers && is_favoured(action) {
            let index = if round % 3 < 2 { 0 } else { 1 + round / 3 };
            return Turn { own: vec![own[index % own.len()]], is_new: index < own.len() };
        }

        // Suspect moments have every second round to themselves.
        if own[0].is_suspect() {
            if round.is_multiple_of(2) {
                own.retain(Pair::is_suspect);
            }
            round /= 2;
        }

        // Take so few pairs that each occurs several times, because the timing decides.
        let count = own.len().min(if action.is_brief() { 6 } else { 2 });
        let first = round * count;
        let is_new = first < own.len();
        Turn { own: (first..first + count).map(|index| own[index % own.len()]).collect(), is_new }
    }
}

/// The pairs that a seed could try, and the faults with which it tries some of them.
#[derive(Clone, Debug, Default)]
pub struct Aims {
    /// For each moment, with one bit for each action.
    possible: Vec<u16>,
    /// Whether the system has moments apart from its restarts.
    has_work: bool,
    faults: Vec<Aim>,
}

#[derive(Clone, Copy, Debug)]
struct Aim {
    fault: FaultId,
    moment: usize,
    action: Action,
    is_at_work: bool,
}

impl Aims {
    pub(super) fn among(pairs: &[Pair<'_>]) -> Aims {
        let mut aims = Aims::default();
        for pair in pairs {
            aims.possible.resize(aims.possible.len().max(pair.index + 1), 0);
            aims.possible[pair.index] |= 1 << pair.action as u16;
            aims.has_work |= pair.moment.occurs != Occurs::OnRestart;
        }
        aims
    }

    pub(super) fn add(&mut self, fault: FaultId, pair: Pair<'_>) {
        let is_at_work = pair.moment.occurs != Occurs::OnRestart;
        self.faults.push(Aim { fault, moment: pair.index, action: pair.action, is_at_work });
    }

    /// Forgets the faults that are no longer in the plan.
    pub fn retain(&mut self, is_planned: &dyn Fn(FaultId) -> bool) {
        self.faults.retain(|aim| is_planned(aim.fault));
    }

    /// The pairs of a run in which all planned faults have occurred, apart from these.
    pub fn tried(&self, no_effect: &[NoEffect]) -> Pairs {
        let mut pairs = Pairs {
            possible: self.possible.clone(),
            tried: vec![0; self.possible.len()],
            runs_with_work: self.has_work.into(),
            ..Pairs::default()
        };
        for aim in &self.faults {
            if no_effect.iter().all(|missed| missed.id != aim.fault) {
                pairs.tried[aim.moment] |= 1 << aim.action as u16;
                pairs.has_met_work |= aim.is_at_work;
            }
        }
        pairs
    }
}
