//! The first run of terminals that nothing checks yet only lists their lines. A program that spins could make it take
//! hours, so it has a limit of simulated work. If the user interrupts a first run, the command shows its lines too.

use super::process::Ctx;
use super::run_state::statements::Statements;
use crate::launch::{secrets, spins};
use crate::session::{SESSION, lock};
use native::Turn;

/// The most turns with a [spinning thread](Turn::spinning). Each stands for about a second of CPU time. A runtime can
/// work for long before its program starts, so one of a node that is ready counts several times.
const MAX_SPINS: u32 = 15;
const WEIGHT_IF_READY: u32 = 3;

#[derive(Default)]
pub(crate) struct Listing {
    spins: u32,
    /// Whether a program has stated a rule or a fact, which are checked without any pattern.
    has_statements: bool,
    /// The number of kinds of line that the session has got from this run.
    published: usize,
}

/// The longest listing of any run since it was last taken, with its number of kinds.
#[derive(Default)]
pub(crate) struct Seen {
    kinds: usize,
    lines: Vec<String>,
}

impl Listing {
    pub(crate) fn is_cut_short(&self) -> bool {
        self.spins >= MAX_SPINS
    }
}

/// Whether the scenario gives this run nothing to check, and no fault to inject.
fn only_lists(ctx: &Ctx<'_>) -> bool {
    let settings = &ctx.shared.settings;
    settings.has_terminals
        && settings.faults.is_empty()
        && settings.tester.is_none()
        && settings.roles.clients.is_empty()
        && settings.roles.nodes.iter().all(|role| role.patterns.is_empty())
        && ctx.shared.fault_free_run.subject.is_none()
}

/// Counts the work of a turn. Returns why the run must end, if this has reached the limit.
pub(crate) fn on_turn(turn: &Turn, ctx: &mut Ctx<'_>) -> Option<String> {
    let statements = &ctx.shared.evidence.statements;
    if ctx.shared.listing.published < statements.count_kinds() {
        ctx.shared.listing.published = statements.count_kinds();
        publish(statements);
    }
    if !only_lists(ctx) {
        return None;
    }

    let node = ctx.id();
    let now = ctx.true_now();
    let listing = &mut ctx.shared.listing;
    let has_fact = |bytes: &Vec<u8>| String::from_utf8_lossy(bytes).contains("\"splitbrain\"");
    listing.has_statements |= !turn.rules.is_empty() || turn.logs.values().any(has_fact);

    let thread = turn.spinning.as_ref().filter(|_| !listing.has_statements)?;
    listing.spins += if ctx.shared.nodes[node.index()].was_ready { WEIGHT_IF_READY } else { 1 };
    listing.is_cut_short().then(|| {
        let spin = spins::describe(&node.to_string(), thread);
        format!("the list of lines ends at {}, because {spin}", now.short())
    })
}

/// Keeps the lines of a run for the case that the command is interrupted.
pub(crate) fn publish(statements: &Statements) {
    let kinds = statements.count_kinds();
    let mut seen = lock(&SESSION.servers.seen_lines);
    if kinds >= seen.kinds.max(1) {
        *seen = Seen { kinds, lines: statements.list() };
    }
}

/// Takes the list of the lines that nodes have printed since the last call. It is empty if there were none.
pub fn take_seen_lines() -> Vec<String> {
    let seen = std::mem::take(&mut *lock(&SESSION.servers.seen_lines));
    seen.lines.iter().map(|line| secrets::redact(line)).collect()
}
