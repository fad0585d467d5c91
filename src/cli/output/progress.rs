//! Progress of long work: a bar in a terminal or a web page, and elsewhere a line every ten seconds.
//!
//! Progress goes to standard error, because it depends on the machine. Standard output does not.

#[cfg_attr(target_family = "wasm", path = "progress/no_bar.rs")]
mod bar;

use crate::cli::host::{self, Event};
use crate::cli::output::terminal;
use bar::Bar;
use reports::words::count;
use sim_core::Span;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// The time between two lines if there is no terminal.
const NOW_AND_THEN: Duration = Duration::from_secs(10);
/// The time between two drawings of a bar. It moves even while no part ends.
const REDRAW: Duration = Duration::from_millis(200);

/// A time as an estimate, such as `40 s`, `12 min` or `2.5 h`.
pub(crate) fn rough(time: Duration) -> String {
    match time.as_secs() {
        seconds @ ..100 => format!("{} s", seconds.max(1)),
        seconds @ ..6_000 => format!("{} min", (seconds + 30) / 60),
        seconds => format!("{:.1} h", seconds as f64 / 3_600.0),
    }
}

/// When work ends.
#[derive(Clone, Copy)]
enum Goal {
    Parts(u64),
    Time(Duration),
}

impl Goal {
    /// The speed and the time left. They follow from the average since the start, because slow parts end in bursts.
    fn outlook(self, done: u64, elapsed: Duration) -> String {
        let speed = done as f64 / elapsed.as_secs_f64().max(0.001);
        let so_far = match speed {
            _ if done == 0 => format!("running for {}", rough(elapsed)),
            ..10.0 => format!("{:.1}/min", 60.0 * speed),
            _ => format!("{}/s", count(speed as u64)),
        };
        match self {
            Goal::Parts(all) if done == 0 || done >= all => so_far,
            Goal::Parts(all) => {
                let left = Duration::from_secs(((all - done) as f64 / speed).round() as u64);
                format!("{so_far}, about {} left", rough(left))
            }
            Goal::Time(max) => {
                format!("{so_far}, at most {} left", rough(max.saturating_sub(elapsed)))
            }
        }
    }
}

/// Reports progress where no terminal shows it.
struct Lines {
    quiet: bool,
    /// When the last line was printed.
    last_line_at: Mutex<Duration>,
}

impl Lines {
    fn new(quiet: bool) -> Lines {
        Lines { quiet, last_line_at: Mutex::new(host::now()) }
    }

    /// Prints a line if the last one is long enough ago. A page also gets the name of the work and its counts.
    fn say(&self, (what, done, all): (&str, u64, Option<u64>), words: impl FnOnce() -> String) {
        let Ok(mut last_line_at) = self.last_line_at.try_lock() else { return };
        let pause = if host::page().is_some() { REDRAW } else { NOW_AND_THEN };
        if self.quiet || host::now() < *last_line_at + pause {
            return;
        }
        *last_line_at = host::now();
        match host::page() {
            Some(page) => page.report(&Event::Progress { what, done, all, words: &words() }, &[]),
            None => terminal::note(&words()),
        }
    }
}

/// Progress of work that has a known number of parts, or ends after some time.
pub(crate) struct Progress {
    what: String,
    /// What the parts are, and what a bad one is.
    unit: &'static str,
    failed: &'static str,
    /// Only a terminal has a bar.
    bar: Option<Bar>,
    lines: Lines,
    begun: Duration,
    done: AtomicU64,
    failures: AtomicU64,
    goal: Goal,
}

impl Progress {
    /// Starts work with `all` parts.
    pub(crate) fn new(what: &str, all: u64, quiet: bool) -> Progress {
        Progress::towards(Goal::Parts(all), what, quiet)
    }

    /// Starts `all` searches for planted bugs.
    pub(crate) fn of_searches(what: &str, all: u64, quiet: bool) -> Progress {
        Progress { unit: "searches", failed: "found nothing", ..Progress::new(what, all, quiet) }
    }

    /// Starts work that ends after this time at the latest.
    pub(crate) fn timed(what: &str, max: Span, quiet: bool) -> Progress {
        Progress::towards(Goal::Time(Duration::from_nanos(max.0)), what, quiet)
    }

    fn towards(goal: Goal, what: &str, quiet: bool) -> Progress {
        Progress {
            what: what.to_owned(),
            unit: "runs",
            failed: "failed",
            bar: if quiet { None } else { Bar::towards(goal, what) },
            lines: Lines::new(quiet),
            begun: host::now(),
            done: AtomicU64::new(0),
            failures: AtomicU64::new(0),
            goal,
        }
    }

    /// The time since the start.
    pub(crate) fn elapsed(&self) -> Span {
        Span(u64::try_from((host::now() - self.begun).as_nanos()).unwrap_or(u64::MAX))
    }

    fn counts(&self) -> (&str, u64, Option<u64>) {
        let all = match self.goal {
            Goal::Parts(all) => Some(all),
            Goal::Time(_) => None,
        };
        (&self.what, self.done.load(Ordering::Relaxed), all)
    }

    /// Counts one more finished part.
    pub(crate) fn step(&self, failed: bool) {
        let done = self.done.fetch_add(1, Ordering::Relaxed) + 1;
        let failures =
            self.failures.fetch_add(failed.into(), Ordering::Relaxed) + u64::from(failed);

        if let Some(bar) = &self.bar {
            if failed {
                bar.show(format!("{failures} {}", self.failed));
            } else if done == 1 {
                bar.show(String::new());
            }
            return bar.set_position(done);
        }

        self.lines.say(self.counts(), || {
            let parts = match self.goal {
                Goal::Parts(all) => format!("{} of {}", count(done), count(all)),
                Goal::Time(_) => count(done),
            };
            let outlook = self.goal.outlook(done, host::now() - self.begun);
            format!("{parts} {}, {failures} {}, {outlook}", self.unit, self.failed)
        });
    }

    /// Shows how far a long part has come.
    pub(crate) fn within(&self, words: impl FnOnce() -> String) {
        match &self.bar {
            Some(bar) => bar.show(words()),
            None => self.lines.say(self.counts(), words),
        }
    }

    /// Prints a line above the bar.
    pub(crate) fn note(&self, line: &str) {
        match &self.bar {
            Some(bar) => bar.note(line),
            None if self.lines.quiet => {}
            None => terminal::note(line),
        }
    }

    /// Removes the bar.
    pub(crate) fn clear(&self) {
        self.bar.iter().for_each(Bar::clear);
    }

    /// Prints the number of runs and their speed.
    pub(crate) fn tell_speed(&self, seeds: u64, jobs: usize, virtual_time: Span) {
        if self.lines.quiet {
            return;
        }
        let real = host::now() - self.begun;
        let times = virtual_time.0 as f64 / real.as_nanos().max(1) as f64;
        let speed = match times < 10.0 {
            true => format!("{times:.1} times as fast as real time"),
            false => format!("{} times faster than real time", count(times as u64)),
        };
        terminal::note(&format!(
            "{} run{} in {:.1} s on {jobs} core{}: {} of virtual time, {speed}",
            count(seeds),
            if seeds == 1 { "" } else { "s" },
            real.as_secs_f64(),
            if jobs == 1 { "" } else { "s" },
            reports::words::spelled(virtual_time),
        ));
    }
}

/// Progress of work of unknown length: a line that changes.
pub(crate) struct Counter {
    /// Only a terminal has a bar.
    bar: Option<Bar>,
    lines: Lines,
    begun: Duration,
}

impl Counter {
    /// Starts the work.
    pub(crate) fn new(quiet: bool) -> Counter {
        let bar = if quiet { None } else { Bar::spinner() };
        Counter { bar, lines: Lines::new(quiet), begun: host::now() }
    }

    /// The time since the start.
    pub(crate) fn elapsed(&self) -> Duration {
        host::now() - self.begun
    }

    /// Shows this text in a terminal, and elsewhere prints it every ten seconds.
    pub(crate) fn show(&self, words: impl FnOnce() -> String) {
        match &self.bar {
            Some(bar) => bar.show(words()),
            None => self.lines.say(("", 0, None), words),
        }
    }

    /// Removes the line.
    pub(crate) fn clear(&self) {
        self.bar.iter().for_each(Bar::clear);
    }

    /// Prints the number of runs and their time.
    pub(crate) fn tell_end(&self, runs: u64) {
        if !self.lines.quiet {
            let real = self.elapsed().as_secs_f64();
            terminal::note(&format!("{} runs in {real:.1} s on 1 core", count(runs)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_outlook_has_the_speed_and_the_time_left() {
        let minute = Duration::from_secs(60);
        for (goal, done, text) in [
            (Goal::Parts(64), 0, "running for 60 s"),
            (Goal::Parts(64), 4, "4.0/min, about 15 min left"),
            (Goal::Parts(64), 64, "64.0/min"),
            (Goal::Parts(9_000), 6_000, "100/s, about 30 s left"),
            (Goal::Time(151 * minute), 2, "2.0/min, at most 2.5 h left"),
        ] {
            assert_eq!(goal.outlook(done, minute), text);
        }
    }
}
