//! etcd's revisions, conditions and leases.

use super::{Case, Timed, When, compare, linearizes};
use sim_core::Rng;
use std::collections::{BTreeMap, BTreeSet};

/// The value, the revision of the last change, the version and the lease.
type Entry = (u64, u64, u64, u64);

#[derive(Clone, Default)]
struct Store {
    changes: u64,
    keys: BTreeMap<&'static str, Entry>,
    leases: BTreeSet<u64>,
}

#[derive(Clone, Copy)]
enum Request {
    /// With the revision that the key must have, if any.
    Put {
        key: &'static str,
        value: u64,
        lease: u64,
        expected: Option<u64>,
    },
    Delete(&'static str),
    Range {
        revision: u64,
    },
    Grant(u64),
    Revoke(u64),
}

/// Returns the fields of the response, or none for an error.
fn execute(store: &mut Store, request: Request) -> Option<String> {
    let before = store.keys.clone();
    let txn = |fails: bool, deleted: usize| {
        format!(r#""Txn":{{"Failure":{fails},"Results":[{{"Deleted":{deleted}}}]}},"#)
    };
    let fields = match request {
        Request::Put { key, expected: Some(revision), .. }
            if before.get(key).map_or(0, |old| old.1) != revision =>
        {
            txn(true, 0)
        }
        Request::Put { key, value, lease, .. } => {
            (lease == 0 || store.leases.contains(&lease)).then_some(())?;
            store.keys.insert(
                key,
                (value, store.changes + 2, before.get(key).map_or(1, |old| old.2 + 1), lease),
            );
            txn(false, 0)
        }
        Request::Delete(key) => txn(false, store.keys.remove(key).iter().count()),
        Request::Range { revision } if revision > store.changes + 1 => return None,
        Request::Range { revision } => {
            let entry = |(key, (value, changed, version, _)): (&&str, &Entry)| {
                format!(
                    r#"{{"Key":"{key}","Value":{{"Value":"{value}"}},"ModRevision":{changed},"Version":{version}}}"#
                )
            };
            // The content of an earlier revision is not checked.
            let shown = store.keys.iter().filter(|_| revision == 0 || revision > store.changes);
            let entries: Vec<String> = shown.map(entry).collect();
            format!(r#""Range":{{"KVs":[{}],"Count":{}}},"#, entries.join(","), entries.len())
        }
        Request::Grant(lease) => {
            store.leases.insert(lease);
            String::new()
        }
        Request::Revoke(lease) => {
            store.leases.remove(&lease);
            store.keys.retain(|_, entry| entry.3 != lease);
            String::new()
        }
    };
    store.changes += u64::from(store.keys != before);
    Some(format!(r#"{fields}"Revision":{}"#, store.changes + 1))
}

fn input(request: Request) -> String {
    let txn = |condition: String, step: String| {
        format!(
            r#""Type":"txn","Txn":{{"Conditions":[{condition}],"OperationsOnSuccess":[{{{step}}}]}}"#
        )
    };
    match request {
        Request::Put { key, value, lease, expected } => txn(
            expected.map_or(String::new(), |revision| {
                format!(r#"{{"Key":"{key}","ExpectedRevision":{revision}}}"#)
            }),
            format!(
                r#""Type":"put-operation","Put":{{"Key":"{key}","Value":{{"Value":"{value}"}},"LeaseID":{lease}}}"#
            ),
        ),
        Request::Delete(key) => {
            txn(String::new(), format!(r#""Type":"delete-operation","Delete":{{"Key":"{key}"}}"#))
        }
        Request::Range { revision } => {
            format!(r#""Type":"range","Range":{{"Start":"a","End":"z","Revision":{revision}}}"#)
        }
        Request::Grant(lease) => {
            format!(r#""Type":"leaseGrant","LeaseGrant":{{"LeaseID":{lease}}}"#)
        }
        Request::Revoke(lease) => {
            format!(r#""Type":"leaseRevoke","LeaseRevoke":{{"LeaseID":{lease}}}"#)
        }
    }
}

fn draw(rng: &mut Rng) -> Case {
    let (mut stores, mut text, mut all) = (vec![Store::default()], String::new(), Vec::new());
    for turn in 0..4 + rng.below(4) {
        let key = ["a", "b"][rng.index(2)];
        let request = match rng.below(8) {
            _ if turn == 0 => Request::Grant(7),
            0 => Request::Delete(key),
            1 => Request::Revoke(7),
            2..5 => Request::Range { revision: rng.below(2) * rng.below(5) },
            _ => Request::Put {
                key,
                value: rng.below(3),
                lease: 7 * rng.below(2),
                expected: (rng.below(3) == 0).then(|| rng.below(4)),
            },
        };
        let mut store = stores
            [if rng.below(8) == 0 { rng.index(stores.len()) } else { stores.len() - 1 }]
        .clone();
        if rng.below(6) == 0 {
            store.leases.insert(7);
        }
        let served = match request {
            Request::Range { .. } if rng.below(6) == 0 => Request::Range { revision: 0 },
            _ => request,
        };
        let response = execute(&mut store, served).filter(|_| rng.below(5) > 0);
        stores.extend((response.is_some() || rng.below(2) == 0).then_some(store));
        let when @ When { start, end } = When::around(rng, turn);
        let times = format!(r#""Call":{start},"Return":{end}"#);
        let (input, output) =
            (input(request), response.as_deref().unwrap_or(r#""Error":"timed out""#));
        text +=
            &format!(r#"{{"ClientId":{turn},"Input":{{{input}}},"Output":{{{output}}},{times}}}"#);
        text += "\n";
        let is_required = response.is_some();
        let apply = move |mut store: Store| {
            let actual = execute(&mut store, request)?;
            let revision =
                |fields: &str| fields.rsplit(':').next().and_then(|last| last.parse::<u64>().ok());
            let wanted = if let Request::Range { revision } = request { revision } else { 0 };
            let is_old = wanted > 0 && Some(wanted) < revision(&actual);
            let fits = |recorded: &String| {
                *recorded == actual || (is_old && revision(recorded) == revision(&actual))
            };
            response.as_ref().is_none_or(fits).then_some(store)
        };
        all.push(Timed { when, is_required, apply: Box::new(apply) });
    }
    Case {
        text,
        holds: linearizes(&Store::default(), &Vec::from_iter(&all)),
        may_be_undecided: false,
    }
}

#[test]
fn etcd() {
    compare(&|_| {}, &mut draw);
}
