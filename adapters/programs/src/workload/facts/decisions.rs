//! The values that nodes have decided.

use super::proposals::{Origin, Proposals};
use super::terms::{Baseline, Terms, include};
use super::{Algorithm, Facts, Incarnations, Numbers};
use crate::json::quoted;
use checkers::liveness::CatchUp;
use checkers::properties::{AGREEMENT, EXACTLY_ONCE};
use checkers::safety::Agreement;
use sim_core::drive::replay::text_hash;
use sim_core::{NodeId, Property, Time};

pub(crate) const VALIDITY: Property =
    Property::safety("validity", "only proposed values are decided");
/// The models call it `exactly-once`, but for servers that name belongs to the load `queue`.
pub(crate) const APPLIED_ONCE: Property =
    Property::safety("applied-once", "a node applies each request from `typing` at most once");

/// This many values that all are typed numbers are no coincidence.
const TYPED_NUMBERS: usize = 5;

#[derive(Default)]
pub(crate) struct Decisions {
    checker: Agreement,
    catch_up: Option<CatchUp>,
    numbers: Numbers,
    /// In the order of their first decisions.
    pub slots: Vec<Slot>,
    values: Numbers,
    pub count: u64,
    /// When a slot last got a value that counts as progress.
    pub last_progress: Time,
    pub last_progress_slot: Option<u64>,
    pub proposals: Proposals,
    /// The value that a log decides without a proposal, without its digits.
    no_op: Option<String>,
    /// Two lines of a slot that differ only after their values, and whether that part continues a list.
    unequal_lines: Vec<String>,
    has_cut_batch: bool,

    /// For lines without slots: how often each life of a node has applied each value.
    applied: Numbers,
    repeated: Numbers,
    /// By node.
    last_applied: Vec<Option<Applied>>,
}

#[derive(Clone)]
struct Applied {
    value: String,
    /// How often the node had applied this value since its start, and how often it had stopped.
    times: u64,
    stops: usize,
}

pub(crate) struct Slot {
    /// What `{slot}` has captured.
    pub name: String,
    /// For a line without a slot: the value that was applied before it.
    pub previous: Option<String>,
    place: String,
    value: String,
    rest: String,
    at: Time,
    /// The first one has decided it first.
    nodes: Vec<NodeId>,
}

/// Where a value is decided.
struct Place<'a> {
    /// It differs between all slots of all shards.
    key: &'a str,
    /// As in a sentence.
    words: &'a str,
    name: &'a str,
    previous: Option<&'a str>,
}

/// A decided value, and what its line has after it that the pattern does not cover.
#[derive(Clone, Copy)]
pub(crate) struct Decided<'a> {
    pub value: &'a str,
    pub rest: &'a str,
}

impl Facts {
    pub(crate) fn decides(&mut self, node: NodeId, shard: &str, slot: &str, decided: Decided<'_>) {
        let words = &format!("for slot {}{}", quoted(slot), super::leaders::of_shard(shard));
        let key = &format!("{shard}\n{slot}");
        self.decides_at(node, &Place { key, words, name: slot, previous: None }, decided);
    }

    /// Records a value that a node has applied, from a line without a slot. The value before it names its place in the
    /// order, so all nodes must apply the same value after the same one.
    pub(crate) fn applies(&mut self, node: NodeId, decided: Decided<'_>) {
        let Facts { decisions, incarnations, terms, .. } = self;
        let stops = incarnations.stops(node);
        let value = decided.value;
        incarnations.on_fact(node);

        // Count how often the node has applied this value in its current life. A request must be applied only once.
        let times = decisions.applied.0.entry(format!("{node} {stops} {value}")).or_default();
        *times += 1;
        let times = *times;
        if times > 1 {
            decisions.repeated.of(value);
        }
        let is_request = decisions.proposals.origin(value) >= Origin::Number;
        let is_repeated_request = times > 1 && is_request && checks_requests(terms, EXACTLY_ONCE);

        // Check that all nodes apply the same value at this place.
        let last_applied = &mut decisions.last_applied;
        last_applied.resize(last_applied.len().max(node.index() + 1), None);
        let last =
            last_applied[node.index()].replace(Applied { value: value.into(), times, stops });
        let last_in_this_incarnation = last.filter(|last| last.stops == stops);
        match last_in_this_incarnation {
            None if stops == 0 => {
                let start = Place { key: "", words: "at the start", name: "", previous: None };
                self.decides_at(node, &start, decided);
            }
            Some(last) if stops == 0 || decisions.is_unique(&last.value, terms) => {
                let words = &format!("after {}", quoted(&last.value));
                let key = &format!("{} {}", last.times, last.value);
                let previous = Some(&*last.value);
                self.decides_at(node, &Place { key, words, name: "", previous }, decided);
            }
            // A restarted node may go on anywhere, so only a unique value shows its place.
            _ => decisions.on_unplaced(node, incarnations.now),
        }

        if is_repeated_request {
            let why = format!("{node} applied {} twice, but it was typed once", quoted(value));
            self.report(Some(APPLIED_ONCE.violation(why)));
        }
    }

    fn decides_at(&mut self, node: NodeId, at: &Place<'_>, decided: Decided<'_>) {
        let Decided { value, rest } = decided;
        let place = at.words;
        let number = self.decisions.numbers.of(at.key);
        self.subjects.on_decision(self.incarnations.now, node, number, value);
        if number as usize > self.decisions.slots.len() {
            self.on_new_slot(node, at, decided);
        }
        if !self.decisions.slots[number as usize - 1].nodes.contains(&node) {
            self.on_result(node);
        }

        let Facts { decisions, incarnations, terms, .. } = self;
        decisions.count += 1;
        let catch_up = decisions.catch_up.get_or_insert_with(|| CatchUp::new(terms.healed, true));
        catch_up.reach(node.0, number, incarnations.now);

        let slot = &mut decisions.slots[number as usize - 1];
        include(&mut slot.nodes, node);
        let first = slot.nodes[0];
        if decisions.checker.decide(node, number, 0, text_hash(value)).is_err() {
            let [value, earlier] = [value, &slot.value].map(quoted);
            let why = format!("{node} decided {value} {place}, but {first} had decided {earlier}");
            self.report(Some(AGREEMENT.violation(why)));
        } else if slot.rest != rest && !decisions.has_cut_batch {
            let both = format!("{rest} {}", slot.rest);
            decisions.has_cut_batch = decisions.proposals.origin(&both) == Origin::Name
                || value.contains(['[', '(', '{']) && !value.contains([']', ')', '}']);
            let line =
                |node, rest| format!("{node} | {} {place}", quoted(&format!("{value}{rest}")));
            decisions.unequal_lines = vec![line(first, &*slot.rest), line(node, rest)];
        }
    }

    /// Adds a slot that is decided for the first time, and checks that its value was proposed.
    fn on_new_slot(&mut self, node: NodeId, at: &Place<'_>, Decided { value, rest }: Decided<'_>) {
        let Facts { decisions, incarnations, terms, .. } = self;
        let place = at.words;

        // The first node that decides a slot defines its value.
        decisions.values.of(value);
        decisions.slots.push(Slot {
            name: at.name.into(),
            previous: at.previous.map(str::to_owned),
            place: place.into(),
            value: value.into(),
            rest: rest.into(),
            at: incarnations.now,
            nodes: Vec::new(),
        });

        // Count it as progress only if it was proposed, because a cluster that decides only no-ops does no work.
        let is_proposed = decisions.proposals.origin(value) != Origin::Unknown;
        if is_proposed || !terms.baseline.decides_typed_values {
            decisions.last_progress = incarnations.now;
            decisions.last_progress_slot = Some(decisions.slots.len() as u64);
            return;
        }
        if !checks_requests(terms, VALIDITY) {
            return;
        }

        // No node was given this value. An algorithm with a log may still have one form of no-op.
        let mut why = format!("{node} decided {} {place}, but no node was given it", quoted(value));
        if terms.algorithm.is_some_and(Algorithm::has_log) {
            // The first such value defines that form, without its numbers.
            let shape = value.replace(|letter: char| letter.is_ascii_digit(), "");
            let no_op = decisions.no_op.get_or_insert_with(|| shape.clone());
            if *no_op == shape {
                return;
            }
        } else {
            why += ". If it is a no-op, write algorithm = \"multi-paxos\"";
        }
        self.report(Some(VALIDITY.violation(why)));
    }
}

/// Whether the model has this promise about requests, and the values show the requests.
pub(super) fn checks_requests(terms: &Terms, property: Property) -> bool {
    terms.baseline.decides_typed_values && terms.model_promises(property)
}

impl Decisions {
    fn is_unique(&self, value: &str, terms: &Terms) -> bool {
        let is_no_op =
            terms.baseline.decides_typed_values && self.proposals.origin(value) < Origin::Number;
        !is_no_op && !self.repeated.has(value)
    }

    /// If all values repeat, a restarted node can only show that it works.
    fn on_unplaced(&mut self, node: NodeId, now: Time) {
        if 2 * self.repeated.0.len() >= self.values.0.len()
            && let Some(catch_up) = &mut self.catch_up
        {
            catch_up.reach(node.0, self.slots.len() as u64, now);
            self.last_progress = now;
        }
    }

    pub(crate) fn is_ordered(&self) -> bool {
        !self.last_applied.is_empty()
    }

    /// Two lines that may show a conflict, if one word does not seem to be the whole value.
    pub(crate) fn cut_values(&self) -> &[String] {
        let do_values_repeat = 2 * self.values.0.len() <= self.slots.len();
        if do_values_repeat || self.has_cut_batch { &self.unequal_lines } else { &[] }
    }

    /// Whether it has two values, with the one of the run without faults. Otherwise `agreement` could not fail.
    pub(crate) fn has_rivals(&self, baseline: &Baseline) -> bool {
        let is_other =
            |slot: &Slot| baseline.first_value.is_some_and(|first| first != text_hash(&slot.value));
        self.values.0.len() > 1 || self.slots.iter().any(is_other)
    }

    /// What a node lacks if it has not reached the last decision from the time of the faults, with its number.
    pub(crate) fn lag_of(&self, node: NodeId, healed: Time) -> Option<(u64, String)> {
        if self.catch_up.as_ref()?.backlog_among(&[node]) == 0 {
            return None;
        }
        let last = self.slots.iter().rposition(|slot| slot.at <= healed)?;
        let place = &self.slots[last].place;
        Some((
            last as u64 + 1,
            format!("{node} did not learn the decision {place}, or a later one,"),
        ))
    }

    /// Any such decision that a node lacks, although another one knows it. A restart may hide either.
    pub(crate) fn gap_of(
        &self,
        node: NodeId,
        incarnations: &Incarnations,
        healed: Time,
    ) -> Option<(u64, String)> {
        for (number, slot) in (1..).zip(&self.slots).take_while(|(_, slot)| slot.at <= healed) {
            let is_lacking = !slot.nodes.contains(&node) && incarnations.stops(node) == 0;
            if is_lacking && slot.nodes.iter().any(|other| incarnations.stops(*other) == 0) {
                return Some((number, format!("{node} did not learn the decision {}", slot.place)));
            }
        }
        None
    }

    /// All nodes have had the time to learn the decisions until `settled`.
    pub(super) fn describe(&self, settled: Time, baseline: &mut Baseline) {
        let Some(first) = self.slots.first() else { return };
        baseline.slots = self.slots.len();
        baseline.first_value = Some(text_hash(&first.value));

        baseline.learners = first.nodes.clone();
        let mut typed = 0;
        for slot in &self.slots {
            baseline.learners.retain(|node| slot.at > settled || slot.nodes.contains(node));
            let origin = self.proposals.origin(&slot.value);
            baseline.decides_typed_values |= origin == Origin::Name;
            typed += usize::from(origin != Origin::Unknown);
        }
        baseline.decides_typed_values |=
            typed == self.slots.len() && self.values.0.len() >= TYPED_NUMBERS;

        // Perhaps only the leader prints its decisions.
        if baseline.learners.len() < 2 {
            baseline.learners.clear();
        }
    }
}
