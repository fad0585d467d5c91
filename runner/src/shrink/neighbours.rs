//! Draws the neighbours of a scenario: the same failure may occur there with fewer nodes, default settings, earlier
//! faults or fewer elements. A neighbour gets only kinds of fault that the original scenario has.

use super::shrinker::write_and_read;
use super::starting_scenario;
use crate::run::Runner;
use harness::{DynProtocol, Options};
use scenarios::edit::{each_list, named_nodes};
use scenarios::format::{Count, FaultLine, LineLasts, Scenario, What, with_section};
use sim_core::fault::{Fault, Links, Sides, Target, Trouble};
use sim_core::{Chance, NodeId, Rng, Span, SpanRange, Time};
use std::collections::BTreeMap;

/// A node that only talks to itself does not show what a failure means for a cluster.
pub(super) const FEWEST_NODES: u32 = 2;
/// Seeds stay short, because users read and type them.
const SEEDS: u64 = 1_000;
/// The shares of messages that a link fault disturbs: 3 %, 10 % and 30 %.
const RATES: [Chance; 3] = [Chance(30_000_000), Chance(100_000_000), Chance(300_000_000)];

/// The smallest cluster to which a failure may shrink. A Byzantine protocol keeps the size that tolerates one faulty
/// node, because with f = 0 its quorums of f + 1 and 2f + 1 are the same.
pub(super) fn smallest_cluster(protocol: &dyn DynProtocol, options: &Options) -> u32 {
    let sizes = &protocol.info().sizes;
    let tolerant = protocol.info().tolerating(1);
    let is_byzantine =
        sizes.contains(&tolerant) && protocol.contract(options).max_byzantine(tolerant) > 0;
    if is_byzantine { tolerant } else { *sizes.start() }
}

/// The source of neighbours. Their sequence depends only on the scenarios that it gets.
pub(super) struct Neighbours<'a> {
    runner: &'a Runner<'a>,
    /// The failure before its reduction. It supplies other faults and operations.
    original: &'a Scenario,
    /// The settings and faults of other seeds of the runner.
    siblings: BTreeMap<u64, Scenario>,
    /// The earlier answers of `allows_nodes`.
    valid_clusters: BTreeMap<String, bool>,
    rng: Rng,
}

impl<'a> Neighbours<'a> {
    pub(crate) fn new(runner: &'a Runner<'a>, original: &'a Scenario) -> Self {
        Neighbours {
            runner,
            original,
            siblings: BTreeMap::new(),
            valid_clusters: BTreeMap::new(),
            rng: Rng::named(0, 0),
        }
    }

    /// Draws a period of the original run or of another seed, moved to the start, usually in a smaller cluster.
    pub(crate) fn excerpt(&mut self, longest: Span) -> Scenario {
        let mut scenario = if self.one_in(2) { self.original.clone() } else { self.sibling() };
        scenario.seed = Some(self.rng.below(SEEDS));

        // Choose the period, and thin out the requests of the clients.
        let length = self.rng.within(Span(longest.0 / 8), longest).in_tenths();
        let start = self.rng.below(scenario.duration.0.saturating_sub(length.0) + 1);
        let sparseness = 1 << self.rng.below(4);
        if let Some(operations) = &mut scenario.operations {
            let period = start..start + 3 * length.0;
            operations
                .retain(|operation| period.contains(&operation.at.0) && self.one_in(sparseness));
        } else {
            let SpanRange { from, to } = scenario.clients.think;
            scenario.clients.think = SpanRange { from: from * sparseness, to: to * sparseness };
        }

        // Drop the faults that are over before the period starts.
        scenario.messages.retain(|message| message.at.0 >= start);
        scenario
            .faults
            .retain(|line| line.lasts.given().is_none_or(|lasts| line.at.from.0 + lasts.0 > start));

        // Move the period to time zero, at the same or at twice the speed.
        let speed = 1 + self.rng.below(2);
        scenario.map_times(&|time| time.saturating_sub(start) / speed);
        scenario.end_at(length.min(scenario.duration));

        if !self.one_in(4) {
            self.remove_nodes(&mut scenario);
        }
        if self.one_in(3) {
            self.reset_options(&mut scenario);
        }
        scenario
    }

    /// Returns the scenario after a few random changes.
    pub(crate) fn near(&mut self, parent: &Scenario) -> Scenario {
        let mut scenario = parent.clone();

        // Sometimes lengthen the run to 1.5 times its last event, to leave room for a fault after the last operation.
        if self.one_in(4) {
            let last = scenario.times().into_iter().max().unwrap_or_default();
            let longer = Span(last + last / 2).in_tenths();
            scenario.duration = longer.min(self.original.duration).max(parent.duration);
        }

        // Two of three neighbours get another seed.
        let has_other_seed = !self.one_in(3);
        if has_other_seed {
            scenario.seed = Some(self.rng.below(SEEDS));

            // Usually drop the list of messages or draw a new one, because it names other messages with another seed.
            match self.rng.below(4) {
                0 => {}
                1 => scenario.messages.clear(),
                _ => self.randomize_messages(&mut scenario),
            }
            scenario = scenario.with_used_clients().unwrap_or(scenario);
        }

        // Make one to four changes. Those that make the run smaller or earlier are the most likely.
        for _ in 0..=self.rng.below(4) {
            match self.rng.below(19) {
                0..=1 => self.remove_nodes(&mut scenario),
                2..=5 => self.move_earlier(&mut scenario),
                6..=7 => self.remove_fault(&mut scenario),
                8 => self.remove_operations(&mut scenario),
                9 => self.reset_options(&mut scenario),
                10 => self.reset_settings(&mut scenario),
                11 => self.change_target(&mut scenario),
                12 => self.draw_other_fault(&mut scenario),
                13 => self.move_fault(&mut scenario),
                14 => self.move_operation(&mut scenario),
                15 => self.draw_other_fault(&mut scenario),
                16 => self.change_client(&mut scenario),
                17 => self.replace_losses_by_cut(parent, &mut scenario),
                _ => self.change_operation(&mut scenario),
            }
        }

        if has_other_seed {
            scenario.number_faults();
        }
        scenario
    }

    fn sibling(&mut self) -> Scenario {
        // Drawing a seed takes longer than a short run, so each one is used several times.
        let known = self.siblings.len() as u64;
        let seed = if self.one_in(4) { known } else { self.rng.below(known + 1) };
        let draw = || starting_scenario(self.runner, &self.runner.case(seed), "");
        self.siblings.entry(seed).or_insert_with(draw).clone()
    }

    fn one_in(&mut self, count: u64) -> bool {
        self.rng.below(count) == 0
    }

    fn index_in<T>(&mut self, list: &[T]) -> Option<usize> {
        (!list.is_empty()).then(|| self.rng.index(list.len()))
    }

    fn time_in(&mut self, scenario: &Scenario) -> Span {
        Span(self.rng.below(scenario.duration.0 + 1))
    }

    fn remove_nodes(&mut self, scenario: &mut Scenario) {
        let min = FEWEST_NODES
            .max(smallest_cluster(self.runner.protocol(), &scenario.subjects[0].options));
        let nodes = scenario.node_count();
        if nodes <= min {
            return;
        }

        // Most failures need a cluster that tolerates one fault.
        let usual = self.runner.protocol().info().tolerating(1);
        let mut fewer = min + self.rng.below(u64::from(nodes - min)) as u32;
        if (min..nodes).contains(&usual) && !self.one_in(3) {
            fewer = usual;
        }
        if !self.allows_nodes(scenario, fewer) {
            return;
        }

        // Faults and operations must not name a node that is gone.
        if let Some(operations) = &mut scenario.operations {
            operations.retain(|operation| fits(&operation.op, fewer));
        }
        if let Some(smaller) = scenario.with_nodes(fewer) {
            *scenario = smaller;
        }
        scenario.faults.retain_mut(|line| has_targets_within(line, fewer, u32::MAX));
    }

    /// Whether the options and the sites are valid with this number of nodes. A protocol may rely on that.
    fn allows_nodes(&mut self, scenario: &Scenario, nodes: u32) -> bool {
        let subject = &scenario.subjects[0];
        let options = self.runner.protocol().format().write_options(&subject.options);
        let key =
            format!("{nodes} {options:?} {:?}", sim_core::sites::Sites::of(&scenario.network));

        *self.valid_clusters.entry(key).or_insert_with(|| {
            let mut cluster =
                Scenario { nodes: Count::N(nodes), operations: None, ..scenario.clone() };
            cluster.faults.clear();
            cluster.messages.clear();
            write_and_read(&cluster, &self.runner.catalogue).is_ok()
        })
    }

    /// Speeds up the whole scenario, or cuts a period out of it.
    fn move_earlier(&mut self, scenario: &mut Scenario) {
        if self.one_in(4) {
            let tenths = 1 + self.rng.below(9);
            return scenario.map_times(&|time| time / 10 * tenths);
        }

        // A random time most likely lies in a long pause.
        let times = scenario.times();
        let inside = self.rng.below(times.iter().max().map_or(1, |last| last + 1));
        let start = times.iter().copied().filter(|time| *time < inside).max().unwrap_or(0);
        let end = times.iter().copied().filter(|time| *time >= inside).min().unwrap_or(start);
        let pause = self.rng.below(end - start + 1) >> self.rng.below(4);
        let removed = end - start - pause;
        scenario.map_times(&|time| if time >= end { time - removed } else { time });
    }

    fn remove_fault(&mut self, scenario: &mut Scenario) {
        if let Some(index) = self.index_in(&scenario.faults) {
            scenario.faults.remove(index);
        }
    }

    fn remove_operations(&mut self, scenario: &mut Scenario) {
        let Some(operations) = &mut scenario.operations else { return };
        let Some(start) = self.index_in(operations) else { return };

        let count = 1 + self.rng.index(operations.len().div_ceil(2));
        operations.drain(start..operations.len().min(start + count));
    }

    /// Resets all options of the protocol or some of them, except planted bugs.
    fn reset_options(&mut self, scenario: &mut Scenario) {
        let mut keys = self.runner.protocol().format().write_options(&scenario.subjects[0].options);
        let rarity = 1 + self.rng.below(3);
        keys.retain(|key, _| key == "bugs" || !self.one_in(rarity));

        if let Some(options) =
            with_section(&keys, |table| self.runner.protocol().format().read_options(table).ok())
        {
            scenario.subjects[0].options = options;
        }
    }

    fn reset_settings(&mut self, scenario: &mut Scenario) {
        scenario.clocks = Default::default();
        if self.one_in(2) {
            scenario.costs = Default::default();
        }
        if self.one_in(2) && !scenario.network.has_sites() {
            scenario.network = Default::default();
        }
    }

    /// Aims one list of targets at a single node.
    fn change_target(&mut self, scenario: &mut Scenario) {
        let Some(index) = self.index_in(&scenario.faults) else { return };
        let node = NodeId(self.rng.below(scenario.node_count().into()) as u32);
        let options = &scenario.subjects[0].options;
        let hosts = scenarios::services::Hosts::of(
            scenario,
            self.runner.protocol(),
            options,
            scenario.node_count(),
        );
        let What::Fixed(fault) = &mut scenario.faults[index].what else { return };
        if hosts.spared(self.runner.scenario).contains(&node) {
            return;
        }

        if let Fault::Cut { sides } = fault {
            sides.groups = vec![vec![Target::Node(node)], vec![Target::Rest]];
        } else if let Some(targets) = fault.nodes() {
            *targets = vec![Target::Node(node)];
        }
    }

    /// One fault of the original run may do the work of several faults or operations.
    fn draw_other_fault(&mut self, scenario: &mut Scenario) {
        let Some(index) = self.index_in(&self.original.faults) else { return };
        let mut line = self.original.faults[index].clone();
        if !has_targets_within(&mut line, scenario.node_count(), scenario.clients.count) {
            return;
        }

        if self.one_in(3) {
            self.remove_operations(scenario);
        }
        for _ in 0..self.rng.below(3) {
            self.remove_fault(scenario);
        }

        line.at = SpanRange::exactly(self.time_in(scenario));
        scenario.add_fault(line);
    }

    fn move_fault(&mut self, scenario: &mut Scenario) {
        let Some(index) = self.index_in(&scenario.faults) else { return };
        let time = self.time_in(scenario);

        let line = &mut scenario.faults[index];
        if line.lasts.given().is_some() && self.one_in(2) {
            line.lasts = LineLasts::For(SpanRange::exactly(time.max(Span(1))));
        } else {
            line.at = SpanRange::exactly(time);
        }
    }

    fn move_operation(&mut self, scenario: &mut Scenario) {
        let time = self.time_in(scenario);
        let Some(operations) = &mut scenario.operations else { return };
        let Some(index) = self.index_in(operations) else { return };

        operations[index].at = Time(time.0);
        operations[index].draws = None;
        operations.sort_by_key(|operation| operation.at);
    }

    fn change_client(&mut self, scenario: &mut Scenario) {
        let Some(operations) = &mut scenario.operations else { return };
        let Some(index) = self.index_in(operations) else { return };

        operations[index].client = operations[self.rng.index(operations.len())].client;
        // The client then asks another node first.
        operations[index].draws = None;
    }

    /// One cut is easier to read than a series of lost messages.
    fn replace_losses_by_cut(&mut self, parent: &Scenario, scenario: &mut Scenario) {
        let Some(index) = self.index_in(&parent.messages) else { return };
        let message = parent.messages[index];
        if message.what != Trouble::Lost || !self.has_cuts() {
            return;
        }

        let groups = vec![vec![Target::Node(message.from)], vec![Target::Node(message.to)]];
        let mut line = lasting(Fault::Cut { sides: Sides { groups, one_way: self.one_in(2) } });
        line.at = SpanRange::exactly(Span(message.at.0).min(scenario.duration));
        if has_targets_within(&mut line, scenario.node_count(), scenario.clients.count) {
            scenario.messages.retain(|listed| listed.what != Trouble::Lost);
            scenario.calm_network();
            scenario.add_fault(line);
        }
    }

    fn has_cuts(&self) -> bool {
        let scenarios = self.siblings.values().chain([self.original]);
        let mut faults = scenarios.flat_map(|scenario| &scenario.faults);
        faults.any(|line| matches!(line.what, What::Fixed(Fault::Cut { .. })))
    }

    /// A plain write can often replace a rare operation, such as a change of members.
    fn change_operation(&mut self, scenario: &mut Scenario) {
        let nodes = scenario.node_count();
        let supply = self.original.operations.as_deref().unwrap_or_default();
        let Some(operations) = &mut scenario.operations else { return };

        if let Some(index) = self.index_in(operations)
            && let Some(source) = self.index_in(supply)
            && fits(&supply[source].op, nodes)
        {
            operations[index].op.clone_from(&supply[source].op);
        }
    }

    /// Replaces the list of disturbed messages by link faults that do the same to random messages.
    fn randomize_messages(&mut self, scenario: &mut Scenario) {
        let mut troubles = BTreeMap::new();
        for message in std::mem::take(&mut scenario.messages) {
            troubles.insert(message.what.kind(), message.what);
        }

        for trouble in troubles.into_values() {
            let of = Links::All.into();
            let rate = RATES[self.rng.index(RATES.len())];
            let by = SpanRange { from: Span(trouble.span().0 / 8), to: trouble.span() };
            let fault = match trouble {
                Trouble::Lost => Fault::Loss { of, rate },
                Trouble::Damaged => Fault::Corrupt { of, rate },
                Trouble::Late(_) => Fault::Delay { of, by },
                Trouble::HeldBack(_) => Fault::Reorder { of, rate, by },
                Trouble::Again(_) => Fault::Duplicate { of, rate, by: None },
                Trouble::Stale(_) => Fault::Duplicate { of, rate, by: Some(by) },
            };
            scenario.add_fault(lasting(fault));
        }
    }
}

/// A fault from the start until all faults heal.
fn lasting(fault: Fault) -> FaultLine {
    FaultLine {
        id: 0,
        nth: 1,
        at: SpanRange::default(),
        on: None,
        what: What::Fixed(fault),
        lasts: LineLasts::UntilHealed,
        repeat: None,
        name: None,
    }
}

fn fits(operation: &str, nodes: u32) -> bool {
    named_nodes(operation).all(|number| number <= nodes)
}

/// Whether all nodes and clients that a fault names exist.
fn has_targets_within(line: &mut FaultLine, nodes: u32, clients: u32) -> bool {
    let mut all_exist = true;
    each_list(line, &mut |targets| {
        for target in targets {
            if let Target::Node(id) = target {
                let count = if id.is_client() { clients } else { nodes };
                all_exist &= id.index() < count as usize;
            }
        }
    });
    all_exist
}
