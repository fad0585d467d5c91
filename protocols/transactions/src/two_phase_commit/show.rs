//! How messages, records and states appear in scripts and traces.

use super::TwoPhaseCommit;
use super::coordinator::{Coordinator, Phase};
use super::message::{Message, Record, Tx, Vote, Write};
use super::participant::{Over, Participant, Stage};
use sim_core::fact::Number;
use sim_core::trace::{Label, Tone};
use sim_core::{NodeId, Status};
use std::fmt;

impl fmt::Debug for Tx {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", Number(self.0))
    }
}

/// Joins items to a list such as `a, b`.
pub(super) fn list<T>(items: &[T], show: impl Fn(&T) -> String) -> String {
    items.iter().map(show).collect::<Vec<_>>().join(", ")
}

/// The name of an outcome.
pub(super) fn outcome(commits: bool) -> &'static str {
    if commits { "commit" } else { "abort" }
}

fn nodes(nodes: &[NodeId]) -> String {
    list(nodes, NodeId::to_string)
}

/// Changes as text, for example `account 1 = 40`.
pub(super) fn writes(all: &[Write]) -> String {
    list(all, |write| match write {
        Write::Balance { account, balance } => format!("account {account} = {balance}"),
        Write::Append { key, values } => format!("list {key} + {values:?}"),
        Write::Row { service, .. } => format!("its row at service {service}"),
    })
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(Message::KINDS[self.kind()])?;
        match self {
            Message::Work { tx, request, steps, .. } => {
                write!(f, ": {tx:?} for {request}: {}", list(steps, ToString::to_string))
            }
            Message::Done { tx, found, .. } => write!(f, ": {tx:?} {found:?}"),
            Message::Prepare { tx, peers, .. } => write!(f, ": {tx:?} of {}", nodes(peers)),
            Message::Vote { tx, vote } => {
                let vote = match vote {
                    Vote::Yes => "yes",
                    Vote::No { declined: true } => "no, declined",
                    Vote::No { declined: false } => "no",
                    Vote::ReadOnly => "read-only",
                };
                write!(f, ": {tx:?} {vote}")
            }
            Message::Decision { tx, commits } => write!(f, ": {tx:?} {}", outcome(*commits)),
            Message::PeerAnswer { tx, commits } => {
                write!(f, ": {tx:?} {}", commits.map_or("in doubt", outcome))
            }
            Message::Failed { tx }
            | Message::Rollback { tx }
            | Message::Ack { tx }
            | Message::Inquiry { tx }
            | Message::PeerInquiry { tx } => write!(f, ": {tx:?}"),
        }
    }
}

impl fmt::Debug for Record {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Record::Boot { life } => write!(f, "start {life}"),
            Record::Initiation { tx, sites } => write!(f, "initiation {tx:?} of {}", nodes(sites)),
            Record::Decision { tx, commits, sites, .. } => {
                write!(f, "{} {tx:?} of {}", outcome(*commits), nodes(sites))
            }
            Record::End { tx } => write!(f, "end {tx:?}"),
            Record::Answered(answer) => write!(f, "answered {}", answer.id),
            Record::Prepared { tx, writes: all, .. } => {
                write!(f, "prepared {tx:?}: {}", writes(all))
            }
            Record::Outcome { tx, commits } => write!(f, "{} {tx:?}", outcome(*commits)),
            Record::Coordinator(checkpoint) => {
                write!(f, "checkpoint of start {}: {:?}", checkpoint.life, checkpoint.open)
            }
            Record::Participant(checkpoint) => {
                let doubts: Vec<Tx> = checkpoint.in_doubt.iter().map(|(tx, ..)| *tx).collect();
                let life = checkpoint.life;
                let bank = &checkpoint.bank;
                write!(f, "checkpoint of start {life}: {bank:?}, in doubt {doubts:?}")
            }
        }
    }
}

/// What a node does for its oldest open transaction, in a few words.
pub(super) fn label(node: &TwoPhaseCommit) -> Label {
    match node {
        TwoPhaseCommit::Coordinator(coordinator) => coordinator_label(coordinator),
        TwoPhaseCommit::Participant(participant) => participant_label(participant),
    }
}

/// It names the transaction, because a restarted coordinator repeats old decisions.
fn coordinator_label(coordinator: &Coordinator) -> Label {
    let Some((tx, open)) = coordinator.open.iter().next() else { return Label::default() };

    let (tone, words) = phase_label(open.phase);
    Label::new(tone, format_args!("{tx:?}: {words}"))
}

fn phase_label(phase: Phase) -> (Tone, &'static str) {
    match phase {
        Phase::Working => (Tone::Plain, "hands out the work"),
        Phase::Preparing => (Tone::Plain, "collects votes"),
        Phase::Decided { commits: true } => (Tone::Done, "decided to commit"),
        Phase::Decided { commits: false } => (Tone::Refused, "decided to abort"),
    }
}

/// It names the last transaction, because a violation may be about an earlier one.
fn participant_label(participant: &Participant) -> Label {
    if let Some(branch) = participant.branches.values().next() {
        let (tone, words) = stage_label(&branch.stage);
        return Label::new(tone, format_args!("{words}"));
    }

    match participant.over.last_key_value() {
        Some((tx, Over::Concluded { commits: true })) => {
            Label::new(Tone::Plain, format_args!("idle, has committed {tx:?}"))
        }
        Some((tx, Over::Concluded { commits: false } | Over::Refused)) => {
            Label::new(Tone::Refused, format_args!("idle, has aborted {tx:?}"))
        }
        Some((_, Over::ReadOnly)) | None => Label::new(Tone::Plain, format_args!("idle")),
    }
}

fn stage_label(stage: &Stage) -> (Tone, &'static str) {
    match stage {
        Stage::Waiting => (Tone::Plain, "waits for locks"),
        Stage::Working | Stage::Worked { .. } => (Tone::Plain, "holds locks"),
        Stage::Prepared { .. } => (Tone::Blocked, "in doubt, holds locks"),
    }
}

/// The open transactions of a node, and the accounts that a participant has changed.
pub(super) fn status(node: &TwoPhaseCommit) -> Option<Status> {
    let mut status = Status::default();
    let mut add_open = |tx: &Tx, (tone, words): (Tone, &str)| {
        status.add_state("transactions", &Number(tx.0), &words, tone == Tone::Blocked);
    };

    match node {
        TwoPhaseCommit::Coordinator(coordinator) => {
            for (tx, open) in &coordinator.open {
                add_open(tx, phase_label(open.phase));
            }
        }
        TwoPhaseCommit::Participant(participant) => {
            for (tx, branch) in &participant.branches {
                add_open(tx, stage_label(&branch.stage));
            }
            for (account, balance) in participant.bank.balances() {
                status.add_state("accounts", account, balance, false);
            }
        }
    }

    Some(status)
}
