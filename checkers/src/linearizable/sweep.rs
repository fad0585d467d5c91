//! Just-in-time sweep with dominance: the faster search when no order exists.
//!
//! Lowe, "Testing for linearizability" (2017). The sweep moves all configurations along the history together. At each
//! return, it advances them until each has executed the returning operation, and drops those that cannot. If none is
//! left, no order exists, and this return is the first that cannot be explained. Crashed operations are counted and
//! dominated as in the depth-first search.

use crate::linearizable::space::{START, Space};
use crate::linearizable::timeline::{
    Antichains, Bits, Point, Required, Timeline, Used, clear, has, set,
};

/// A search that can be interrupted and continued.
pub(crate) struct Sweep<'t> {
    timeline: &'t Timeline,
    /// The next point.
    at: usize,
    live: Vec<u32>,
    configurations: Vec<Configuration>,
    /// While a return is processed: the configurations to advance, by the number of optional operations that they
    /// have used. Those that used fewer come first, because they make others redundant.
    levels: Vec<Vec<Configuration>>,
    level: usize,
    closing: bool,
    met: Antichains<(u32, Bits)>,
    done: Antichains<(u32, Bits)>,
    /// How many configurations it has visited, including redundant ones.
    pub spent: u64,
}

struct Configuration {
    state: u32,
    /// The slots of the open operations that are already executed.
    done: Bits,
    used: Used,
}

impl Configuration {
    #[inline]
    fn in_state(&self, state: u32) -> Configuration {
        // `clone` would copy the numbers one by one.
        Configuration {
            state,
            done: Bits::from_slice(&self.done),
            used: Used::from_slice(&self.used),
        }
    }

    /// What two configurations must share, so that one can make the other redundant.
    #[inline]
    fn key(&self) -> (u32, Bits) {
        (self.state, Bits::from_slice(&self.done))
    }

    #[inline]
    fn level(&self) -> usize {
        self.used.iter().map(|used| *used as usize).sum()
    }
}

impl<'t> Sweep<'t> {
    /// A new search.
    pub(crate) fn new(timeline: &'t Timeline) -> Sweep<'t> {
        let used = smallvec::smallvec![0; timeline.classes.len()];
        let start = Configuration { state: START, done: timeline.no_bits(), used };
        Sweep {
            timeline,
            at: 0,
            live: Vec::new(),
            configurations: vec![start],
            levels: Vec::new(),
            level: 0,
            closing: false,
            met: Antichains::default(),
            done: Antichains::default(),
            spent: 0,
        }
    }

    /// Continues until it is known whether an order exists, or until `limit` configurations were visited in total.
    pub(crate) fn run(&mut self, space: &mut Space<'_>, limit: u64) -> Option<bool> {
        while let Some((index, point)) = self.timeline.points.get(self.at).copied() {
            match point {
                Point::Call(number) => self.live.push(number),
                Point::Return(number) => {
                    // An interrupted search continues with the same return.
                    if !self.closing {
                        self.open_levels();
                    }
                    let returning = self.timeline.required[number as usize];
                    if !self.close(index, returning, space, limit) {
                        return None;
                    }
                    self.closing = false;

                    // If no configuration could execute the operation, no order explains this return.
                    if self.configurations.is_empty() {
                        return Some(false);
                    }
                    self.live.retain(|live| *live != number);
                }
            }
            self.at += 1;
        }
        Some(true)
    }

    /// The position of the first point that it has not passed.
    pub(crate) fn front(&self) -> u64 {
        self.timeline.points.get(self.at).map_or(u64::MAX, |(index, _)| *index)
    }

    /// Starts the work for a return: sorts the configurations into their levels.
    fn open_levels(&mut self) {
        self.closing = true;
        self.level = 0;
        self.met.clear();
        self.done.clear();
        for configuration in std::mem::take(&mut self.configurations) {
            self.push(configuration);
        }
    }

    fn push(&mut self, configuration: Configuration) {
        let level = configuration.level();
        if self.levels.len() <= level {
            self.levels.resize_with(level + 1, Vec::new);
        }
        self.levels[level].push(configuration);
    }

    /// Advances all configurations until each has executed `returning`. False if the limit was reached first.
    fn close(
        &mut self,
        index: u64,
        returning: Required,
        space: &mut Space<'_>,
        limit: u64,
    ) -> bool {
        while self.level < self.levels.len() {
            // Take the next configuration (a state and the executed operations), from the lowest level that has any.
            let Some(mut configuration) = self.levels[self.level].pop() else {
                self.level += 1;
                continue;
            };
            if self.spent >= limit {
                self.levels[self.level].push(configuration);
                return false;
            }
            self.spent += 1;

            // Keep a configuration that has executed the returning operation, and free the operation's slot. Advance
            // any other. In both cases, drop a redundant one.
            self.absorb(&mut configuration, space);
            if has(&configuration.done, returning.slot) {
                clear(&mut configuration.done, returning.slot);
                let is_new = self.done.add(configuration.key(), &configuration.used);
                if is_new {
                    self.configurations.push(configuration);
                }
            } else {
                let is_new = self.met.add(configuration.key(), &configuration.used);
                if is_new {
                    self.advance(index, &configuration, space);
                }
            }
        }
        true
    }

    /// Executes all open operations that are possible now and change nothing. No order needs them later.
    fn absorb(&self, configuration: &mut Configuration, space: &mut Space<'_>) {
        for number in &self.live {
            let required = self.timeline.required[*number as usize];
            if required.inert
                && !has(&configuration.done, required.slot)
                && space.step(configuration.state, required.act).is_some()
            {
                set(&mut configuration.done, required.slot);
            }
        }
    }

    /// Adds each configuration that follows from this one by one more operation.
    fn advance(&mut self, index: u64, configuration: &Configuration, space: &mut Space<'_>) {
        // Try each open required operation.
        for i in 0..self.live.len() {
            let required = self.timeline.required[self.live[i] as usize];
            if has(&configuration.done, required.slot) {
                continue;
            }
            if let Some(state) = space.step(configuration.state, required.act) {
                let mut next = configuration.in_state(state);
                set(&mut next.done, required.slot);
                self.push(next);
            }
        }

        // Try one optional operation of each class, if it was called by now and changes the state.
        for (class, optional) in self.timeline.classes.iter().enumerate() {
            let call = optional.calls.get(configuration.used[class] as usize);
            if call.is_none_or(|(call, _)| *call > index) {
                continue;
            }
            let step = space.step(configuration.state, optional.act);
            if let Some(state) = step.filter(|state| *state != configuration.state) {
                let mut next = configuration.in_state(state);
                next.used[class] += 1;
                self.push(next);
            }
        }
    }
}
