//! Calls each handler once for each state and input, or a few times if it draws random numbers.

use common::run::does_panic;
use rustc_hash::FxHashMap;
use sim_core::drive::handlers::{Call, Handlers, Input, Output, Sort};
use sim_core::drive::order::Forgery;
use sim_core::{NodeId, Rng};
use std::rc::Rc;

/// How many sequences of random numbers a handler or a lie gets.
const DRAWS: u64 = 8;

/// One result of a call.
pub(crate) struct Called {
    /// Identifies it among the results of all calls.
    pub number: u32,
    pub draws: u64,
    /// None after a panic.
    pub process: Option<u32>,
    pub outputs: Vec<Output>,
}

impl Called {
    /// Whether the two differ at most in the times of their timers.
    fn is_like(&self, other: &Called) -> bool {
        let is_like = |pair| match pair {
            (&Output::SetTimer { timer, .. }, &Output::SetTimer { timer: other, .. }) => {
                timer == other
            }
            (one, other) => one == other,
        };
        (self.process, self.outputs.len()) == (other.process, other.outputs.len())
            && self.outputs.iter().zip(&other.outputs).all(is_like)
    }
}

pub(crate) struct Calls {
    pub handlers: Box<dyn Handlers>,
    known: FxHashMap<Call, Rc<[Called]>>,
    count: u32,
    /// Whether random numbers have changed more than the times of timers.
    pub has_sampled: bool,
}

impl Calls {
    pub fn new(handlers: Box<dyn Handlers>) -> Calls {
        Calls { handlers, known: FxHashMap::default(), count: 0, has_sampled: false }
    }

    /// The different results of a call. At a start, `process` is the number of earlier starts.
    pub fn results(&mut self, call: &Call) -> Rc<[Called]> {
        if let Some(known) = self.known.get(call) {
            return known.clone();
        }
        let (first, has_drawn) = self.once(call, 0);
        let mut all: Vec<Called> = Vec::new();
        // Each state has its own numbers, so that a node does not draw the same identifier twice.
        let name = match call.input {
            Input::Boot { .. } => call.process.into(),
            _ => self.handlers.hash(Sort::Process, call.process),
        };
        let mut positions = Rng::named(name, call.node.0.into());
        for _ in 0..if has_drawn { DRAWS } else { 0 } {
            let (other, _) = self.once(call, positions.bits());
            if !all.iter().any(|known| known.is_like(&other)) {
                all.push(other);
            }
        }
        if all.iter().all(|other| other.is_like(&first)) {
            all = vec![first];
        } else {
            self.has_sampled = true;
            // If all results differ, the node draws an identifier, and one is as good as another.
            if all.len() as u64 == DRAWS && !all.iter().any(|other| other.is_like(&first)) {
                all.truncate(1);
            }
        }
        self.known.entry(call.clone()).or_insert(all.into()).clone()
    }

    fn once(&mut self, call: &Call, draws: u64) -> (Called, bool) {
        let (mut rng, mut outputs, mut process) = (Rng::at(draws), Vec::new(), None);
        does_panic(&mut || process = Some(self.handlers.call(call, &mut rng, &mut outputs)));
        self.count += 1;
        (Called { number: self.count, draws, process, outputs }, rng.position() != draws)
    }

    /// The different messages into which these lies can turn one.
    pub fn forgeries(
        &mut self,
        lies: &[&str],
        message: u32,
        link: (NodeId, NodeId),
    ) -> Vec<(u32, Forgery)> {
        let mut all: Vec<(u32, Forgery)> = Vec::new();
        for name in lies {
            let mut results = Vec::new();
            // All receivers get the same draws, so that several can get the same wrong message.
            for draws in (0..DRAWS).map(|draw| Rng::named(draw, 0).bits()) {
                let forged = self.handlers.lie(name, message, link, &mut Rng::at(draws));
                if results.iter().all(|(_, known)| *known != forged) {
                    results.push((draws, forged));
                }
            }
            self.has_sampled |= results.len() > 1;
            if results.len() as u64 == DRAWS {
                results.truncate(1);
            }
            for (draws, forged) in results {
                for (part, forged) in forged.into_iter().enumerate() {
                    if forged != message && all.iter().all(|(known, _)| *known != forged) {
                        all.push((forged, Forgery { name: (*name).to_owned(), draws, part }));
                    }
                }
            }
        }
        all
    }
}
