//! The promises of the database.

use super::Database;
use super::bugs::Bug;
use super::config::{Config, Deadlocks, Granularity};
use super::invariants::attempts::Attempts;
use super::invariants::compatible::CompatibleLocks;
use super::invariants::cycles::Cycles;
use super::invariants::queues::Queues;
use super::rows::{ReadValues, Rows, Statement};
use super::workload::Transactions;
use crate::properties::*;
use checkers::client::Paced;
use harness::promise::CRASH_RECOVERY;
use harness::{Configured, Description, Protocol, Setup};
use sim_core::{Chance, Service, SettingWarning, Span};

impl Protocol for Database {
    type Safety = (CompatibleLocks, Cycles, Queues, Attempts);

    fn about() -> &'static str {
        "one database server with two-phase locking or optimistic concurrency control"
    }

    /// Declares the promises, limits and measures of the database for these options.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;
        let Config { optimistic, deadlocks, .. } = *config;
        let prevents = [Deadlocks::Ordering, Deadlocks::WaitDie, Deadlocks::WoundWait];
        let liveness = [
            ALL_END.means("after the faults heal, every transaction attempt commits or aborts"),
            LIVE_AGAIN.means("after the faults heal, new transactions commit"),
        ];

        let mut measures = crate::measures::database();
        for measure in measures.iter_mut().filter(|own| own.measure.name == "deadlock-time") {
            measure.label = Some("time to resolve a deadlock");
        }

        Description::<Self>::new()
            .durable("its committed rows", |a, b| a.values == b.values)
            // Deadlocks and progress depend on the strategy. All other promises hold with each strategy.
            .promise(
                CRASH_RECOVERY,
                &[SERIALIZABLE, COMPATIBLE_LOCKS, NEEDED_VICTIMS, FAIR_LOCKS, RETRY_RULES],
            )
            .promise_if(optimistic || prevents.contains(&deadlocks), CRASH_RECOVERY, &[NO_DEADLOCK])
            .promise_if(optimistic || deadlocks != Deadlocks::Ignore, CRASH_RECOVERY, &liveness)
            // These properties do not apply, or only with some options.
            .without(&[CATCH_UP])
            .only_if(!optimistic, &[COMPATIBLE_LOCKS, FAIR_LOCKS, NO_DEADLOCK, NEEDED_VICTIMS])
            .only_if(deadlocks == Deadlocks::Detection, &[NEEDED_VICTIMS])
            // There is one server, so the database tolerates no failed node.
            .nodes(1..=1)
            .nodes_to_tolerate(|faults| if faults == 0 { 1 } else { u32::MAX })
            .roles(&[])
            .recovery_time(|_| recovery_time(config))
            .shortest_timer(config.shortest())
            // The checks of the options, and what a run can measure and plant.
            .validate(|options| {
                let why =
                    "statement, detect-every, lock-timeout and back-off must be at least 10us";
                (options.shortest() < Span::micros(10)).then(|| why.to_owned())
            })
            .warnings(warnings)
            .measures(measures)
            .bugs::<Bug>(|config| &mut config.bugs)
    }
}

/// Time for a deadlock of each open transaction.
fn recovery_time(config: &Config) -> Span {
    let each = config.statement.to + config.detect_every + config.lock_timeout + config.back_off;
    (each * super::CONNECTIONS as u64).max(Span::secs(10))
}

/// Names the options that have no effect with the chosen strategy and load.
fn warnings(setup: &Setup<'_, Database>) -> Vec<SettingWarning> {
    let Config { optimistic, deadlocks, granularity, .. } = *setup.config;
    let never_aborts = matches!(deadlocks, Deadlocks::Ordering | Deadlocks::Ignore);

    // Each row has a condition, the option that is ignored under it, and the reason.
    let mut ignored = if optimistic {
        let keys = [
            "deadlocks",
            "granularity",
            "intention-locks",
            "lock-cost",
            "detect-every",
            "lock-timeout",
        ];
        keys.map(|key| (true, key, "optimistic transactions take no locks")).to_vec()
    } else {
        vec![
            (
                deadlocks != Deadlocks::Detection,
                "detect-every",
                "only the strategy `detection` has a deadlock detector",
            ),
            (
                deadlocks != Deadlocks::Timeout,
                "lock-timeout",
                "only the strategy `timeout` limits a wait",
            ),
            (never_aborts, "back-off", "this strategy never aborts a transaction"),
            (
                granularity == Granularity::Database,
                "intention-locks",
                "there is only one lock, for the whole database",
            ),
        ]
    };

    let only_scans =
        setup.clients.is_some_and(|clients| clients.load.scans == Chance::percent(100));
    ignored.push((only_scans, "clients.updates", "all statements are scans"));

    ignored
        .iter()
        .filter(|(is_ignored, ..)| *is_ignored)
        .map(|(_, key, why)| SettingWarning::ignored(key, why))
        .collect()
}

impl Service for Rows {
    type Op = Vec<Statement>;
    type Reply = ReadValues;
    type Client = Paced<Transactions>;

    fn apply(&mut self, statements: &Vec<Statement>) -> ReadValues {
        let mut seen = ReadValues::new();
        for statement in statements {
            seen.extend(statement.rows().map(|row| self.0.get(&row).copied()));
            self.0.extend(statement.write());
        }
        seen
    }
    fn is_read(statements: &Vec<Statement>) -> bool {
        statements.iter().all(|statement| statement.write().is_none())
    }
    fn show_op(statements: &Vec<Statement>) -> String {
        statements.iter().map(Statement::show).collect::<Vec<_>>().join(", ")
    }
    fn show_reply(seen: &ReadValues) -> String {
        let values =
            seen.iter().map(|value| value.map_or("-".to_owned(), |value| value.to_string()));
        values.collect::<Vec<_>>().join(" ")
    }
    fn read_op(text: &str) -> Option<Vec<Statement>> {
        text.split(',').map(Statement::read).collect()
    }
}
