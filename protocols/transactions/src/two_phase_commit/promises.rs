//! The promises of two-phase commit.

use common::promise::{CRASH_RECOVERY, Promise};

const PROMISES: &[(&str, &str)] = &[
    ("outcomes-agree", "all nodes that finish a transaction finish it with the same outcome (AC1)"),
    (
        "outcome-stands",
        "a node never reverses the outcome of a transaction, even after a crash (AC2)",
    ),
    ("commit-needs-every-yes", "a transaction commits only if every site voted yes (AC3)"),
    ("yes-of-all-commits", "a transaction commits if all votes are yes and arrive in time (AC4)"),
    (
        "in-doubt-locks",
        "other transactions cannot read or write data of a transaction that is in doubt",
    ),
    (
        "write-ahead",
        "a node syncs the log records that a message depends on before it sends the message",
    ),
    (
        "forgotten-when-all-know",
        "while a participant is in doubt, the coordinator remembers every outcome that differs \
         from the presumed one",
    ),
    ("presumption", "all nodes that ask for the outcome of a transaction get the same answer"),
    ("told-the-truth", "a client gets a success answer if and only if the transaction committed"),
    ("runs-once", "a request is executed at most once, even if it is sent several times"),
    ("never-alone", "a participant that is in doubt never decides by itself"),
    ("audits-add-up", "every audit finds the full amount of money"),
    ("conserves-money", "when no transaction is open, the accounts hold the full amount of money"),
    (
        "serializable",
        "transactions are strictly serializable: each takes effect at one instant between its call \
         and its return",
    ),
    (
        "live-again",
        "after all faults have healed and every node is up, new transactions commit within the \
         time limit",
    ),
    (
        "all-end",
        "after all nodes are up again, every transaction ends and releases its locks (AC5)",
    ),
];

/// The promises. They are the same for all variants.
pub(super) fn promises() -> Vec<Promise> {
    Promise::all_under(CRASH_RECOVERY, PROMISES.iter().copied())
}

/// The properties whose violation can cause a violation of this one.
pub(super) fn implied_by(property: &str) -> &'static [&'static str] {
    match property {
        "outcomes-agree" => &["outcome-stands", "presumption", "write-ahead"],
        "serializable" | "audits-add-up" | "conserves-money" => {
            &["outcomes-agree", "in-doubt-locks", "commit-needs-every-yes", "runs-once"]
        }
        _ => &[],
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use common::promise::table;

    #[test]
    fn the_table_lists_the_promises_of_the_code() {
        table::assert_says(include_str!("PROMISES.md"), &promises());
    }
}
