//! Any executable, in real time: the simulation waits for the real clock, and polls for output.
//!
//! Reports run a seed again, and the program would then act differently. So a *tape* records the turns of a run, and
//! stands in for the program afterwards.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // this is the real clock

use super::Guest;
use super::child::Child;
use sim_core::files::FileSystem;
use sim_core::sorted::VecMap;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use wasi_host::{Clocks, End, Input, Turn};

/// The time between two polls, in nanoseconds: short after a message, and then doubled each time.
const POLLS: [u64; 2] = [100_000, 5_000_000];
/// After a longer stall, the simulation does not catch up: its timeouts would pass faster than the program can answer.
const MAX_LAG: Duration = Duration::from_millis(20);
/// How long the start of a run waits for the first output of a program.
const LONGEST_START: Duration = Duration::from_secs(5);
/// The most tapes of runs that passed, and of all runs.
const KEPT: [usize; 2] = [20, 200];

/// The tapes of a program, by the hash of the inputs of their runs.
pub(crate) type Tapes = Arc<Mutex<VecMap<u64, Arc<[Turn]>>>>;

/// The clock and the tape of one run.
pub(crate) struct Pace {
    /// The real time of the virtual time 0. It is set when all nodes have started.
    zero: Cell<Option<Instant>>,
    tapes: Tapes,
    name: u64,
    recorded: RefCell<Vec<Turn>>,
    /// The tape of an earlier run with the same inputs, and the position in it.
    playing: Option<Arc<[Turn]>>,
    played: Cell<usize>,
}

impl Pace {
    pub(crate) fn new(tapes: Tapes, name: u64) -> Pace {
        let playing = tapes.lock().ok().and_then(|tapes| tapes.get(&name).cloned());
        Pace {
            zero: Cell::new(None),
            tapes,
            name,
            recorded: RefCell::default(),
            playing,
            played: Cell::new(0),
        }
    }

    /// Stores the tape.
    pub(crate) fn keep(&self, has_failed: bool) {
        if let Ok(mut tapes) = self.tapes.lock()
            && self.playing.is_none()
            && tapes.len() < KEPT[usize::from(has_failed)]
        {
            tapes.insert(self.name, self.recorded.take().into());
        }
    }

    /// Returns the next turn on the tape. After its end, the program counts as crashed.
    fn play_turn(&self) -> Turn {
        let played = self.played.get();
        self.played.set(played + 1);
        match self.playing.as_ref().and_then(|tape| tape.get(played)) {
            Some(turn) => turn.clone(),
            None => {
                let end = End::Crashed("the recorded run was interrupted here".into());
                Turn { end: Some(end), ..Turn::default() }
            }
        }
    }

    fn wait_until(&self, now: Duration) {
        let zero = self.zero.get().unwrap_or_else(Instant::now);
        let lag = zero.elapsed().saturating_sub(now + MAX_LAG);
        self.zero.set(Some(zero + lag));
        std::thread::sleep(now.saturating_sub(zero.elapsed()));
    }
}

pub(crate) struct RealTime {
    /// None while a tape plays.
    child: Option<Child>,
    pace: Rc<Pace>,
    poll: u64,
    is_paused: bool,
    has_spoken: bool,
    checked: u64,
}

impl RealTime {
    pub(crate) fn start(
        child: impl FnOnce() -> Result<Child, String>,
        pace: Rc<Pace>,
    ) -> Result<RealTime, String> {
        let child = pace.playing.is_none().then(child).transpose()?;
        Ok(RealTime {
            child,
            pace,
            poll: POLLS[0],
            is_paused: false,
            has_spoken: false,
            checked: 0,
        })
    }
}

impl Guest for RealTime {
    /// Waits for the real clock, gives the program its input, and collects its output. It also records the turn.
    fn turn(&mut self, Clocks { now, .. }: Clocks, input: Input<'_>, _: &mut FileSystem) -> Turn {
        // Without a process, play the turn from the tape of an earlier run.
        let Some(child) = &mut self.child else { return self.pace.play_turn() };

        // Let the real clock catch up, and wake the process if it was paused.
        if now > 0 {
            self.pace.wait_until(Duration::from_nanos(now));
        }
        if self.is_paused {
            self.is_paused = false;
            child.set_paused(false);
        }

        // Write the input. At the time 0, also wait for the first output, so that the clients do not see the slow start
        // of a runtime such as the JVM.
        let mut turn = Turn::default();
        if let Input::Line(line) = input {
            child.write(&format!("{line}\n"));
            let started = Instant::now();
            while now == 0
                && !self.has_spoken
                && turn.end.is_none()
                && started.elapsed() < LONGEST_START
            {
                child.exchange(Duration::from_millis(50), &mut turn);
                self.has_spoken = !turn.stdout.is_empty();
            }
        }

        // Take the output that is there, and check the process every 100 ms.
        if turn.end.is_none() {
            child.exchange(Duration::ZERO, &mut turn);
        }
        if turn.end.is_none() && now >= self.checked + 100_000_000 {
            self.checked = now;
            child.check(&mut turn);
        }

        // Poll often while the program is busy, and less and less often while it is idle.
        let [shortest, longest] = POLLS;
        let is_busy = matches!(input, Input::Line(_)) || !turn.stdout.is_empty();
        self.poll = if is_busy { shortest } else { longest.min(2 * self.poll) };
        turn.wake = Some(now + self.poll);
        self.pace.recorded.borrow_mut().push(turn.clone());
        turn
    }

    fn pause(&mut self) {
        self.is_paused = true;
        self.child.iter_mut().for_each(|child| child.set_paused(true));
    }

    fn is_polled(&self) -> bool {
        true
    }
}
