//! Two-phase commit in the words of its papers, for counterexamples. `show.rs` has the short notation of scripts.

use super::coordinator::{Open, Phase, Stage as SiteStage};
use super::message::{Message, Record, Tx, Vote};
use super::participant::{Over, Participant, Stage};
use super::show::outcome;
use super::{Timer, TwoPhaseCommit};
use sim_core::Phrases;
use sim_core::trace::Variable;
use sim_core::words::join;

/// A state shows this many open transactions, and this many that have ended.
const TRANSACTIONS: usize = 3;

pub(super) const PHRASES: Phrases<TwoPhaseCommit> = Phrases { message, timer, record, variables };

fn message(message: &Message) -> String {
    match *message {
        Message::Vote { tx, vote } => format!("{} on {tx:?}", self::vote(vote)),
        Message::Decision { tx, commits } | Message::PeerAnswer { tx, commits: Some(commits) } => {
            format!("{} {tx:?}", outcome(commits))
        }
        Message::PeerAnswer { tx, commits: None } => format!("does not know the outcome of {tx:?}"),
        Message::Work { tx, .. }
        | Message::Done { tx, .. }
        | Message::Failed { tx }
        | Message::Rollback { tx }
        | Message::Prepare { tx, .. }
        | Message::Ack { tx }
        | Message::Inquiry { tx }
        | Message::PeerInquiry { tx } => format!("transaction {tx:?}"),
    }
}

fn vote(vote: Vote) -> &'static str {
    match vote {
        Vote::Yes => "yes",
        Vote::No { .. } => "no",
        Vote::ReadOnly => "read-only",
    }
}

/// The vote of each participant, as far as the coordinator has it.
pub(super) fn votes(open: &Open) -> String {
    let mut all = Vec::new();
    for (node, site) in &open.sites {
        all.push(match site.stage {
            SiteStage::Voted(cast) => format!("{node} {}", vote(cast)),
            _ => format!("{node} missing"),
        });
    }
    all.join(", ")
}

fn timer(timer: Timer) -> &'static str {
    match timer {
        Timer::Retry => "times out",
        Timer::Lock => "times out waiting for a lock",
        Timer::Idle => "times out waiting for prepare",
        Timer::Doubt => "times out waiting for the decision",
        Timer::Work => "ends its work",
    }
}

pub(super) fn record(record: &Record) -> String {
    match record {
        Record::Boot { .. } => "the record of its start".to_owned(),
        Record::Initiation { tx, .. } => format!("the list of the participants of {tx:?}"),
        Record::Decision { tx, commits, .. } | Record::Outcome { tx, commits } => {
            format!("the {} record of {tx:?}", outcome(*commits))
        }
        Record::End { tx } => format!("the end record of {tx:?}"),
        Record::Answered(answer) => format!("the response to {}", answer.id),
        Record::Prepared { tx, .. } => format!("the prepared record of {tx:?}"),
        Record::Coordinator(_) => "a checkpoint".to_owned(),
        Record::Participant(checkpoint) => {
            let doubts =
                Vec::from_iter(checkpoint.in_doubt.iter().map(|(tx, ..)| format!("{tx:?}")));
            let doubts =
                if doubts.is_empty() { "no transaction".to_owned() } else { join(&doubts) };
            format!("a checkpoint with {doubts} in doubt")
        }
    }
}

fn variables(node: &TwoPhaseCommit) -> Vec<Variable> {
    let coordinator = match node {
        TwoPhaseCommit::Coordinator(coordinator) => coordinator,
        TwoPhaseCommit::Participant(participant) => return of_participant(participant),
    };

    let mut all = Vec::new();
    for (tx, open) in coordinator.open.iter().take(TRANSACTIONS) {
        all.push(match open.phase {
            Phase::Working => Variable::volatile(&name(*tx), &"waits for the work"),
            Phase::Preparing => Variable::volatile(&name(*tx), &"waits for votes"),
            Phase::Decided { commits } => Variable::volatile(&name(*tx), &ended(commits)),
        });
    }
    all
}

/// A yes vote must survive a crash, together with its locks.
fn of_participant(participant: &Participant) -> Vec<Variable> {
    let mut all = Vec::new();
    for (tx, over) in participant.over.iter().rev().take(TRANSACTIONS).rev() {
        let words = match over {
            Over::Concluded { commits } => ended(*commits),
            Over::Refused => ended(false),
            Over::ReadOnly => "read-only",
        };
        all.push(Variable::volatile(&name(*tx), &words));
    }

    for (tx, branch) in participant.branches.iter().take(TRANSACTIONS) {
        let items = participant.locked(*tx).into_iter().flatten();
        let items = Vec::from_iter(items.map(|(item, _)| item.to_string()));
        let locks = if items.is_empty() { "nothing".to_owned() } else { join(&items) };
        all.push(match branch.stage {
            Stage::Waiting => Variable::volatile(&name(*tx), &"waits for locks"),
            Stage::Working | Stage::Worked { .. } => {
                Variable::volatile(&name(*tx), &format_args!("locks {locks}"))
            }
            Stage::Prepared { .. } => {
                Variable::persistent(&name(*tx), &format_args!("in doubt, locks {locks}"))
            }
        });
    }
    all
}

fn name(tx: Tx) -> String {
    format!("transaction {tx:?}")
}

fn ended(commits: bool) -> &'static str {
    if commits { "committed" } else { "aborted" }
}
