//! Bully in the words of its papers, for counterexamples.

use super::original::Status;
use super::{Bully, Message, Timer, Variant};
use sim_core::Phrases;
use sim_core::trace::Variable;

pub(super) const PHRASES: Phrases<Bully> =
    Phrases { message, timer, record: |()| String::new(), variables };

/// The numbers of elections are left out. They are times, and the diagram already shows which election is later.
fn message(message: &Message) -> String {
    let Message::Answer { what, number, yes } = *message else { return String::new() };
    let question = Message::KINDS[Message::Ask { what, number }.kind()];
    format!("{} to {question}", if yes { "yes" } else { "no" })
}

fn timer(timer: Timer) -> &'static str {
    match timer {
        Timer::Silence => "hears nothing from its leader",
        Timer::Answer => "times out waiting for replies",
        Timer::Coordinator => "times out waiting for the new leader",
        Timer::Heartbeat => "",
    }
}

/// The label says all about the textbook variant. The original one also has the paper's state vector.
fn variables(node: &Bully) -> Vec<Variable> {
    if node.config.variant == Variant::Textbook {
        return Vec::new();
    }

    let state = &node.reorganisation;
    let status = match state.status {
        Status::Election => "election",
        Status::Reorganisation => "reorganisation",
        Status::Normal => "normal",
    };
    let mut all = vec![Variable::volatile(&"status", &status)];
    all.extend(state.coordinator.map(|node| Variable::volatile(&"coordinator", &node)));
    all
}
