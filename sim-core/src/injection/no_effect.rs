//! Faults that have no effect, and why. A run that was disturbed less than its author thinks must say so.

use super::Hit;
use crate::environment::Environment;
use crate::fault::{ArgumentValue, Fault, Links, Sides, Target};
use crate::outcome::{NoEffect, Waited};
use crate::process::NodeId;
use crate::time::{Chance, Span};

pub(super) const NO_EVENT: &str = "its event did not happen";
pub(super) const TOO_LATE: &str = "all faults had healed before it could start";

impl Environment {
    /// The faults that had no effect, with their kinds and the reasons. This includes faults that are still active
    /// but have not affected any message so far.
    pub fn without_effect(&self) -> Vec<NoEffect> {
        let faults = &self.faults;
        let over = faults.no_effect.iter().zip(&faults.reasons);
        let over = over.map(|(id, (kind, why))| (*id, *kind, *why));
        let no_effect = faults.active.iter().filter_map(|active| {
            let planned = faults.get(active.index);
            Some((planned.id, planned.fault.kind(), self.why_no_effect(active.number)?))
        });
        let all = over.chain(no_effect);
        all.map(|(id, kind, why)| NoEffect { id, kind, why: why.to_owned() }).collect()
    }

    /// The faults that have started only after they had waited for their events or their targets.
    pub fn waited(&self) -> &[Waited] {
        &self.faults.waited
    }

    /// Whether a fault is over, and has had no effect.
    pub fn has_missed(&self, id: crate::fault::FaultId) -> bool {
        self.faults.no_effect.contains(&id)
    }

    /// Why an active fault that concerns single messages or choices has not affected any. None if it has.
    pub(super) fn why_no_effect(&self, number: u64) -> Option<&'static str> {
        if self.marks.has_no_effect(number) {
            return Some("no node took this choice");
        }
        let has_none =
            self.network.has_no_effect(number) || self.byzantine_nodes.has_no_effect(number);
        has_none.then_some("it affected no message")
    }
}

/// Returns why the arguments of a fault let it change nothing in any run.
pub fn never_acts(fault: &Fault) -> Option<&'static str> {
    changes_nothing(fault, None)
}

/// Returns why a fault changes nothing, or none if it can have an effect. `hit` has its targets, once they are known.
pub(super) fn changes_nothing(fault: &Fault, hit: Option<&Hit>) -> Option<&'static str> {
    const SAME_CLOCK: &str = "it does not change the clock";

    // The ranks of the reasons.
    const SIDES: i32 = 0;
    const RATE: i32 = 1;
    const SIZE: i32 = 2;

    // Find each argument that makes the fault harmless. `arguments` needs a mutable fault, so use a copy.
    let mut fault = fault.clone();
    let reasons = fault.arguments().into_iter().filter_map(|argument| match argument.value {
        ArgumentValue::Sides(sides) | ArgumentValue::Links(Links::Between(sides)) => {
            (!separates(sides, hit?)).then_some((SIDES, "its sides have no link between them"))
        }
        ArgumentValue::Rate(rate, _) | ArgumentValue::Share(rate, _) => {
            (*rate == Chance::NEVER).then_some((RATE, "its rate is 0 %"))
        }
        ArgumentValue::Time(by, _) => (by.to == Span::ZERO).then_some((SIZE, "it adds no delay")),
        ArgumentValue::Factor(factor, _) => {
            (*factor <= 1).then_some((SIZE, "a factor of 1 changes nothing"))
        }
        ArgumentValue::Jump(Span(by), _) => (*by == 0).then_some((SIZE, SAME_CLOCK)),
        ArgumentValue::Drift(ppm) => (*ppm == 0).then_some((SIZE, SAME_CLOCK)),

        // These arguments cannot make a fault harmless.
        ArgumentValue::One(_)
        | ArgumentValue::Some(_)
        | ArgumentValue::Others(_)
        | ArgumentValue::Links(Links::All | Links::Of(_))
        | ArgumentValue::Kinds(_)
        | ArgumentValue::Later(_)
        | ArgumentValue::Disk(_)
        | ArgumentValue::Version(_)
        | ArgumentValue::Action(_)
        | ArgumentValue::Text(..)
        | ArgumentValue::Lie(_) => None,
    });

    // If there are several reasons, the one with the lowest rank counts.
    reasons.min().map(|(_, why)| why)
}

/// Whether a message can be on its way from one side to another. A node on both sides reaches both.
fn separates(sides: &Sides, hit: &Hit) -> bool {
    let together = |a: &NodeId, b: &NodeId| hit.iter().any(|g| g.contains(a) && g.contains(b));
    let firsts = if sides.one_way { 1 } else { hit.len() };
    hit.iter().take(firsts).enumerate().any(|(index, side)| {
        let others = hit[index + 1..].iter().flatten();
        let mut pairs = side.iter().flat_map(|a| others.clone().map(move |b| (a, b)));
        pairs.any(|(a, b)| !together(a, b))
    })
}

/// Why a fault that waited for its targets never found them.
pub(super) fn absent(fault: &Fault) -> &'static str {
    let mut why = "no node had the role that it targets";
    fault.clone().each_targets(&mut |targets| {
        for target in targets.iter() {
            match target {
                Target::Named(_) => why = "the fault that it refers to had hit no node",
                Target::Site(_) if targets.len() == 1 => why = "no node is at this site",
                Target::Node(_) if targets.len() == 1 => why = "there is no such node",
                _ => {}
            }
        }
    });
    why
}
