//! Keeps a thread and its guests on one core. Only one of them runs at a time, and waking another core for each call
//! would take more than twice as long.

use nix::sched::{CpuSet, sched_getaffinity, sched_getcpu, sched_setaffinity};
use nix::unistd::Pid;
use std::cell::RefCell;
use std::rc::{Rc, Weak};
use std::sync::{Mutex, MutexGuard, PoisonError};

const THIS_THREAD: Pid = Pid::from_raw(0);

/// The core of each thread that has one.
static TAKEN: Mutex<Vec<usize>> = Mutex::new(Vec::new());

thread_local!(static OWN: RefCell<Weak<Core>> = const { RefCell::new(Weak::new()) });

fn taken() -> MutexGuard<'static, Vec<usize>> {
    TAKEN.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Lets a process use the same cores as this thread.
pub(super) fn share_with(process: Pid) {
    let _ = sched_getaffinity(THIS_THREAD).and_then(|cores| sched_setaffinity(process, &cores));
}

/// While it exists, this thread and its new children use only one core.
pub struct Core {
    number: usize,
    before: CpuSet,
}

impl Core {
    /// None if the system does not allow it. That only costs time.
    pub fn take() -> Option<Rc<Core>> {
        OWN.with_borrow_mut(|own| {
            let core = own.upgrade().or_else(|| Core::choose().map(Rc::new))?;
            *own = Rc::downgrade(&core);
            Some(core)
        })
    }

    fn choose() -> Option<Core> {
        let before = sched_getaffinity(THIS_THREAD).ok()?;
        let current = sched_getcpu().ok()?;
        let mut taken = taken();
        // The kernel has chosen the current core, and knows the load of other programs.
        let load =
            |core: &usize| (taken.iter().filter(|used| *used == core).count(), *core != current);
        let allowed = (0..CpuSet::count()).filter(|core| before.is_set(*core) == Ok(true));
        let number = allowed.min_by_key(load)?;
        let mut only = CpuSet::new();
        only.set(number).and_then(|()| sched_setaffinity(THIS_THREAD, &only)).ok()?;
        taken.push(number);
        Some(Core { number, before })
    }
}

impl Drop for Core {
    fn drop(&mut self) {
        let _ = sched_setaffinity(THIS_THREAD, &self.before);
        let mut taken = taken();
        if let Some(index) = taken.iter().position(|core| *core == self.number) {
            taken.swap_remove(index);
        }
    }
}
