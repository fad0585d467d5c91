//! Copies of all machines of a run. Only the thread that traces a process can use it, so each thread has its own.

#![allow(clippy::disallowed_methods)] // the limit of memory changes no run

use super::{Machines, Slot, Tape};
use crate::session::{SESSION, worker};
use native::Snapshot;
use sim_core::sorted::{VecMap, VecSet};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// The most copies of a thread that lie after the start.
const LATER: usize = 12;

/// The most bytes of the copies of all threads.
fn max_bytes() -> u64 {
    let written =
        std::env::var("SPLITBRAIN_COPIES").map(|text| text.trim().parse::<u64>().unwrap_or(0));
    written.unwrap_or(4_096).saturating_mul(1 << 20)
}

fn with<T>(work: impl FnOnce(&mut Vec<Rc<Copied>>) -> T) -> T {
    work(&mut worker().tapes.copies.borrow_mut())
}

/// Where in its run a copy is made.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    AfterSetup,
    AfterStart,
    AfterWarmUp,
    Later,
}

pub(super) struct Copied {
    purpose: Purpose,
    /// All that led to it.
    tape: Arc<Tape>,
    machines: VecMap<Slot, Snapshot>,
    bytes: u64,
}

impl Copied {
    pub(crate) fn index(&self) -> usize {
        self.tape.entries.len()
    }

    pub(crate) fn restore(&self, alive: &VecSet<Slot>) -> Option<(Machines, Tape)> {
        let machines = alive.iter().map(|slot| Some((*slot, self.machines.get(slot)?.restore()?)));
        Some((machines.collect::<Option<_>>()?, Tape::clone(&self.tape)))
    }
}

impl Drop for Copied {
    fn drop(&mut self) {
        SESSION.tapes.bytes_of_copies.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}

/// Does nothing if a machine cannot be copied, or if there is no room.
pub(super) fn add(purpose: Purpose, machines: &mut Machines, tape: &Tape) {
    if max_bytes() == 0
        || tape.entries.last().is_none_or(|(hash, _)| at(tape.entries.len(), *hash).is_some())
    {
        return;
    }

    let snapshots = machines.iter_mut().map(|(slot, machine)| Some((*slot, machine.snapshot()?)));
    let Some(machines) = snapshots.collect::<Option<VecMap<_, _>>>() else { return };
    let bytes = tape.bytes as u64 + machines.values().map(Snapshot::bytes).sum::<u64>();
    SESSION.tapes.bytes_of_copies.fetch_add(bytes, Ordering::Relaxed);
    with(|all| {
        all.retain(|other| other.purpose != purpose || purpose == Purpose::Later);
        all.push(Rc::new(Copied { purpose, tape: tape.clone().into(), machines, bytes }));

        let is_later = |copy: &Rc<Copied>| copy.purpose == Purpose::Later;
        while !all.is_empty()
            && (all.iter().filter(|copy| is_later(copy)).count() > LATER
                || SESSION.tapes.bytes_of_copies.load(Ordering::Relaxed) > max_bytes())
        {
            all.remove(all.iter().position(is_later).unwrap_or(all.len() - 1));
        }
    });
}

/// The copy after this many inputs with this hash.
pub(super) fn at(index: usize, hash: u64) -> Option<Rc<Copied>> {
    with(|all| {
        let found =
            all.iter().position(|copy| copy.index() == index && copy.tape.has(index - 1, hash))?;
        all[found..].rotate_left(1);
        all.last().cloned()
    })
}

pub(super) fn tape(fits: &dyn Fn(&Tape) -> bool) -> Option<Arc<Tape>> {
    with(|all| all.iter().find(|copy| fits(&copy.tape)).map(|copy| copy.tape.clone()))
}

/// Frees the copies of this thread. At the end of splitbrain, their processes would become zombies.
pub fn free_copies() {
    worker().tapes.copies.take();
}
