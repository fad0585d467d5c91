//! The ring elections in the words of their papers, for counterexamples.

use super::{Message, Ring, Says, Timer};
use sim_core::Phrases;

/// The label of a node says all about its state.
pub(super) const PHRASES: Phrases<Ring> =
    Phrases { message, timer, record: |()| String::new(), variables: |_| Vec::new() };

fn message(message: &Message) -> String {
    let Message::Pass { token, .. } = message else { return String::new() };
    match &token.says {
        Says::Up(list) => Vec::from_iter(list.iter().map(|node| node.to_string())).join(", "),
        Says::Name(node) | Says::Leads { leader: node, .. } | Says::Elected(node) => {
            node.to_string()
        }
    }
}

/// What a node passes on.
pub(super) fn passed(says: &Says) -> String {
    match says {
        Says::Up(list) => {
            let names = Vec::from_iter(list.iter().map(|node| node.to_string()));
            format!("the list [{}]", names.join(", "))
        }
        Says::Name(node) => format!("the candidate {node}"),
        Says::Leads { leader, .. } => format!("the news that {leader} is coordinator"),
        Says::Elected(leader) => format!("the news that {leader} is elected"),
    }
}

fn timer(timer: Timer) -> &'static str {
    match timer {
        Timer::Silence => "hears nothing from its leader",
        Timer::Election => "times out waiting for the end of the election",
        Timer::Heartbeat => "",
        Timer::Ack(_) => "gets no acknowledgement",
    }
}
