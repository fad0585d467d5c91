//! Short holds in one direction: the messages to one node wait for a moment, and then arrive in order. Clients still
//! reach the node, so their reads meet its old state.

use super::draft::{Draft, Setup};
use super::{MAX, NAMED};
use checkers::model::decisions::DecisionLoad;
use checkers::model::kv::KvLoad;
use harness::Options;
use sim_core::fault::{Fault, FaultKind, Lasts, Links, Sides, Target};
use sim_core::random::Rng;
use sim_core::{NodeId, Span, Time};

impl Setup<'_> {
    pub(super) fn can_hold(&self) -> bool {
        self.scenario.is_some()
            && (2..=NAMED).contains(&self.cluster.nodes)
            && self.allows(&[FaultKind::Delay])
    }

    pub(super) fn reads_mostly(&self) -> bool {
        let subjects = self.scenario.iter().flat_map(|scenario| &scenario.subjects);
        subjects.filter_map(|subject| subject.load.as_ref()).any(|load| reads_mostly(&load.options))
    }
}

impl Draft<'_> {
    pub(super) fn short_holds(&mut self, rng: &mut Rng) {
        self.trim();
        let cluster = self.cluster;
        let longest = Span::millis([30, 100, 300][rng.index(3)]);
        let mut at = Time::ZERO;
        loop {
            at = at + rng.within(Span::millis(20), Span::millis(400));
            if at.0 >= cluster.duration.0 || self.faults.len() >= MAX {
                return;
            }
            let mut others =
                Vec::from_iter((0..cluster.nodes).map(|node| Target::Node(NodeId(node))));
            let node = others.remove(rng.index(others.len()));
            let links = Links::Between(Sides { groups: vec![others, vec![node]], one_way: true });
            let lasts = rng.within(Span::millis(5), longest);
            self.add(at, None, Fault::Hold { links }, Lasts::For(lasts));
            at = at + lasts;
        }
    }
}

/// At least three of four operations.
fn reads_mostly(load: &Options) -> bool {
    if let Some(load) = load.downcast::<KvLoad>() {
        return load.gets / 3 >= load.puts.saturating_add(load.appends).saturating_add(load.cas);
    }
    load.downcast::<DecisionLoad>().is_some_and(|load| load.reads / 3 >= load.proposals)
}
