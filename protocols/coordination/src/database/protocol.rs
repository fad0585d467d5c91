//! The promises of the database.

use super::Database;
use super::bugs::Bug;
use super::config::{Config, Deadlocks, Granularity};
use super::invariants::attempts::{Attempts, RULES};
use super::invariants::compatible::CompatibleLocks;
use super::invariants::cycles::Cycles;
use super::invariants::queues::{FAIR, Queues};
use super::rows::{ReadValues, Rows, Statement};
use super::workload::Transactions;
use checkers::client::Paced;
use common::promise::CRASH_RECOVERY;
use common::{Promise, Protocol, Setup};
use sim_core::fault::Target;
use sim_core::{Chance, Service, SettingWarning, Settings, Span};
use std::ops::RangeInclusive;

impl Protocol for Database {
    type Safety = (CompatibleLocks, Cycles, Queues, Attempts);

    fn about() -> &'static str {
        "one database server with two-phase locking or optimistic validation"
    }

    fn promises(config: &Config) -> Vec<Promise> {
        let mut promises = vec![
            ("serializable", "one order of the transactions explains all that they read"),
            (
                "compatible-locks",
                "no transaction has a lock on a row for which another has an exclusive lock",
            ),
            (
                "needed-victims",
                "the detector aborts only transactions that are still part of a deadlock",
            ),
            FAIR,
            RULES,
        ];
        let prevents = [Deadlocks::Ordering, Deadlocks::WaitDie, Deadlocks::WoundWait];
        if config.optimistic || prevents.contains(&config.deadlocks) {
            promises.push(("no-deadlock", "transactions never wait for each other in a cycle"));
        }
        if config.optimistic || config.deadlocks != Deadlocks::Ignore {
            promises
                .push(("all-end", "after all faults have healed, every attempt commits or aborts"));
            promises.push(("live-again", "after all faults have healed, new transactions commit"));
        }
        Promise::all_under(CRASH_RECOVERY, promises)
    }

    fn applies(setup: &Setup<'_, Self>, property: &str) -> bool {
        let Config { optimistic, deadlocks, .. } = *setup.config;
        match property {
            "catch-up" => false,
            "compatible-locks" | "fair-locks" | "no-deadlock" => !optimistic,
            "needed-victims" => !optimistic && deadlocks == Deadlocks::Detection,
            _ => true,
        }
    }

    fn warnings(setup: &Setup<'_, Self>) -> Vec<SettingWarning> {
        let Config { optimistic, deadlocks, granularity, .. } = *setup.config;
        let never_aborts = matches!(deadlocks, Deadlocks::Ordering | Deadlocks::Ignore);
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
                    "only the strategy `detection` has a detector",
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
                    "the database has only one lock",
                ),
            ]
        };
        let only_scans =
            setup.clients.is_some_and(|clients| clients.load.scans == Chance::percent(100));
        ignored.push((only_scans, "clients.updates", "all statements are scans"));
        ignored
            .iter()
            .filter(|one| one.0)
            .map(|(_, key, why)| SettingWarning::ignored(key, why))
            .collect()
    }

    common::plants!(Bug);

    fn roles() -> Vec<(&'static str, Target)> {
        Vec::new()
    }
    fn sizes() -> RangeInclusive<u32> {
        1..=1
    }
    fn tolerating(faults: u32) -> u32 {
        if faults == 0 { 1 } else { u32::MAX }
    }
    /// Time for a deadlock of each open transaction.
    fn settle(config: &Config, _: &Settings) -> Span {
        let each =
            config.statement.to + config.detect_every + config.lock_timeout + config.back_off;
        (each * super::CONNECTIONS as u64).max(Span::secs(10))
    }
    fn shortest_timer(config: &Config) -> Span {
        config.shortest()
    }
    fn complaint(config: &Config) -> Option<String> {
        let why = "statement, detect-every, lock-timeout and back-off must be at least 10us";
        (config.shortest() < Span::micros(10)).then(|| why.to_owned())
    }

    fn own_measures() -> Vec<sim_core::measure::OwnMeasure> {
        let mut all = crate::measures::database();
        for measure in all.iter_mut().filter(|one| one.measure.name == "deadlock-time") {
            measure.label = Some("from a deadlock to its end");
        }
        all
    }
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
