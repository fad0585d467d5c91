//! Simpler text for the remaining scenario: rounder times, shorter faults, fewer targets, default options.

use super::shrinker::Shrinker;
use scenarios::edit::each_list;
use scenarios::format::{LineLasts, Scenario, What, with_section};
use sim_core::fault::{About, DiskLoss, Disturbance, Fault, Targets};
use sim_core::settings::NetworkSettings;
use sim_core::{Span, SpanRange, Time};

/// Numbers are rounded to multiples of these. The coarsest one that keeps the violation is used.
const STEPS: [Span; 9] = [
    Span::secs(1),
    Span::millis(500),
    Span::millis(100),
    Span::millis(50),
    Span::millis(10),
    Span::millis(5),
    Span::millis(1),
    Span::micros(100),
    Span::micros(10),
];
/// Up to this number of operations or messages, their numbers are rounded one by one.
const FEW: usize = 16;
/// `STEPS` and `FEW` for real servers.
const STEPS_FOR_SERVERS: [Span; 3] = [Span::secs(1), Span::millis(100), Span::millis(10)];
const FEW_FOR_SERVERS: usize = 4;

impl Shrinker<'_> {
    /// Everything that fewer or simpler keys can express.
    pub(super) fn simplify(&mut self) {
        if !self.runs_servers() {
            self.reset_settings();
            self.reset_options();
        }
        self.plain_draws();
        for index in 0..self.best.faults.len() {
            self.simplify_fault(index);
        }
        self.rounder_operations();
        self.rounder_messages();
        self.keep_with(Scenario::number_faults);
        self.shorter();
        if self.runs_servers() {
            self.default_settings_together();
        }
    }

    fn few(&self) -> usize {
        if self.runs_servers() { FEW_FOR_SERVERS } else { FEW }
    }

    /// Other settings need a new start of real servers, so they get only two runs.
    fn default_settings_together(&mut self) {
        self.keep_with(|s| (s.network, s.clocks, s.costs) = Default::default());
        if self.best.operations.is_some() || self.best.clients.count == 0 {
            self.keep_with(|s| (s.clients.operations, s.clients.interval) = (0, None));
        }
    }

    /// Default settings for the network, disks and clocks.
    fn reset_settings(&mut self) {
        self.keep_with(|s| s.network = NetworkSettings::default());
        self.keep_with(|s| s.network.bandwidth = None);
        self.keep_with(|s| s.network.remove_sites());
        self.keep_with(|s| s.network.transport = Default::default());
        self.keep_with(|s| s.network.delay = Default::default());
        self.keep_with(|s| s.clocks = Default::default());
        self.keep_with(|s| s.clocks.skew = Span::ZERO);
        self.keep_with(|s| s.clocks.drift_ppm = 0);
        self.keep_with(|s| s.costs = Default::default());

        // With less time, the tests of a correct application fail too.
        if !self.is_application() {
            self.keep_with(|s| s.recovery_time = None);
        }

        if self.best.operations.is_some() || self.best.clients.count == 0 {
            self.keep_with(|s| s.clients.operations = 0);
            self.keep_with(|s| s.clients.interval = None);
            self.keep_with(|s| s.clients.think = SpanRange::millis(5, 15));
        }
        self.keep_with(|s| s.clients.timeout = Span::millis(500));
        self.keep_with(|s| s.clients.patience = Span::secs(5));
    }

    /// Default options of the protocol and of the load, key by key, except planted bugs.
    fn reset_options(&mut self) {
        let Some(protocol) = self.rig.catalogue.get(&self.best.subjects[0].protocol) else {
            return;
        };
        let written = protocol.format().write_options(&self.best.subjects[0].options);
        // With other arguments, a program or a server would be another system.
        let is_external = protocol.contract(&self.best.subjects[0].options).external().is_some();
        for key in written.keys().filter(|key| *key != "bugs" && !is_external) {
            let mut fewer = protocol.format().write_options(&self.best.subjects[0].options);
            fewer.remove(key);
            if let Some(options) = with_section(&fewer, |v| protocol.format().read_options(v).ok())
            {
                self.keep_with(|s| s.subjects[0].options = options);
            }
        }

        // Do the same for the options of the load.
        let Some(load) = self.best.clients.load.clone() else { return };
        let own = |scenario: &Scenario| {
            let options = scenario.subjects[0].load.as_ref();
            options.map(|options| protocol.format().write_load(&load, options)).unwrap_or_default()
        };
        for key in own(&self.best).keys() {
            let mut fewer = own(&self.best);
            fewer.remove(key);
            if let Some(options) =
                with_section(&fewer, |v| protocol.format().read_load(&load, v).ok())
            {
                self.keep_with(|s| s.subjects[0].load = Some(options));
            }
        }
    }

    /// Operations whose random state follows from their time, if possible.
    fn plain_draws(&mut self) {
        let plain = |scenario: &mut Scenario| {
            scenario.operations.iter_mut().flatten().for_each(|written| written.draws = None);
        };
        let count = self.best.operations.as_ref().map_or(0, Vec::len);
        if self.keep_with(plain) || count > self.few() {
            return;
        }

        for index in 0..count {
            self.keep_with(|s| {
                s.operations
                    .iter_mut()
                    .flatten()
                    .skip(index)
                    .take(1)
                    .for_each(|operation| operation.draws = None);
            });
        }
    }

    /// Simplifies one fault: its targets, its arguments, how long it lasts, and when it starts.
    fn simplify_fault(&mut self, index: usize) {
        self.remove_targets(index);
        self.keep_with(|s| plain_fault(&mut s.faults[index].what));
        self.keep_with(|s| {
            if let What::Fixed(Fault::Crash { disk, .. }) = &mut s.faults[index].what {
                *disk = DiskLoss::Synced;
            }
        });

        // A fault that lasts until all heal needs no duration. Otherwise, shorten it.
        if !self.best.faults[index].what.kind().is_lie() {
            self.keep_with(|s| s.faults[index].lasts = LineLasts::UntilHealed);
        }
        if let Some(lasts) = self.best.faults[index].lasts.given() {
            let set = |s: &mut Scenario, span| {
                s.faults[index].lasts = LineLasts::For(SpanRange::exactly(span));
            };
            self.shorten_time(lasts, &set);
        }

        self.round_start(index);
    }

    /// Rounds the start of a fault. For a fault that waits for an event, rounds the delay after that event.
    fn round_start(&mut self, index: usize) {
        if self.best.faults[index].on.is_none() {
            let at = self.best.faults[index].at.from;
            self.round_time(at, &|s, span| s.faults[index].at = SpanRange::exactly(span));
            return;
        }

        self.keep_with(|s| s.faults[index].at = SpanRange::default());
        let after = self.best.faults[index].on.as_ref().map_or(Span::ZERO, |on| on.after.from);
        self.round_time(after, &|s, span| {
            if let Some(on) = &mut s.faults[index].on {
                on.after = SpanRange::exactly(span);
            }
        });
    }

    /// Removes nodes that a fault does not need to affect.
    fn remove_targets(&mut self, index: usize) {
        let lists = self.lists(index);
        for list in 0..lists.len() {
            let mut target = 0;
            while self.lists(index)[list].len() > 1 && target < self.lists(index)[list].len() {
                let gone = self.keep_with(|s| {
                    let mut nth = 0;
                    each_list(&mut s.faults[index], &mut |targets| {
                        if nth == list {
                            targets.remove(target);
                        }
                        nth += 1;
                    });
                });
                target += usize::from(!gone);
            }
        }
    }

    fn lists(&self, index: usize) -> Vec<Targets> {
        let mut lists = Vec::new();
        each_list(&mut self.best.faults[index].clone(), &mut |targets| lists.push(targets.clone()));
        lists
    }

    fn rounder_operations(&mut self) {
        let operations = self.best.operations.clone().unwrap_or_default();
        if operations.len() > self.few() {
            return;
        }
        for (index, written) in operations.iter().enumerate() {
            self.round_time(Span(written.at.0), &|s, span| {
                if let Some(operation) = s.operations.iter_mut().flatten().nth(index) {
                    operation.at = Time(span.0);
                }
            });
        }

        self.keep_with(|s| {
            s.operations.iter_mut().for_each(|all| all.sort_by_key(|written| written.at));
        });
    }

    fn rounder_messages(&mut self) {
        if self.best.messages.len() > self.few() {
            return;
        }
        for index in 0..self.best.messages.len() {
            self.keep_with(|s| s.messages[index].nth = 1);
            let Disturbance { at, what, .. } = self.best.messages[index];
            self.round_time(Span(at.0), &|s, span| s.messages[index].at = Time(span.0));
            self.shorten_time(what.span(), &|s, span| {
                s.messages[index].what = what.with_span(span);
            });
        }
    }

    /// The roundest number near this one that keeps the violation.
    fn round_time(&mut self, span: Span, set: &dyn Fn(&mut Scenario, Span)) {
        let steps = if self.runs_servers() { &STEPS_FOR_SERVERS[..] } else { &STEPS };
        for &step in steps {
            if span.0.is_multiple_of(step.0) {
                return;
            }
            let down = Span(span.0 / step.0 * step.0);
            for near in [down, down + step] {
                if near > Span::ZERO && self.keep_with(|scenario| set(scenario, near)) {
                    return;
                }
            }
        }
    }

    /// A shorter and rounder time that keeps the violation.
    fn shorten_time(&mut self, mut span: Span, set: &dyn Fn(&mut Scenario, Span)) {
        let min = Span::millis(if self.runs_servers() { 200 } else { 1 });
        while span > min && self.keep_with(|scenario| set(scenario, Span(span.0 / 2))) {
            span = Span(span.0 / 2);
        }
        self.round_time(span, set);
    }

    /// The shortest time, in tenths of a second, that keeps the violation.
    fn shorter(&mut self) {
        let last = self.best.last_fault().unwrap_or_default();
        let end = self.best.duration;
        let ends = [last.in_tenths(), Span(end.0 / 4).in_tenths(), Span(end.0 / 2).in_tenths()];
        for end in ends.into_iter().filter(|shorter| *shorter < end) {
            if end >= last && end > Span::ZERO && self.keep_with(|scenario| scenario.duration = end)
            {
                return;
            }
        }

        self.round_time(self.best.duration, &|s, span| {
            if s.faults.iter().all(|line| line.at.to <= span) {
                s.duration = span;
            }
        });
    }
}

/// The simplest form of a fault: Byzantine behaviour that affects all receivers and all messages.
fn plain_fault(what: &mut What) {
    if let What::Fixed(Fault::Lie { about, .. }) = what {
        *about = About { rate: sim_core::Chance::ALWAYS, ..About::default() };
    }
}
