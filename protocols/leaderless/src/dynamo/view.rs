//! The copies that a node stores, as the live page shows them.

use super::Dynamo;
use sim_core::Status;

impl Dynamo {
    pub(super) fn view(&self) -> Status {
        let mut status = Status::default();
        for (key, stored) in self.data.iter() {
            let hints: Vec<String> = stored.hints.iter().map(|node| node.to_string()).collect();
            let note = match hints.is_empty() {
                true => String::new(),
                false => format!("hint for {}", hints.join(" ")),
            };
            let siblings = &stored.siblings;
            status.add("keys", &format_args!("{key:?}"), &format_args!("{siblings:?}"), &note);
        }
        for ((replica, key), hint) in self.hints.iter() {
            let siblings = &hint.siblings;
            let note = format!("for {replica}");
            status.add("hints", &format_args!("{key:?}"), &format_args!("{siblings:?}"), &note);
        }
        status
    }
}
