//! Sorts the latencies by site, kind of request and phase.

use crate::VecSet;
use crate::fault::FaultId;
use crate::latency::{PHASES, SiteLatency};
use crate::observe::{FaultPhase, FaultStep};
use crate::outcome::{Outcome, Samples};
use crate::process::NodeId;
use crate::sites::Sites;
use crate::time::Time;

#[derive(Clone, Debug)]
pub(super) struct BySite {
    sites: Sites,
    active: VecSet<FaultId>,
    last_healed: Option<Time>,
    /// For each site, in the order of [`SiteLatency::all_at`].
    samples: Vec<[Vec<u64>; 7]>,
}

impl BySite {
    pub(crate) fn new(sites: Sites) -> BySite {
        BySite {
            samples: vec![Default::default(); sites.names.len()],
            sites,
            active: VecSet::new(),
            last_healed: None,
        }
    }

    pub(crate) fn fault(&mut self, step: &FaultStep<'_>) {
        match step.phase {
            FaultPhase::Starts if step.kind.lasts() => _ = self.active.insert(step.id),
            FaultPhase::Heals if self.active.remove(&step.id) => self.last_healed = Some(step.at),
            _ => {}
        }
    }

    pub(crate) fn succeeds(&mut self, client: NodeId, is_read: bool, called: Time, at: Time) {
        let is_during = !self.active.is_empty() || self.last_healed > Some(called);
        let phase = if is_during { 1 } else { 2 * usize::from(self.last_healed.is_some()) };
        let [parts @ .., all] = &mut self.samples[self.sites.index_of(client)];
        parts[usize::from(!is_read) * PHASES.len() + phase].push((at - called).0);
        all.push((at - called).0);
    }

    pub(crate) fn finish(self, outcome: &mut Outcome) {
        for (site, samples) in self.sites.names.iter().zip(self.samples) {
            let parts = SiteLatency::all_at(site);
            for (part, samples) in parts.iter().zip(samples).filter(|(_, all)| !all.is_empty()) {
                outcome.samples.insert(part.name(), Samples(samples));
            }
        }
    }
}
