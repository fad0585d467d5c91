//! The state of a node: its process, its clock, its timers and its disk.

use crate::calls::Called;
use sim_core::drive::handlers::Output;
use sim_core::{NodeId, Span, Time};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Node {
    pub id: NodeId,
    /// None if it is down, or if it waits for a sync that never ends, so that it can only crash.
    pub process: Option<u32>,
    pub is_down: bool,
    pub timing: Timing,
    /// The clock stands still, and jumps to the end of each timer that expires.
    pub clock: Time,
    /// In the order in which they were set. None if no timer may expire any more: they then make no difference.
    pub timers: Option<Vec<Timer>>,
    /// None if no node may crash any more.
    pub disk: Option<Disk>,
}

/// What matters of the timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Timing {
    /// The order in which they were set, and their lengths.
    Order,
    /// Their ends. Each has its earliest one.
    Ends,
    /// Only which ones are set.
    Names,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Timer {
    name: u32,
    /// The shortest and the longest time that it can have.
    times: [Span; 2],
    end: Time,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Disk {
    /// The records with their files, sorted by file.
    stored: Vec<(u16, u32)>,
    /// The writes that are not synced: the file, the records, and whether they replace it.
    pub buffer: Vec<(u16, Vec<u32>, bool)>,
    pub crashes: u32,
}

impl Disk {
    fn store(&mut self) {
        for (file, records, replaces) in self.buffer.drain(..) {
            self.stored.retain(|(other, _)| !replaces || *other != file);
            let end = self.stored.partition_point(|(other, _)| *other <= file);
            self.stored.splice(end..end, records.into_iter().map(|record| (file, record)));
        }
    }

    /// A crash that keeps this many writes of the buffer.
    pub(crate) fn crash(&mut self, keeps: usize) {
        self.buffer.truncate(keeps);
        self.store();
        self.crashes += 1;
    }

    pub(crate) fn records(&self) -> Vec<u32> {
        self.stored.iter().map(|(_, record)| *record).collect()
    }
}

impl Node {
    pub(crate) fn new(id: NodeId, timing: Timing) -> Node {
        Node {
            id,
            process: None,
            is_down: false,
            timing,
            clock: Time::ZERO,
            timers: Some(Vec::new()),
            disk: Some(Disk::default()),
        }
    }

    /// The timers that can expire next. One cannot overtake an earlier one that is no longer than itself.
    pub(crate) fn next_timers(&self) -> Vec<u32> {
        let all = self.timers.as_deref().unwrap_or_default();
        let is_free = |index: &usize| match self.timing {
            Timing::Ends => all[*index].end <= self.deadline(),
            _ => all[..*index].iter().all(|earlier| earlier.times[1] > all[*index].times[0]),
        };
        (0..all.len()).filter(is_free).map(|index| all[index].name).collect()
    }

    /// With [`Timing::Ends`]: the time by which a timer must expire.
    pub(crate) fn deadline(&self) -> Time {
        let latest = |timer: &Timer| timer.end + Span(timer.times[1].0 - timer.times[0].0);
        self.timers.iter().flatten().map(latest).fold(Time::NEVER, Time::min).max(self.clock)
    }

    /// Forgets what does not matter of the timers.
    pub(crate) fn time_by(&mut self, timing: Timing) {
        self.timing = timing;
        let Some(all) = self.timers.as_mut().filter(|_| timing != Timing::Order) else { return };
        all.sort_by_key(|timer| timer.name);
        for timer in all.iter_mut().filter(|_| timing == Timing::Names) {
            (timer.times, timer.end) = ([Span::ZERO; 2], Time::ZERO);
        }
    }

    pub(crate) fn expire(&mut self, name: u32) {
        let ends =
            self.timers.iter().flatten().filter(|timer| timer.name == name).map(|timer| timer.end);
        self.clock = ends.fold(self.clock, Time::max);
        self.cancel(name);
    }

    fn cancel(&mut self, name: u32) {
        self.timers.iter_mut().for_each(|all| all.retain(|timer| timer.name != name));
    }

    /// Carries out the effects of a step, and returns those that leave the node. Unless its `syncs` end, the node
    /// stops at the first one that has something to store.
    pub(crate) fn apply<'a>(&mut self, called: &'a Called, syncs: bool) -> Vec<&'a Output> {
        let mut leaving = Vec::new();
        let mut times = called.times.iter();
        for output in &called.outputs {
            match (output, &mut self.disk) {
                (&Output::SetTimer { timer, after }, _) => {
                    let times = *times.next().expect("one for each timer");
                    self.set_timer(timer, after, times);
                }
                (Output::CancelTimer { timer }, _) => self.cancel(*timer),

                // Writes wait in the buffer. A sync either stores them or never ends.
                (Output::Write { file, records, replaces }, Some(disk)) => {
                    disk.buffer.push((*file, records.clone(), *replaces));
                }
                (Output::Sync, Some(disk)) if syncs => disk.store(),
                (Output::Sync, Some(disk)) if !disk.buffer.is_empty() => self.process = None,
                (Output::Write { .. } | Output::Sync, _) => {}

                // A node that has stopped in a sync emits only what does not wait for the disk.
                (Output::Send { goes_ahead_of_disk: true, .. } | Output::Propose { .. }, _) => {
                    leaving.push(output)
                }
                _ if self.process.is_some() => leaving.push(output),
                _ => {}
            }
        }

        self.sort_timers(&called.outputs);
        self.time_by(self.timing);
        leaving
    }

    /// Sets a timer, and replaces an earlier one of the same name. `times` are its shortest and longest durations.
    fn set_timer(&mut self, name: u32, after: Span, times: [Span; 2]) {
        self.cancel(name);
        let [shortest, _] = times;
        let after = if self.timing == Timing::Ends { shortest } else { after };
        if let Some(timers) = &mut self.timers {
            timers.push(Timer { name, times, end: self.clock + after });
        }
    }

    /// Sorts the timers that a step has set by their lengths, because they start together. A stopped node has none.
    fn sort_timers(&mut self, outputs: &[Output]) {
        let Some(timers) = &mut self.timers else { return };
        if self.process.is_none() {
            return timers.clear();
        }
        let is_new = |name: u32| {
            outputs
                .iter()
                .any(|output| matches!(output, Output::SetTimer { timer, .. } if *timer == name))
        };
        timers.sort_by_key(|timer| is_new(timer.name).then_some(timer.times[0]));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The timers that can expire first after these steps. Each timer is named after its milliseconds.
    fn first(steps: &[&[u32]]) -> Vec<u32> {
        let mut node = Node { process: Some(0), ..Node::new(NodeId(0), Timing::Order) };
        let time = |ms: &u32| Span::millis((*ms).into());
        for step in steps {
            let outputs =
                step.iter().map(|ms| Output::SetTimer { timer: *ms, after: time(ms) }).collect();
            let times = step.iter().map(|ms| [time(ms); 2]).collect();
            node.apply(&Called { number: 0, draws: 0, process: Some(0), outputs, times }, true);
        }
        node.next_timers()
    }

    #[test]
    fn a_longer_timer_expires_first_only_if_an_earlier_step_has_set_it() {
        assert_eq!(first(&[&[200], &[100]]), [200, 100]);
        assert_eq!(first(&[&[200, 100]]), [100]);
        assert_eq!(first(&[&[100], &[200]]), [100]);
    }
}
