//! Compares runs by digests, to check that a run is identical to a recorded one.
//!
//! Settings, plan and seed determine a run completely, so a recording does not need its events. The digests after
//! some steps are enough to find out whether two runs are identical, and where they start to differ.

pub use super::stable::stable_hash;

use super::stable::add;
use crate::nodes::Nodes;
use crate::observe::{ClientStep, FaultStep, Lost, Observer, Step};
use crate::process::Process;
use std::hash::{Hash, Hasher};

/// A 64-bit hash of a sequence of values. It needs one multiplication for each word, and distinguishes runs
/// reliably.
///
/// Every number is hashed as 64 bits, so that all platforms agree.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fold(u64);

impl Fold {
    /// The same as `write`, but faster for the contents of files.
    #[doc(hidden)]
    pub fn write_long(&mut self, mut bytes: &[u8]) {
        while let [a, b, c, d, e, f, g, h, rest @ ..] = bytes {
            self.write_u64(u64::from_le_bytes([*a, *b, *c, *d, *e, *f, *g, *h]));
            bytes = rest;
        }
        self.write(bytes);
    }
}

impl Hasher for Fold {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        for chunk in bytes.chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.write_u64(u64::from_le_bytes(word));
        }
    }
    #[inline]
    fn write_u8(&mut self, x: u8) {
        self.write_u64(u64::from(x));
    }
    #[inline]
    fn write_u16(&mut self, x: u16) {
        self.write_u64(u64::from(x));
    }
    #[inline]
    fn write_u32(&mut self, x: u32) {
        self.write_u64(u64::from(x));
    }
    #[inline]
    fn write_u64(&mut self, x: u64) {
        let product = u128::from(self.0 ^ x) * 0x9E37_79B9_7F4A_7C15_u128;
        self.0 = (product as u64 ^ (product >> 64) as u64).wrapping_add(0x2545_F491_4F6C_DD1D);
    }
    #[inline]
    fn write_usize(&mut self, x: usize) {
        self.write_u64(x as u64);
    }
    #[inline]
    fn write_isize(&mut self, x: isize) {
        self.write_u64(x as u64);
    }
    #[inline]
    fn finish(&self) -> u64 {
        self.0
    }
}

impl From<u64> for Fold {
    fn from(start: u64) -> Fold {
        Fold(start)
    }
}

/// The hash of one value, as the standard library feeds it. Prefer [`stable_hash`], which every compiler computes in
/// the same way.
pub fn hash_of(value: &impl Hash) -> u64 {
    let mut fold = Fold(1);
    value.hash(&mut fold);
    fold.finish()
}

/// The hash of a text. Stored files contain such hashes, so it must never change.
pub fn text_hash(text: &str) -> u64 {
    let mut fold = Fold(1);
    fold.write(text.as_bytes());
    fold.write_u8(0xff);
    fold.finish()
}

/// The digest of a run: a 64-bit hash of all effects, and of the numbers of the events that caused the steps. It
/// also keeps waypoints: the digests after some steps. If two runs differ, they show between which steps this
/// started. The longer the run, the larger the distance between waypoints.
#[derive(Clone, Debug)]
pub struct Digest {
    fold: Fold,
    steps: u64,
    waypoints: Vec<(u64, u64)>,
    /// The step of the next waypoint, and the distance between waypoints.
    next: u64,
    stride: u64,
}

/// Maximum number of waypoints.
const WAYPOINTS: usize = 64;

impl Default for Digest {
    fn default() -> Self {
        Digest { fold: Fold::default(), steps: 0, waypoints: Vec::new(), next: 16, stride: 16 }
    }
}

impl Digest {
    /// The digest so far.
    pub fn value(&self) -> u64 {
        self.fold.finish()
    }

    /// The waypoints, as (step, digest).
    pub fn waypoints(&self) -> &[(u64, u64)] {
        &self.waypoints
    }

    #[inline]
    fn pass(&mut self, number: u64) {
        self.steps += 1;
        if self.steps == self.next {
            self.mark(number);
        }
    }

    fn add_fault(&mut self, step: &FaultStep<'_>) {
        let fold = &mut self.fold;
        add(&(step.at, step.id, step.kind, step.phase as u8, step.hit), fold);
        self.pass(step.number);
    }

    #[cold]
    fn mark(&mut self, number: u64) {
        self.waypoints.push((number, self.fold.finish()));
        if self.waypoints.len() == WAYPOINTS {
            let mut odd = false;
            self.waypoints.retain(|_| {
                odd = !odd;
                !odd
            });
            self.stride *= 2;
        }
        self.next = (self.steps / self.stride + 1) * self.stride;
    }
}

impl<P: Process> Observer<P> for Digest {
    #[inline(never)]
    fn observe(&mut self, _: &Nodes<P>, step: &Step<'_, P>) {
        let fold = &mut self.fold;
        // The number of the event identifies the cause of the step. A start has none.
        fold.write_u64(step.at.0 ^ (step.event ^ u64::from(step.machine) << 32).rotate_left(24));
        if step.event == 0 {
            fold.write_u64(u64::MAX);
        }
        for effect in step.effects {
            effect.add_to(fold);
        }
        self.pass(step.number);
    }
    fn client(&mut self, step: &ClientStep<'_, P>) {
        let fold = &mut self.fold;
        fold.write_u64(step.at.0);
        fold.write_u64(u64::from(step.client.0) << 32 ^ step.event);
        add(step.effects, fold);
        self.pass(step.number);
    }
    fn fault(&mut self, _: &Nodes<P>, step: &FaultStep<'_>) {
        self.add_fault(step);
    }
    fn lost(&mut self, lost: &Lost) {
        self.fold.write_u64(lost.event << 3 | lost.why as u64);
    }
    fn aside(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        self.observe(nodes, step);
    }
}

/// Where a run differs from its recording: after step `after`, and at step `by` at the latest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Departure {
    /// The last step at which both runs are known to be identical.
    pub after: u64,
    /// The first step at which they are known to differ.
    pub by: u64,
}

/// Compares the waypoints of a run with those of its recording. `steps` is the length of the run.
pub fn departure(recorded: &[(u64, u64)], run: &[(u64, u64)], steps: u64) -> Option<Departure> {
    let mut after = 0;
    for (step, digest) in recorded {
        match run.iter().find(|(other, _)| other == step) {
            Some((_, same)) if same == digest => after = *step,
            Some(_) => return Some(Departure { after, by: *step }),
            None if *step <= steps => continue,
            None => return Some(Departure { after, by: steps }),
        }
    }
    None
}

/// The digests after every step, to find the first difference between two runs of the same seed.
#[derive(Clone, Debug, Default)]
pub struct Recording {
    digest: Digest,
    steps: Vec<u64>,
    /// The step before which the run calls `splitbrain_breakpoint`.
    breakpoint: Option<u64>,
}

/// Debuggers stop here. The manual has this name.
#[inline(never)]
fn splitbrain_breakpoint(step: u64) {
    // The text keeps the compiler from merging it with another function.
    std::hint::black_box((step, "splitbrain_breakpoint"));
}

impl Recording {
    /// A recording for a run that starts now.
    #[doc(hidden)]
    pub fn with(breakpoint: Option<u64>) -> Recording {
        let recording = Recording { breakpoint, ..Recording::default() };
        recording.pass_breakpoint();
        recording
    }

    fn pass_breakpoint(&self) {
        let next = self.steps.len() as u64 + 1;
        if self.breakpoint == Some(next) {
            splitbrain_breakpoint(next);
        }
    }

    #[inline(never)]
    fn end_step(&mut self) {
        self.steps.push(self.digest.value());
        self.pass_breakpoint();
    }

    /// The digest of the whole run.
    #[doc(hidden)]
    pub fn digest(&self) -> u64 {
        self.digest.value()
    }

    /// The first step at which two recordings differ.
    pub fn first_difference(&self, other: &Recording) -> Option<u64> {
        let common = self.steps.iter().zip(&other.steps);
        let index = common.take_while(|(a, b)| a == b).count();
        let differs = index < self.steps.len().max(other.steps.len());
        differs.then_some(index as u64 + 1)
    }
}

impl<P: Process> Observer<P> for Recording {
    fn observe(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        self.digest.observe(nodes, step);
        self.end_step();
    }
    fn client(&mut self, step: &ClientStep<'_, P>) {
        Observer::<P>::client(&mut self.digest, step);
        self.end_step();
    }
    fn fault(&mut self, nodes: &Nodes<P>, step: &FaultStep<'_>) {
        self.digest.fault(nodes, step);
        self.end_step();
    }
    fn lost(&mut self, lost: &Lost) {
        Observer::<P>::lost(&mut self.digest, lost);
    }
    fn aside(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        self.observe(nodes, step);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_is_found_between_two_waypoints() {
        let recorded = [(10, 1), (20, 2), (30, 3)];
        assert_eq!(departure(&recorded, &recorded, 35), None);
        let run = [(10, 1), (20, 9), (30, 9)];
        assert_eq!(departure(&recorded, &run, 35), Some(Departure { after: 10, by: 20 }));
        assert_eq!(departure(&recorded, &run[..1], 15), Some(Departure { after: 10, by: 15 }));
    }
}
