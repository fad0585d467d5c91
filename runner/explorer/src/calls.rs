//! Calls each handler once for each state and input, or many times if it draws random numbers.

use harness::run::does_panic;
use rustc_hash::{FxHashMap, FxHashSet};
use sim_core::drive::handlers::{Call, Handlers, Input, Output, Sort};
use sim_core::drive::order::Forgery;
use sim_core::{NodeId, Rng, Span};
use std::cmp::Reverse;
use std::mem::discriminant;
use std::rc::Rc;

/// How many sequences of random numbers a lie gets.
const DRAWS: u64 = 8;
/// A step draws from a large range, as for an identifier, if it has more results than this, and fewer of them recur.
const FEW: usize = 16;

/// One result of a call.
pub(crate) struct Called {
    /// Identifies it among the results of all calls.
    pub number: u32,
    pub draws: u64,
    /// None after a panic.
    pub process: Option<u32>,
    pub outputs: Vec<Output>,
    /// The shortest and the longest time of each timer that it sets, over all draws with this result.
    pub times: Vec<[Span; 2]>,
}

impl Called {
    /// Whether the two have the same kinds of effect.
    fn has_shape_of(&self, other: &Called) -> bool {
        self.process.is_some() == other.process.is_some()
            && self.outputs.iter().map(discriminant).eq(other.outputs.iter().map(discriminant))
    }

    /// Whether the two differ at most in the times of their timers.
    fn is_like(&self, other: &Called) -> bool {
        let is_like = |pair| match pair {
            (&Output::SetTimer { timer, .. }, &Output::SetTimer { timer: other, .. }) => {
                timer == other
            }
            (own, other) => own == other,
        };
        (self.process, self.outputs.len()) == (other.process, other.outputs.len())
            && self.outputs.iter().zip(&other.outputs).all(is_like)
    }
}

/// The numbers of the results in which a timer has its shortest or its longest time.
fn extremes(all: &[Called]) -> Vec<u32> {
    let of_timer = |index: usize| {
        let times = || {
            all.iter().filter_map(move |called| Some((*called.times.get(index)?, called.number)))
        };
        Some([times().min()?.1, times().min_by_key(|(time, _)| Reverse(*time))?.1])
    };
    (0..).map_while(of_timer).flatten().collect()
}

pub(crate) struct Calls {
    /// Whether the times of timers decide which node acts first.
    is_timely: bool,
    pub handlers: Box<dyn Handlers>,
    known: FxHashMap<Call, Rc<[Called]>>,
    count: u32,
    /// How many sequences of random numbers a handler gets.
    draws: u64,
    /// Whether a node or a lie has used random numbers.
    pub has_drawn: bool,
}

impl Calls {
    pub(crate) fn new(handlers: Box<dyn Handlers>, draws: u64, is_timely: bool) -> Calls {
        Calls {
            is_timely,
            handlers,
            known: FxHashMap::default(),
            count: 0,
            draws,
            has_drawn: false,
        }
    }

    /// Returns the different results of a call, from the cache if it is known. At a start, the `process` of the call is
    /// the number of earlier starts.
    pub(crate) fn results(&mut self, call: &Call) -> Rc<[Called]> {
        if let Some(known) = self.known.get(call) {
            return known.clone();
        }

        // Sample with the same random numbers in all states, so that their timers are equal. Many results that rarely
        // recur mean a draw from a large range, as for an identifier.
        let (mut results, recurring) = self.sample(call, Rng::at(0));
        if results.len() > FEW && recurring < FEW {
            results = self.sample_large_range(call);
        }

        self.known.entry(call.clone()).or_insert(results.into()).clone()
    }

    /// Samples a call with random numbers of its own, because a node must not draw the same identifier twice.
    fn sample_large_range(&mut self, call: &Call) -> Vec<Called> {
        let stream = match call.input {
            Input::Boot { .. } => call.process.into(),
            _ => self.handlers.hash(Sort::Process, call.process),
        };
        let (drawn, _) = self.sample(call, Rng::named(stream, call.node.0.into()));

        // Keep one result of each shape, and those with the extreme times of a timer.
        let extremes = if self.is_timely { extremes(&drawn) } else { Vec::new() };
        let mut kept: Vec<Called> = Vec::new();
        for called in drawn {
            let is_extreme = extremes.contains(&called.number);
            if is_extreme || !kept.iter().any(|known| known.has_shape_of(&called)) {
                kept.push(called);
            }
        }
        kept
    }

    /// The different results with these random numbers, and how many of them occur several times.
    fn sample(&mut self, call: &Call, mut positions: Rng) -> (Vec<Called>, usize) {
        let mut recurring = FxHashSet::default();
        let mut all: Vec<Called> = Vec::new();
        for _ in 0..self.draws {
            // Results that differ only in the times of their timers count as one, with a range of times.
            let (called, has_drawn) = self.once(call, positions.bits());
            match all.iter_mut().find(|known| known.is_like(&called)) {
                Some(known) => {
                    recurring.insert(known.number);
                    for ([min, max], [time, _]) in known.times.iter_mut().zip(called.times) {
                        (*min, *max) = (time.min(*min), time.max(*max));
                    }
                }
                None => {
                    self.count += 1;
                    all.push(called);
                }
            }

            // A handler that draws no number has only one result.
            if !has_drawn {
                break;
            }
            self.has_drawn = true;
        }
        (all, recurring.len())
    }

    fn once(&mut self, call: &Call, draws: u64) -> (Called, bool) {
        let mut rng = Rng::at(draws);
        let mut outputs = Vec::new();
        let mut process = None;
        does_panic(&mut || process = Some(self.handlers.call(call, &mut rng, &mut outputs)));
        let times = Vec::from_iter(outputs.iter().filter_map(|output| match output {
            Output::SetTimer { after, .. } => Some([*after; 2]),
            _ => None,
        }));
        (Called { number: self.count, draws, process, outputs, times }, rng.position() != draws)
    }

    /// Lists the different messages into which these lies can turn one, each with the way to forge it again.
    pub(crate) fn forgeries(
        &mut self,
        lies: &[&str],
        message: u32,
        link: (NodeId, NodeId),
    ) -> Vec<(u32, Forgery)> {
        let mut all: Vec<(u32, Forgery)> = Vec::new();
        for name in lies {
            // Collect the different results of this lie. All receivers get the same draws, so that several can get the
            // same wrong message.
            let mut results = Vec::new();
            for draws in (0..DRAWS).map(|draw| Rng::named(draw, 0).bits()) {
                let forged = self.handlers.lie(name, message, link, &mut Rng::at(draws));
                if results.iter().all(|(_, known)| *known != forged) {
                    results.push((draws, forged));
                }
            }

            // If every draw gives another result, the first one stands for all.
            self.has_drawn |= results.len() > 1;
            if results.len() as u64 == DRAWS {
                results.truncate(1);
            }

            // Keep each message that is new and differs from the true one.
            for (draws, messages) in results {
                for (part, forged) in messages.into_iter().enumerate() {
                    if forged != message && all.iter().all(|(known, _)| *known != forged) {
                        all.push((forged, Forgery { name: (*name).to_owned(), draws, part }));
                    }
                }
            }
        }
        all
    }
}
