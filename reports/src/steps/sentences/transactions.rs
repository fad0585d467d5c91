//! The facts of transactions and locks in sentences.

use super::in_brackets;
use results::Fact;
use results::trace::Wording;

/// Returns what a node does to a transaction.
pub(crate) fn transaction(fact: &Fact, wording: &Wording) -> Option<String> {
    let name = |number: &u64| format!("{} {}", wording.transaction, results::fact::Number(*number));
    let named = |step: &u32| {
        let words = (*step as usize).checked_sub(1).and_then(|index| wording.steps.get(index));
        format!("step {step}{}", in_brackets(words.unwrap_or(&"")))
    };

    Some(match fact {
        // These facts are about an atomic commit.
        Fact::Begins { transaction } => {
            let does = if wording.steps.is_empty() { "coordinates" } else { "starts handling" };
            format!("{does} {}", name(transaction))
        }
        Fact::Ends { transaction } => {
            format!("has finished {}", name(transaction))
        }
        Fact::Votes { transaction, yes: true } => {
            format!("votes yes on {} and waits for the result", name(transaction))
        }
        Fact::Votes { transaction, yes: false } => {
            format!("aborts its part of {}", name(transaction))
        }
        Fact::Concludes { transaction, commits } => {
            let does = if *commits { "commits" } else { "aborts" };
            format!("{does} {}", name(transaction))
        }

        // These facts are about the isolation of transactions.
        Fact::Waits { transaction } => {
            format!("makes {} wait for locks", name(transaction))
        }
        Fact::Acquires { transaction } => {
            format!("grants {} its locks", name(transaction))
        }
        Fact::Shows { transaction } => {
            format!("returns data of {}, which may not have ended", name(transaction))
        }

        // These facts are about the steps of a saga.
        Fact::Does { transaction, step, .. } => {
            format!("executes {} of {}", named(step), name(transaction))
        }
        Fact::Undoes { transaction, step, .. } => {
            format!("compensates {} of {}", named(step), name(transaction))
        }
        Fact::Declines { transaction, step, .. } => {
            format!("permanently refuses {} of {}", named(step), name(transaction))
        }
        Fact::DeadLetters { transaction, .. } => {
            format!("gives up on an event of {} (dead letter)", name(transaction))
        }

        // These facts are about a lock and its fencing tokens.
        Fact::Enters { lock, token } => {
            format!("believes that it holds lock {lock}, with token {token}")
        }
        Fact::Leaves { lock, .. } => format!("stops using lock {lock}"),
        Fact::Writes { token, .. } => format!("accepts a write with token {token}"),
        Fact::Rejects { token, .. } => format!("refuses a write with the old token {token}"),

        Fact::Pays { account, amount, .. } => {
            format!("receives {amount} from account {account}")
        }
        _ => return None,
    })
}
