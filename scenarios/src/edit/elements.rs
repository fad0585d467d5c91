//! The faults, operations and affected messages of a scenario as one list.

use crate::format::{FaultLine, Scenario};
use sim_core::fault::{Disturbance, FaultId};
use sim_core::{ScriptedOperation, Time};
use std::collections::BTreeSet;

/// An element that a scenario may not need.
#[derive(Clone)]
pub enum Element {
    /// A fault: when it happens, and its name.
    Fault(Time, FaultId),
    /// A request of a client.
    Operation(ScriptedOperation),
    /// A message that is lost, delayed or changed.
    Message(Disturbance),
}

impl Element {
    /// When it happens.
    pub fn at(&self) -> Time {
        match self {
            Element::Fault(at, _) => *at,
            Element::Operation(written) => written.at,
            Element::Message(message) => message.at,
        }
    }
}

impl Scenario {
    /// Faults, operations and affected messages in the order of time.
    pub fn elements(&self) -> Vec<Element> {
        let name = |line: &FaultLine| FaultId { fault: line.id, nth: line.nth };
        let fault = |line: &FaultLine| Element::Fault(Time(line.at.from.0), name(line));
        let faults = self.faults.iter().map(fault);
        let messages = self.messages.iter().copied().map(Element::Message);
        let operations = self.operations.iter().flatten().cloned().map(Element::Operation);
        let mut elements: Vec<Element> = faults.chain(messages).chain(operations).collect();
        elements.sort_by_key(Element::at);
        elements
    }

    /// Keeps only these elements. Faults stay in their order, because their places are their names.
    pub fn set_elements(&mut self, elements: &[Element]) {
        self.messages.clear();
        self.operations.iter_mut().for_each(Vec::clear);

        let mut faults = BTreeSet::new();
        for element in elements {
            match element {
                Element::Fault(_, id) => {
                    faults.insert(*id);
                }
                Element::Message(message) => self.messages.push(*message),
                Element::Operation(written) => {
                    self.operations.get_or_insert_default().push(written.clone())
                }
            }
        }
        self.faults.retain(|line| faults.contains(&FaultId { fault: line.id, nth: line.nth }));
    }
}
