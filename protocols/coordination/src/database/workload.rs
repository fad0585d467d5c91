//! Clients that send random transactions.

use super::rows::{Rows, Statement, TABLE};
use checkers::client::{Sends, Workload};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Chance, ClientContext, NodeId};
use std::num::{NonZeroU8, NonZeroU16};

common::with_defaults! {
/// The options of the clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Load {
    /// The number of rows in use. Fewer rows mean more conflicts.
    pub rows: NonZeroU16 = const { NonZeroU16::new(64).unwrap() },
    /// The number of statements in a transaction.
    pub statements: NonZeroU8 = const { NonZeroU8::new(3).unwrap() },
    /// The share of statements that read a whole table.
    pub scans: Chance = Chance::percent(0),
    /// Of the statements that are not scans, the share that read and update their row.
    pub updates: Chance = Chance::percent(50),
}
}

/// The transactions of one client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Transactions {
    load: Load,
    /// Clients take the values in turn, so that none is written twice.
    value: i64,
    clients: i64,
}

impl Workload for Transactions {
    type Service = Rows;
    type Load = Load;

    fn loads() -> Vec<(&'static str, Load)> {
        vec![("rows", Load::default())]
    }
    fn new(load: &Load, index: u32, count: u32) -> Self {
        Transactions { load: load.clone(), value: index.into(), clients: count.into() }
    }
    fn next(&mut self, ctx: &mut ClientContext<Rows>) -> Vec<Statement> {
        let Load { rows, statements, scans, updates } = self.load;
        let draw = |_| {
            let row = ctx.rng().below(rows.get().into()) as u32;
            if ctx.rng().chance(scans) {
                Statement::Scan(row / TABLE)
            } else if ctx.rng().chance(updates) {
                self.value += self.clients;
                Statement::Update(row, self.value)
            } else {
                Statement::Read(row)
            }
        };
        (0..statements.get()).map(draw).collect()
    }
    fn sends(&self, _: &Vec<Statement>) -> Sends {
        Sends::To(NodeId(0))
    }
}
