//! Executes no program twice with the same input.
//!
//! A run records what its machines answered on a *tape*. A later run starts at the time 0 like any other, but gets the
//! answers from a tape for as long as its inputs are the same. At the first other input, it continues from the last
//! *copy* of the machines before this place, or else from nothing. So tapes and copies never change a run.
//!
//! A tape is a cache, and must never be stale. If you add anything that can change a machine's behaviour, make it an
//! input of the machine, record it with `mark`, or add it to the key of the tape. A job that asks for the digest of
//! each step uses no tape.
//!
//! A saved failure has a cache of the same kind: the results of the fault-free runs that it needed. A replay trusts
//! them only if it has the stored digest.

mod copies;
mod machine;
mod store;

pub(crate) use copies::Purpose;
pub use copies::free_copies;
pub(crate) use machine::Taped;
pub(crate) use store::keep_last;

use crate::session::{SESSION, worker};
use copies::Copied;
use native::{Edits, HostFiles, Job, Machine, Turn, Unwritten};
use sim_core::NodeId;
use sim_core::drive::replay::{Fold, hash_of};
use sim_core::sorted::{VecMap, VecSet};
use sockets::Packet;
use sockets::tcp::Tcp;
use std::cell::{Cell, RefCell};
use std::hash::{Hash, Hasher};
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

/// A machine has the number of the input that created it.
type Slot = usize;
type Machines = VecMap<Slot, Machine>;

enum Answer {
    Job(Result<Job, String>),
    /// A turn without any other effect, as most are.
    Wake(Option<u64>),
    Turn(Box<(Turn, Edits)>),
    Pages(Unwritten),
    Remains(Box<Mutex<Tcp>>, Vec<(NodeId, Packet)>),
}

impl Answer {
    /// An estimate of its memory.
    fn bytes(&self) -> usize {
        let content = match self {
            Answer::Turn(both) => {
                let Turn { stdout, stderr, logs, rules, packets, .. } = &both.0;
                let texts = logs.values().chain(rules).chain([stdout, stderr]).map(Vec::len);
                let packets = packets
                    .iter()
                    .map(|(_, packet)| 4 * size_of::<Packet>() + packet.size() as usize);
                size_of::<(Turn, Edits)>() + texts.chain(packets).sum::<usize>() + both.1.bytes()
            }
            Answer::Pages(pages) => pages.bytes(),
            Answer::Remains(_, packets) => {
                packets.iter().map(|(_, packet)| packet.size() as usize).sum()
            }
            _ => 0,
        };
        size_of::<Answer>() + content
    }
}

#[derive(Clone, Default)]
struct Tape {
    /// For each input: the hash of it and of all before it, and its answer.
    entries: Vec<(u64, Option<Arc<Answer>>)>,
    /// Where the threads of a machine waited after this many inputs. To look at them is no input.
    threads: VecMap<(usize, Slot), super::threads::Threads>,
    bytes: usize,
}

impl Tape {
    fn has(&self, index: usize, hash: u64) -> bool {
        self.entries.get(index).is_some_and(|entry| entry.0 == hash)
    }
}

enum State {
    /// With the tape that has fitted so far, and the machines that exist.
    Playing(Arc<Tape>, VecSet<Slot>),
    /// With the new tape, unless it has grown too large.
    Live(Machines, Option<Tape>),
    /// No tape fits, and the last copy lies behind. The run must start again.
    Missed,
}

struct Player {
    state: State,
    /// The number of inputs so far, and their hash.
    index: usize,
    hash: Fold,
    last_copy: Option<Rc<Copied>>,
    /// It plays no input from this index on.
    limit: usize,
}

thread_local!(static PLAYER: RefCell<Player> = RefCell::new(Player::new(State::Live(Machines::new(), None), 0)));

/// Calls `run`, and again if it has missed. A run that `is_cold` neither uses nor leaves anything. `key` has all that
/// machines can notice besides their inputs.
pub(crate) fn around<T>(key: &impl Hash, is_cold: bool, run: impl Fn() -> T) -> T {
    let cold = || State::Live(Machines::new(), None);
    let mut limit = usize::MAX;
    loop {
        let state = if is_cold { cold() } else { State::Playing(Arc::default(), VecSet::new()) };
        PLAYER.set(Player::new(state, limit));
        mark(key);

        // Like a tape, the status of host files is valid for the runs of one scenario.
        let scenario = hash_of(key);
        let is_known = worker().tapes.scenario.replace(scenario) == scenario && !is_cold;
        native::remember_host_files(if is_known {
            HostFiles::Remember
        } else {
            HostFiles::RememberAnew
        });
        let result = run();
        native::remember_host_files(HostFiles::Ask);

        let Player { state, last_copy, .. } = PLAYER.replace(Player::new(cold(), 0));
        if let State::Live(..) = state {
            SESSION.tapes.executions[usize::from(last_copy.is_some())]
                .fetch_add(1, Ordering::Relaxed);
        }
        match state {
            State::Missed => {
                // Another thread may have dropped the tape, so only a lower limit ensures an end.
                limit =
                    last_copy.map(|copy| copy.index()).filter(|index| *index < limit).unwrap_or(0);
                continue;
            }
            // Other runs must not take the work of the host for that of the program.
            _ if native::host_limit::is_met() => {}
            State::Playing(tape, _) => store::add(tape),
            State::Live(_, Some(tape)) => store::add(tape.into()),
            State::Live(_, None) => {}
        }
        return result;
    }
}

/// What the runs of all threads have left.
#[derive(Default)]
pub(crate) struct Tapes {
    /// The oldest is first. Each has whether a report needs it.
    finished: Mutex<Vec<(Arc<Tape>, bool)>>,
    bytes_of_copies: AtomicU64,
    executions: [AtomicU64; 2],
}

/// What the runs of one thread have left.
#[derive(Default)]
pub(crate) struct OwnTapes {
    /// The one that was used last is last.
    copies: RefCell<Vec<Rc<Copied>>>,
    last: RefCell<std::sync::Weak<Tape>>,
    /// The hash of the key of the last run.
    scenario: Cell<u64>,
}

/// Since the last call: how many runs have executed programs from the beginning, and how many from a copy.
pub(crate) fn take_executions() -> [u64; 2] {
    SESSION.tapes.executions.each_ref().map(|count| count.swap(0, Ordering::Relaxed))
}

/// Whether the machines give no real answers any more, so that the run should end at once.
pub(crate) fn has_missed() -> bool {
    PLAYER.with_borrow(|player| matches!(player.state, State::Missed))
}

/// Adds an event that machines can notice only on their disks.
pub(crate) fn mark(event: &impl Hash) {
    PLAYER.with_borrow_mut(|player| player.ask(event, |_| None));
}

/// Copies all machines, so that later runs can continue from here.
pub(crate) fn copy(purpose: Purpose) {
    PLAYER.with_borrow_mut(|player| {
        if let State::Live(machines, Some(tape)) = &mut player.state {
            copies::add(purpose, machines, tape);
        }
    });
}

impl Player {
    fn new(state: State, limit: usize) -> Player {
        Player { state, index: 0, hash: Fold::from(1), last_copy: None, limit }
    }

    /// The answer to an input: from a tape, or else from `execute`.
    fn ask(
        &mut self,
        input: &impl Hash,
        execute: impl FnOnce(&mut Machines) -> Option<Answer>,
    ) -> Option<Arc<Answer>> {
        let before = self.hash.finish();
        input.hash(&mut self.hash);
        let mut execute = Some(execute);
        self.answer(before, &mut |machines| execute.take()?(machines))
    }

    /// The part of `ask` that is compiled once.
    #[inline(never)]
    fn answer(
        &mut self,
        before: u64,
        execute: &mut dyn FnMut(&mut Machines) -> Option<Answer>,
    ) -> Option<Arc<Answer>> {
        self.choose_source(before);
        self.index += 1;
        match &mut self.state {
            State::Playing(tape, _) => tape.entries[self.index - 1].1.clone(),
            State::Missed => None,
            State::Live(machines, recording) => {
                let answer = execute(machines).map(Arc::new);
                record(recording, (self.hash.finish(), answer.clone()));
                answer
            }
        }
    }

    fn choose_source(&mut self, before: u64) {
        let State::Playing(tape, alive) = &mut self.state else { return };
        let index = self.index;
        let hash = self.hash.finish();
        let copy = copies::at(index, before);
        self.last_copy = copy.clone().or(self.last_copy.take());

        if index < self.limit {
            let fits = |tape: &Tape| tape.has(index, hash);
            if fits(tape) {
                return;
            } else if let Some(other) = store::find(&fits).or_else(|| copies::tape(&fits)) {
                return *tape = other;
            }
        }

        self.state = match copy {
            _ if index == 0 => State::Live(Machines::new(), Some(Tape::default())),
            Some(copy) => copy
                .restore(alive)
                .map_or(State::Missed, |(all, tape)| State::Live(all, Some(tape))),
            None => State::Missed,
        };
    }
}

fn record(recording: &mut Option<Tape>, entry: (u64, Option<Arc<Answer>>)) {
    let Some(tape) = recording else { return };
    tape.bytes += 2 * size_of_val(&entry) + entry.1.as_deref().map_or(0, Answer::bytes);
    tape.entries.push(entry);
    recording.take_if(|tape| tape.bytes > store::LONGEST);
}
