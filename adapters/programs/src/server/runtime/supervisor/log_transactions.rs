//! Finds the transaction of a log line, and reports the line to the checks of transactions and sagas.
//!
//! A line without `{transaction}` belongs to the last one that its node has named. That is a guess, so each transaction
//! to which the line could belong instead gets a doubt. Violations of all other transactions still count.

use super::Supervisor;
use super::log_facts::Captured;
use crate::server::runtime::process::Ctx;
use crate::server::spec::patterns::Statement;
use crate::workload::facts::{Algorithm, Topic};
use sim_core::sorted::VecSet;
use sim_core::{Span, Time};

/// The name of the transaction if no pattern names any.
const ONLY_ONE: &str = "1";

/// Two lines that follow each other within this time, and without new input, are about the same transaction.
const AT_ONCE: Span = Span::millis(100);

const STARTS: [Statement; 3] = [Statement::Votes, Statement::Refuses, Statement::Does];

/// What a program has logged about transactions since its start.
#[derive(Default)]
pub(crate) struct Logged {
    /// The last transaction that it has named, and whether its last line had an outcome.
    current: Option<String>,
    has_concluded: bool,
    /// The time of its last line, if that has named a transaction.
    named_at: Option<Time>,
    /// Whether it has voted after an outcome. That vote may be for a transaction which only its outcome names.
    has_stray_vote: bool,
    /// The transactions that it has named, and has neither refused nor concluded.
    open: VecSet<String>,
}

impl Supervisor {
    /// Reports a line about a transaction or a saga to the checks.
    pub(super) fn on_transaction(
        &mut self,
        statement: Statement,
        captured: Captured<'_>,
        ctx: &mut Ctx<'_>,
    ) {
        if let Some(name) = captured("transaction") {
            self.logged.current = Some(name.into());
            self.logged.named_at = Some(ctx.true_now());
            let is_new = self.logged.open.insert(name.into());
            if is_new && self.logged.has_stray_vote && Statement::OUTCOMES.contains(&statement) {
                let doubts = &mut ctx.shared.evidence.statements.doubts;
                doubts.entry(name.into()).or_insert((self.id, Statement::Votes));
            }
        } else if ctx.run.facts.terms.has_one_transaction {
            self.logged.current = Some(ONLY_ONE.into());
            self.look_for_second_start(statement, captured("step").unwrap_or_default(), ctx);
        }
        let Some(name) = &self.logged.current.clone() else {
            let note = "printed a vote or an outcome before it had named a transaction, so that line was not checked";
            ctx.run.unread_lines.add(self.id, note);
            return ctx.run.notes.add(note, [self.id.to_string()]);
        };

        if captured("transaction").is_none() {
            self.doubt_line(statement, name, ctx);
        }
        self.logged.has_concluded = Statement::OUTCOMES.contains(&statement);
        if self.logged.has_concluded || statement == Statement::Refuses {
            self.logged.open.remove(name);
        }

        // A statement may yield a fact for the trace, and may violate a promise.
        let facts = &mut ctx.run.facts;
        facts.on_topic(self.id, Topic::Transaction(name.into()));
        let is_saga = facts.terms.algorithm == Some(Algorithm::Saga);
        let mut fact = None;
        let mut violation = None;
        match statement {
            Statement::Begins if is_saga => {
                facts.sagas.begins(self.id, name, facts.incarnations.now);
            }
            Statement::Does => facts.does(self.id, name, captured("step")),
            Statement::Undoes => facts.undoes(self.id, name, captured("step")),
            Statement::Votes | Statement::Refuses => {
                let yes = statement == Statement::Votes;
                (fact, violation) = facts.transactions.votes(self.id, name, yes);
            }
            Statement::Aborts | Statement::Commits => {
                let commits = statement == Statement::Commits;
                fact = facts.concludes(self.id, name, commits, &[]);
                if commits && !is_saga {
                    violation =
                        facts.transactions.check_own_votes(name, &facts.terms, &facts.incarnations);
                }
            }
            _ => {}
        }

        facts.report(violation);
        if let Some(fact) = fact {
            ctx.claim(fact);
        }
    }

    /// Doubts the transactions of a line without a name, unless only the one called `name` can be meant.
    fn doubt_line(&mut self, statement: Statement, name: &String, ctx: &mut Ctx<'_>) {
        let input = ctx.run.facts.incarnations.last_input(self.id);
        let follows_name = self
            .logged
            .named_at
            .take()
            .is_some_and(|at| input <= at && ctx.true_now() < at + AT_ONCE);

        // A participant may learn an outcome late. Votes and steps end with the first outcome at any node.
        let is_outcome = Statement::OUTCOMES.contains(&statement);
        let mut others = if follows_name { Vec::new() } else { Vec::from_iter(&self.logged.open) };
        others.retain(|other| {
            *other != name && (is_outcome || !ctx.run.facts.transactions.has_ended(other))
        });

        let is_too_late = statement == Statement::Votes && self.logged.has_concluded;
        self.logged.has_stray_vote |= is_too_late;

        // A node that has missed a request still gets its outcome.
        let may_be_newer =
            is_outcome && !follows_name && ctx.run.facts.transactions.has_newer(name);
        if is_too_late || may_be_newer || !others.is_empty() {
            for doubted in others.into_iter().chain([name]) {
                let doubts = &mut ctx.shared.evidence.statements.doubts;
                doubts.entry(doubted.clone()).or_insert((self.id, statement));
            }
        }
    }

    /// A program may print one event twice. So only the same vote or step after new input points to a second
    /// transaction, or the same outcome if the patterns show nothing else.
    fn look_for_second_start(&self, statement: Statement, step: &str, ctx: &mut Ctx<'_>) {
        let starts: &[_] =
            if ctx.shared.has_any_pattern(&STARTS) { &STARTS } else { &Statement::OUTCOMES };
        if starts.contains(&statement) {
            let input = ctx.run.facts.incarnations.last_input(self.id);
            let statements = &mut ctx.shared.evidence.statements;
            let earlier = statements.starts.insert((self.id, step.into()), input);
            statements.has_repeated_start |= earlier.is_some_and(|earlier| earlier < input);
        }
    }
}
