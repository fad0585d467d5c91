//! Recipes on the store of etcd: a session is a lease, a folder is a prefix, and changes are a transaction.

use super::{Call, CallResult, Coordinator, Edit, Entry, Until, Watch};
use crate::etcd::store::{self, Compare, Keys, Store, StoreOp, StoreReply, StoreResult};
use sim_core::Span;

/// The store keeps at least this many revisions, like etcd with `auto-compaction-mode=revision`.
const RETENTION: u64 = 100;

impl Coordinator for Store {
    const EDITS_NEED_SESSION: bool = false;
    const IS_SPECIFIED: bool = true;

    /// Executes a call of a recipe on the store.
    fn call(&mut self, call: &Call) -> CallResult {
        let op = match *call {
            Call::Open(ttl) => StoreOp::Grant { ttl },
            Call::Renew(lease) => StoreOp::KeepAlive { lease },
            Call::Close(lease) => StoreOp::Revoke { lease },
            Call::Expire { session, renewals } => StoreOp::Expire { lease: session, renewals },
            Call::Get(_, ref key) => StoreOp::Range { keys: Keys::One(key.clone()), at: 0 },
            Call::List(_, ref folder) => StoreOp::Range { keys: all_in(folder), at: 0 },
            Call::Edit(lease, ref edits) => transaction(lease, edits),
        };
        let StoreReply { revision, result } = self.apply(&op);

        // Recipes never compact the store, so old revisions are dropped here at regular intervals.
        if revision.is_multiple_of(RETENTION) {
            self.apply(&StoreOp::Compact { revision: revision - RETENTION });
        }

        // Translate the result back.
        match result {
            StoreResult::Lease(lease) => CallResult::Opened(lease),
            StoreResult::WasAlive(false) => CallResult::Expired,
            StoreResult::Txn { done: false, .. } | StoreResult::Refused(_) => CallResult::Conflict,
            StoreResult::Found(found) => {
                let entry = |(key, store::Entry { value, created, changed, .. })| Entry {
                    key,
                    value,
                    created,
                    version: changed,
                };
                CallResult::found(revision, found.into_iter().map(entry))
            }
            _ => CallResult::Done,
        }
    }

    fn expiries(&self) -> Vec<(Call, Span)> {
        let expiry = |(op, after)| match op {
            StoreOp::Expire { lease, renewals } => {
                Some((Call::Expire { session: lease, renewals }, after))
            }
            _ => None,
        };
        self.timeouts().into_iter().filter_map(expiry).collect()
    }

    fn fires(&self, watch: &mut Watch) -> Option<CallResult> {
        let keys = match &watch.until {
            Until::Changed(key) | Until::Created(key) => Keys::One(key.clone()),
            Until::Children(folder) => all_in(folder),
        };
        let mut op = StoreOp::Watch { keys, after: watch.after, checked: watch.after };
        let news = self.news(&mut op);
        if let StoreOp::Watch { checked, .. } = op {
            watch.after = checked;
        }
        Some(match news?.result {
            StoreResult::Compacted(_) => CallResult::Cancelled,
            _ => CallResult::Changed,
        })
    }
    fn show_status(&self) -> Option<sim_core::Status> {
        Some(self.view())
    }
}

fn all_in(folder: &str) -> Keys {
    Keys::Prefix(format!("{folder}/"))
}

fn transaction(session: u64, edits: &[Edit]) -> StoreOp {
    let mut when = Vec::new();
    let mut then = Vec::new();
    for edit in edits {
        let lease = if matches!(edit, Edit::Ephemeral(..)) { session } else { 0 };
        match edit.clone() {
            Edit::Create(key, value) | Edit::Ephemeral(key, value) => {
                when.push(Compare::Created(key.clone(), 0));
                then.push(store::Edit::Put { key, value, lease });
            }
            Edit::Put(key, value) => then.push(store::Edit::Put { key, value, lease }),
            Edit::Delete(key) => then.push(store::Edit::Delete(key)),
            Edit::Check(key, version) => when.push(Compare::Changed(key, version)),
        }
    }
    StoreOp::Txn { when, then, get: String::new() }
}
