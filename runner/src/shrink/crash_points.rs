//! Replaces the lucky time of a crash by the crash point that it has hit. A point is still there after an edit.

use super::shrinker::Shrinker;
use crate::run::Extras;
use scenarios::edit::each_list;
use scenarios::format::{Scenario, Wait};
use sim_core::fault::Target;
use sim_core::foreign::CRASH_POINT;
use sim_core::{Span, SpanRange};

/// The most crashes that are looked at, from the last one, and the most points that are tried for each.
const CRASHES: usize = 2;
const POINTS: usize = 16;

/// A time is not lucky if the crash can come this much earlier.
const EARLIER: [Span; 2] = [Span::millis(7), Span::millis(23)];

/// A crash waits for its point from this long before its old time.
const AHEAD: Span = Span::millis(20);

/// The point can come after the old time, and the violation with it.
const LATER: Span = Span::millis(500);

fn move_back(scenario: &mut Scenario, index: usize, by: Span) {
    let at = &mut scenario.faults[index].at;
    *at = SpanRange::exactly(Span(at.from.0.saturating_sub(by.0)));
}

/// The scenario in which one crash waits for a point.
fn at_point(scenario: &Scenario, index: usize, name: &str) -> Scenario {
    let mut scenario = scenario.clone();
    let mut by = Vec::new();
    move_back(&mut scenario, index, AHEAD);
    scenario.duration += LATER;

    let line = &mut scenario.faults[index];
    each_list(line, &mut |targets| match targets[..] {
        [Target::Node(_)] => by.clone_from(targets),
        [Target::Random] => *targets = vec![Target::Doer],
        _ => {}
    });

    line.on = Some(Wait {
        event: format!("{CRASH_POINT} {name}"),
        by,
        nth: 1,
        after: SpanRange::default(),
        before: false,
    });
    scenario
}

impl Shrinker<'_> {
    /// Lets the last crashes wait for a crash point, if they only work at their exact time.
    pub(super) fn prefer_crash_points(&mut self) {
        let faults = self.best.faults.iter().enumerate().rev();
        let timed = faults.filter(|(_, line)| line.what.kind().is_crash() && line.on.is_none());
        for index in Vec::from_iter(timed.map(|(index, _)| index).take(CRASHES)) {
            if self.is_spent() || !self.is_lucky(index) {
                continue;
            }
            for name in self.points(index) {
                if self.keep(at_point(&self.best, index, &name)) {
                    break;
                }
            }
        }
    }

    /// Whether the violation is gone if this crash comes a little earlier.
    fn is_lucky(&mut self, index: usize) -> bool {
        EARLIER.into_iter().any(|by| {
            let mut moved = self.best.clone();
            move_back(&mut moved, index, by);
            self.runs += 1;
            self.rig
                .try_out(&moved, Extras::default())
                .is_none_or(|ran| !self.rig.is_wanted(&ran.outcome))
        })
    }

    /// Machines name their points only while a crash waits for one. The most likely ones are first.
    fn points(&mut self, index: usize) -> Vec<String> {
        self.runs += 1;
        let waiting = at_point(&self.best, index, "that no program has");
        let Some(ran) = self.rig.try_out(&waiting, Extras::default()) else { return Vec::new() };

        let mut names =
            Vec::from_iter(ran.outcome.notes.reached_crash_points().into_iter().flatten().cloned());
        let mut own = String::new();
        each_list(&mut self.best.faults[index].clone(), &mut |targets| {
            if let [Target::Node(node)] = targets[..] {
                own = format!(" in {node}");
            }
        });

        // The point before a call is almost the one after the call before.
        names.sort_by_key(|name| {
            (
                sim_core::stored_text::is_at_start_or_stop(name),
                !name.contains(&own),
                !name.starts_with("after"),
            )
        });
        names.truncate(POINTS);
        names
    }
}
