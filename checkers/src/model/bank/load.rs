//! The options of the clients of a bank.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Chance, SettingWarning};

/// The options of clients of a bank.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct BankLoad {
    /// The weight of transfers, relative to the other weights.
    pub transfers: u32,
    /// The weight of audits, which read all accounts in one transaction.
    pub audits: u32,
    /// The weight of transactions that read and append to lists, which test the isolation level.
    pub lists: u32,
    /// The number of accounts. Each opens with a balance of 100.
    pub accounts: u32,
    /// The highest amount of a transfer.
    pub amount: u64,
    /// The number of lists. Clients of `two-phase-commit` switch to a new set of lists every 64 s, and send one read in
    /// eight to an earlier list.
    pub keys: u32,
    /// The highest number of reads and appends in a transaction on lists.
    pub steps: u32,
    /// The probability that a transaction uses the first account or list instead of a random one, which creates
    /// contention. That account pays and receives equally often.
    pub hot: Chance,
    /// The steps that the protocol's options list, each with the probability of its refusal. They replace all other
    /// operations.
    #[serde(skip)]
    #[doc(hidden)]
    pub tasks: Vec<(super::Task, Chance)>,
}

impl Default for BankLoad {
    fn default() -> Self {
        BankLoad {
            transfers: 4,
            audits: 1,
            lists: 3,
            accounts: 8,
            amount: 60,
            keys: 6,
            steps: 4,
            hot: Chance::NEVER,
            tasks: Vec::new(),
        }
    }
}

impl BankLoad {
    pub(super) fn warnings(&self) -> Vec<SettingWarning> {
        let BankLoad { transfers, audits, lists, accounts, amount, keys, steps, .. } = *self;
        let mut all = SettingWarning::all_ignored(&[
            (
                !self.tasks.is_empty(),
                "clients.load clients.transfers clients.audits clients.lists clients.accounts clients.amount \
                 clients.keys clients.steps clients.hot",
                "each request runs the listed `steps`",
            ),
            (transfers == 0, "clients.amount", "the workload has no transfers"),
            (
                transfers == 0 && audits == 0 && lists > 0,
                "clients.accounts",
                "the workload uses only lists",
            ),
            (lists == 0, "clients.keys clients.steps", "`clients.lists` is 0"),
        ]);

        let minimums = [
            ("clients.accounts", accounts.into(), if transfers > 0 { 2 } else { 1 }),
            ("clients.amount", amount, 1),
            ("clients.keys", keys.into(), 1),
            ("clients.steps", steps.into(), 1),
        ];
        for (key, value, min) in minimums {
            all.extend(SettingWarning::raised(key, value, min));
        }

        if [transfers, audits, lists] == [0; 3] {
            all.push(SettingWarning::changed("clients.audits", 1, "all operation weights are 0"));
        }
        all
    }

    /// The loads that a scenario can name.
    pub(super) fn named() -> Vec<(&'static str, BankLoad)> {
        let bank = BankLoad::default;
        vec![
            ("mixed", bank()),
            ("bank", BankLoad { lists: 0, ..bank() }),
            ("transfers", BankLoad { audits: 0, lists: 0, ..bank() }),
            ("list-append", BankLoad { transfers: 0, audits: 0, ..bank() }),
        ]
    }
}
