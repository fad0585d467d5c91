//! Short holds in one direction: the messages to one node wait for a moment, and then arrive in order. Clients still
//! reach the node, so their reads meet its old state.

use super::{ClusterInfo, MOST, NAMED, allowed, numbered};
use crate::format::{Nemesis, Scenario};
use checkers::model::decisions::DecisionLoad;
use checkers::model::kv::KvLoad;
use common::Options;
use common::catalogue::options_as;
use sim_core::fault::{Fault, FaultKind, Lasts, Links, PlannedFault, Sides, Target};
use sim_core::random::{Rng, Stream, key};
use sim_core::{NodeId, Span, Time};

/// Adds them to half of the seeds whose clients mostly read. For a program, it is the other way round: an eighth of
/// the seeds has holds, and the clients follow.
pub(crate) fn add(
    faults: &mut Vec<PlannedFault>,
    (scenario, nemesis): (&Scenario, &Nemesis),
    cluster: &ClusterInfo<'_>,
    (seed, first): (u64, u32),
) {
    let rng = &mut Rng::named(key(seed, Stream::Nemesis), u64::MAX - 41);
    let is_drawn = match cluster.words.adapter().has_unknown_messages {
        true => rng.below(8) == 0,
        false => {
            let mut loads = scenario.subjects.iter().filter_map(|subject| subject.load.as_ref());
            loads.any(reads_mostly) && rng.below(2) == 0
        }
    };
    if !is_drawn
        || !(2..=NAMED).contains(&cluster.nodes)
        || !allowed(nemesis, cluster).contains(&FaultKind::Delay)
    {
        return;
    }
    let mut next = faults.iter().map(|one| one.id.fault + 1).fold(first, u32::max);
    let longest = Span::millis([30, 100, 300][rng.index(3)]);
    let mut at = Time::ZERO;
    loop {
        at = at + rng.within(Span::millis(20), Span::millis(400));
        if at.0 >= cluster.duration.0 || faults.len() >= MOST {
            return;
        }
        let mut others = Vec::from_iter((0..cluster.nodes).map(|node| Target::Node(NodeId(node))));
        let node = others.remove(rng.index(others.len()));
        let links = Links::Between(Sides { groups: vec![others, vec![node]], one_way: true });
        let lasts = rng.within(Span::millis(5), longest);
        faults.push(numbered((at, Fault::Hold { links }, Lasts::For(lasts)), &mut next));
        at = at + lasts;
    }
}

/// At least three of four operations.
fn reads_mostly(load: &Options) -> bool {
    if let Some(load) = options_as::<KvLoad>(load) {
        return load.gets / 3 >= load.puts.saturating_add(load.appends).saturating_add(load.cas);
    }
    options_as::<DecisionLoad>(load).is_some_and(|load| load.reads / 3 >= load.proposals)
}
