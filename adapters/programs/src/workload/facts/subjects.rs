//! What each violation is about, and the lines from which the facts about that subject were read.

use super::progress::{COMMITS_AGAIN, DECIDES_AGAIN};
use super::{Algorithm, Facts, SAGAS_END};
use checkers::properties::{
    AGREEMENT, ALL_END, CATCH_UP, HIGHEST_LEADS, LEADER_AGAIN, NO_LOWER_LEADER, ONE_LEADER,
    SINGLE_LEADER,
};
use sim_core::trace::programs::{Quote, Subject};
use sim_core::{NodeId, Time};

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Topic {
    Leaders,
    /// A transaction or a saga, by its name.
    Transaction(String),
    /// A slot, or a place in the order of applied values, by its number.
    Slot(u64),
}

#[derive(Default)]
pub(crate) struct Subjects {
    /// Only a run with a trace needs the lines.
    pub keeps_lines: bool,
    /// The line that is being read, and the topic of its last fact.
    line: String,
    topic: Option<Topic>,
    stated: Vec<Stated>,
    /// The topic of the first violation of each property that has no deadline.
    blamed: Vec<(&'static str, Topic)>,
}

struct Stated {
    topic: Topic,
    quote: Quote,
    /// Empty unless it is a decision.
    value: String,
}

impl Subjects {
    /// The next facts come from this line.
    pub(crate) fn on_line(&mut self, line: &str) {
        self.topic = None;
        if self.keeps_lines {
            line.clone_into(&mut self.line);
        }
    }

    pub(super) fn on_decision(&mut self, at: Time, node: NodeId, slot: u64, value: &str) {
        self.on_fact(at, node, Topic::Slot(slot));
        if let Some(stated) = self.stated.last_mut() {
            stated.value = value.into();
        }
    }

    pub(crate) fn on_fact(&mut self, at: Time, node: NodeId, topic: Topic) {
        if self.keeps_lines {
            let quote = (at, node, self.line.clone());
            self.stated.push(Stated { topic: topic.clone(), quote, value: String::new() });
        }
        self.topic = Some(topic);
    }

    /// The next violations are about this topic, although no line has stated a fact.
    pub(super) fn turn_to(&mut self, topic: Topic) {
        self.topic = Some(topic);
    }

    pub(super) fn on_violation(&mut self, property: &'static str) {
        if self.blamed.iter().all(|(known, _)| *known != property) {
            self.blamed.extend(self.topic.clone().map(|topic| (property, topic)));
        }
    }

    fn quotes(&self, is_wanted: &dyn Fn(&Stated) -> bool) -> Vec<Quote> {
        let wanted = self.stated.iter().filter(|stated| is_wanted(stated));
        let mut all = Vec::from_iter(wanted.map(|stated| stated.quote.clone()));
        all.dedup();
        all
    }
}

impl Facts {
    /// Describes what the violation of this property is about. None if it does not come from stated facts.
    pub(crate) fn subject(&self, property: &str) -> Option<Subject> {
        let mut subject = Subject::default();
        let of_deadlines = [
            LEADER_AGAIN,
            HIGHEST_LEADS,
            ALL_END,
            SAGAS_END,
            CATCH_UP,
            DECIDES_AGAIN,
            COMMITS_AGAIN,
        ];
        subject.is_overdue = of_deadlines.iter().any(|known| known.name == property);

        // A cluster that has never made any progress has only its election to show.
        let topic = match self.topic_of(property) {
            None if subject.is_overdue => Topic::Leaders,
            topic => topic?,
        };
        subject.facts = self.subjects.quotes(&|stated| stated.topic == topic);
        if topic != Topic::Leaders {
            subject.leaders = self.subjects.quotes(&|stated| stated.topic == Topic::Leaders);
        }

        match topic {
            Topic::Leaders => {}
            Topic::Transaction(name) => {
                let is_saga = self.terms.algorithm == Some(Algorithm::Saga);
                subject.title = format!("{} {name}", if is_saga { "saga" } else { "transaction" });
                subject.name = name;
                subject.all_names = self.transactions.names();
                subject.all_names.extend(self.sagas.names());
            }
            Topic::Slot(slot) => self.describe_slot(slot, property, &mut subject),
        }
        Some(subject)
    }

    /// The topic of a deadline follows from the state at the end of the run, as the words of its violation do.
    pub(crate) fn topic_of(&self, property: &str) -> Option<Topic> {
        let transaction = |name: &str| Topic::Transaction(name.into());
        let of_leaders = [SINGLE_LEADER, ONE_LEADER, NO_LOWER_LEADER, LEADER_AGAIN, HIGHEST_LEADS];

        if of_leaders.iter().any(|known| known.name == property) {
            Some(Topic::Leaders)
        } else if property == ALL_END.name {
            self.transactions.unended(&self.incarnations).map(transaction)
        } else if property == COMMITS_AGAIN.name {
            self.transactions.first_after_faults().map(transaction)
        } else if property == SAGAS_END.name {
            self.unended_saga().map(transaction)
        } else if property == CATCH_UP.name {
            self.progress.missed_slot.map(Topic::Slot)
        } else if property == DECIDES_AGAIN.name {
            self.decisions.last_progress_slot.map(Topic::Slot)
        } else {
            let blamed = self.subjects.blamed.iter().find(|(known, _)| *known == property);
            blamed.map(|(_, topic)| topic.clone())
        }
    }

    /// Adds the name of a slot and its values. Without `{slot}`, only the values can identify it.
    fn describe_slot(&self, slot: u64, property: &str, subject: &mut Subject) {
        let Facts { subjects, decisions, .. } = self;
        for stated in subjects.stated.iter().filter(|stated| stated.topic == Topic::Slot(slot)) {
            if !subject.values.contains(&stated.value) {
                subject.values.push(stated.value.clone());
            }
        }

        let known = &decisions.slots[slot as usize - 1];
        if decisions.is_ordered() {
            subject.title = sim_core::words::join(&subject.values);
            let mut shown = subject.values.clone();

            // The value before it names the place, so its lines are a part of the contradiction.
            if let Some(previous) = &known.previous
                && [AGREEMENT.name, CATCH_UP.name].contains(&property)
            {
                subject.title += &format!(" after {previous}");
                shown.extend((!subject.is_overdue).then(|| previous.clone()));
            }
            subject.facts = subjects.quotes(&|stated| shown.contains(&stated.value));
        } else {
            subject.title = format!("slot {}", known.name);
            subject.name = known.name.clone();
            subject.all_names = decisions.slots.iter().map(|slot| slot.name.clone()).collect();
        }

        if property == DECIDES_AGAIN.name {
            subject.title += ", the last decision";
        }
    }
}
