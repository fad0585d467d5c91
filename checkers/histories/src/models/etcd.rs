//! The store of etcd: ranges, transactions with conditions, and leases. It starts empty at revision 1, and each request
//! that changes a key creates the next revision. A lease that the history does not grant exists from the start.

use super::{Finding, Task};
use crate::Error;
use crate::history::Operation;
use crate::search::machine::{Effect, search};
use crate::value::{Numbering, Value};
use results::outcome::Verdict;
use rustc_hash::{FxHashMap, FxHashSet};
use std::ops::Range;
use std::rc::Rc;

/// Judges the requests of etcd's robustness tests with the general search.
pub(crate) fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    let all = &task.history.operations;

    // Number the keys, because the search works on numbers. Sort them, so that a range of keys is a range of numbers.
    let mut keys = Vec::new();
    for operation in all {
        collect_keys(&operation.value, &mut keys);
    }
    keys.sort_unstable();
    keys.dedup();
    let grants = all
        .iter()
        .map(|operation| number(operation.value.get("Input").get("LeaseGrant"), "LeaseID"));
    let mut names = Names { keys, values: Numbering::default(), granted: grants.collect() };

    // Collect what the responses show about each revision. This limits where a request without one can take effect.
    let mut revisions = Revisions::default();
    for operation in all.iter().filter(|operation| operation.is_ok()) {
        revisions.learn(&names.request(operation), &names.response(operation));
    }
    let revisions = Rc::new(revisions);

    // Search from an empty store at revision 1.
    let found = search(task, vec![1, 0], &mut |operation| {
        Ok(effect(operation, &mut names, revisions.clone()))
    })?;

    // Warn that a single file may look broken only because it lacks the writes of other clients.
    if found.verdict == Verdict::Broken && task.history.files.is_empty() {
        let note = "assumed that this file has the operations of all clients; if it does not, check the whole folder";
        task.notes.borrow_mut().add(note, 1);
    }
    Ok(found)
}

/// Translates a request for the search: what it does to the store, in the states in which its response is possible.
fn effect(operation: &Operation, names: &mut Names<'_>, revisions: Rc<Revisions>) -> Effect {
    let request = names.request(operation);
    let mut response = operation.is_ok().then(|| names.response(operation));

    // Handle a range that names a revision. It cannot succeed for a future one. For an earlier one, check only the
    // current revision in the response, because the state keeps no old data.
    let wanted = number(operation.value.get("Input").get("Range"), "Revision");
    if wanted > 0
        && let Some(response) = &mut response
    {
        if wanted > response.revision {
            return Effect::reads(|_| false);
        }
        if wanted < response.revision {
            response.results.clear();
        }
    }

    let writes = may_write(&request, response.as_ref());
    let next_state = move |state: &[i64]| {
        let mut store = Store::of(state);
        let old_revision = state[0];
        let actual = store.execute(&request)?;

        // Compare the result with the response. Without one, a new revision must fit the other responses.
        let fits = match &response {
            Some(response) => response.fits(&actual),
            None => store.revision == old_revision || revisions.allow(&store),
        };
        if fits { Some(store.state()) } else { None }
    };

    if writes {
        Effect::changes(next_state)
    } else {
        Effect::reads(move |state| next_state(state).is_some())
    }
}

/// Whether a request may have changed the store. Without a response, either branch of a transaction may have run.
fn may_write(request: &Request, response: Option<&Response>) -> bool {
    let branch_writes =
        |fails| request.steps(fails).iter().any(|step| !matches!(step, Step::Range { .. }));
    match response {
        Some(response) => branch_writes(response.fails),
        None => branch_writes(false) || branch_writes(true),
    }
}

/// A key and what is stored with it, at the positions below. In a response, 0 means that a part was not recorded.
type Entry = [i64; 5];
const KEY: usize = 0;
const VALUE: usize = 1;
const MODIFIED: usize = 2;
const VERSION: usize = 3;
const LEASE: usize = 4;

enum Step {
    Range { keys: Range<i64>, limit: usize },
    Put { key: i64, value: i64, lease: Option<Lease> },
    Delete(i64),
    Grant(Lease),
    Revoke(Lease),
}

#[derive(Clone, Copy)]
struct Lease {
    id: i64,
    exists_at_first: bool,
}

#[derive(Default)]
struct Request {
    /// A key, a position in its entry, and the number that must be there.
    conditions: Vec<(i64, usize, i64)>,
    on_success: Vec<Step>,
    on_failure: Vec<Step>,
}

impl Request {
    fn steps(&self, fails: bool) -> &[Step] {
        if fails { &self.on_failure } else { &self.on_success }
    }
}

struct Response {
    revision: i64,
    fails: bool,
    /// For each step: the entries that it returned, and how many it found or deleted.
    results: Vec<(Vec<Entry>, i64)>,
}

impl Response {
    fn fits(&self, actual: &Response) -> bool {
        let same = |(seen, stored): (&Entry, &Entry)| {
            seen.iter().zip(stored).all(|(seen, stored)| *seen == 0 || seen == stored)
        };
        (self.revision, self.fails) == (actual.revision, actual.fails)
            && self.results.iter().zip(&actual.results).all(|((seen, count), (stored, found))| {
                (seen.len(), count) == (stored.len(), found) && seen.iter().zip(stored).all(same)
            })
    }
}

struct Store {
    revision: i64,
    /// The leases that were granted, or revoked if they existed at first. Sorted.
    toggled: Vec<i64>,
    /// Sorted by key.
    entries: Vec<Entry>,
}

impl Store {
    fn of(state: &[i64]) -> Store {
        let (toggled, entries) = state[2..].split_at(state[1] as usize);
        Store { revision: state[0], toggled: toggled.into(), entries: entries.as_chunks().0.into() }
    }

    fn state(&self) -> Vec<i64> {
        [
            &[self.revision, self.toggled.len() as i64],
            &self.toggled[..],
            self.entries.as_flattened(),
        ]
        .concat()
    }

    fn has(&self, lease: Lease) -> bool {
        self.toggled.contains(&lease.id) != lease.exists_at_first
    }

    fn set_lease(&mut self, lease: Lease, exists: bool) {
        self.toggled.retain(|id| *id != lease.id);
        self.toggled.extend((exists != lease.exists_at_first).then_some(lease.id));
        self.toggled.sort_unstable();
    }

    fn get(&self, key: i64) -> Entry {
        self.entries.iter().find(|entry| entry[KEY] == key).copied().unwrap_or_default()
    }

    /// None if etcd refuses the request, because a put names a lease that does not exist.
    fn execute(&mut self, request: &Request) -> Option<Response> {
        let fails = request.conditions.iter().any(|(key, part, is)| self.get(*key)[*part] != *is);
        let is_refused =
            |step: &Step| matches!(step, Step::Put { lease: Some(lease), .. } if !self.has(*lease));
        if request.steps(fails).iter().any(is_refused) {
            return None;
        }
        let next = self.revision + 1;
        let results = request.steps(fails).iter().map(|step| self.step(step, next)).collect();
        Some(Response { revision: self.revision, fails, results })
    }

    /// Executes one step of a request, whose changes get the revision `next`. Returns the entries that it has read, and
    /// the number of keys that it has found or deleted.
    fn step(&mut self, step: &Step, next: i64) -> (Vec<Entry>, i64) {
        match *step {
            Step::Range { ref keys, limit } => {
                let found = self.entries.iter().filter(|entry| keys.contains(&entry[KEY]));
                (found.clone().take(limit).copied().collect(), found.count() as i64)
            }

            // A put raises the key's version, and keeps the entries sorted by key.
            Step::Put { key, value, lease } => {
                let version = self.get(key)[VERSION] + 1;
                let lease_id = lease.map_or(0, |lease| lease.id);
                let entry = [key, value, next, version, lease_id];
                match self.entries.binary_search_by_key(&key, |entry| entry[KEY]) {
                    Ok(at) => self.entries[at] = entry,
                    Err(at) => self.entries.insert(at, entry),
                }
                self.revision = next;
                (Vec::new(), 0)
            }

            Step::Delete(key) => (Vec::new(), self.delete(KEY, key, next)),

            Step::Grant(lease) => {
                self.set_lease(lease, true);
                (Vec::new(), 0)
            }

            // Revoking a lease also deletes its keys.
            Step::Revoke(lease) => {
                self.set_lease(lease, false);
                (Vec::new(), self.delete(LEASE, lease.id, next))
            }
        }
    }

    /// Deletes the entries that have this number at this position, and returns how many they were.
    fn delete(&mut self, part: usize, is: i64, next: i64) -> i64 {
        let deleted = self.entries.extract_if(.., |entry| entry[part] == is).count();
        if deleted > 0 {
            self.revision = next;
        }
        deleted as i64
    }
}

/// What the responses show about the revisions. It limits where a request with an unknown result can take effect.
/// Otherwise the search would try all subsets of these requests.
#[derive(Default)]
struct Revisions {
    last: i64,
    /// A key and the value that a revision gave it. None if a finished request created the revision.
    written: FxHashMap<i64, Option<(i64, i64)>>,
}

impl Revisions {
    fn learn(&mut self, request: &Request, response: &Response) {
        self.last = self.last.max(response.revision);
        for (step, (entries, count)) in request.steps(response.fails).iter().zip(&response.results)
        {
            if matches!((step, count), (Step::Put { .. }, _) | (Step::Delete(..), 1..)) {
                self.written.insert(response.revision, None);
            }
            for entry in entries.iter().filter(|entry| entry[VALUE] != 0) {
                self.written.entry(entry[MODIFIED]).or_insert(Some((entry[KEY], entry[VALUE])));
            }
        }
    }

    fn allow(&self, store: &Store) -> bool {
        match self.written.get(&store.revision) {
            None => store.revision <= self.last,
            Some(written) => written.is_some_and(|(key, value)| store.get(key)[VALUE] == value),
        }
    }
}

fn collect_keys<'h>(value: &'h Value, keys: &mut Vec<&'h str>) {
    value.items().iter().for_each(|item| collect_keys(item, keys));
    if let Value::Map(fields) = value {
        keys.extend(
            ["Key", "Start"]
                .map(|name| value.get(name).text())
                .iter()
                .filter(|key| !key.is_empty()),
        );
        fields.iter().for_each(|(_, field)| collect_keys(field, keys));
    }
}

fn number(of: &Value, name: &str) -> i64 {
    of.get(name).int().unwrap_or(0)
}

/// Converts requests and responses. Keys and values get numbers from 1, and the keys keep their order.
struct Names<'h> {
    keys: Vec<&'h str>,
    values: Numbering,
    granted: FxHashSet<i64>,
}

impl Names<'_> {
    /// None for the id 0, which a put without a lease and a grant without an answer have.
    fn lease(&self, of: &Value) -> Option<Lease> {
        let id = number(of, "LeaseID");
        (id != 0).then(|| Lease { id, exists_at_first: !self.granted.contains(&id) })
    }

    fn key(&self, of: &Value, name: &str) -> i64 {
        let wanted = of.get(name).text();
        1 + self.keys.partition_point(|key| *key < wanted) as i64
    }

    fn value(&mut self, of: &Value) -> i64 {
        1 + i64::from(self.values.number(of.get("Value")))
    }

    fn range(&self, range: &Value) -> Step {
        let start = self.key(range, "Start");
        let end = match range.get("End").text() {
            "" => start + 1,
            "\0" => i64::MAX,
            _ => self.key(range, "End"),
        };
        let limit = usize::try_from(number(range, "Limit")).ok().filter(|limit| *limit > 0);
        Step::Range { keys: start..end, limit: limit.unwrap_or(usize::MAX) }
    }

    fn steps(&mut self, steps: &Value) -> Vec<Step> {
        let step = |step: &Value| match (step.get("Type").text(), step.get("Put")) {
            ("put-operation", put) => {
                let key = self.key(put, "Key");
                let value = self.value(put);
                Step::Put { key, value, lease: self.lease(put) }
            }
            ("delete-operation", _) => Step::Delete(self.key(step.get("Delete"), "Key")),
            _ => self.range(step.get("Range")),
        };
        steps.items().iter().map(step).collect()
    }

    fn request(&mut self, operation: &Operation) -> Request {
        let input = operation.value.get("Input");
        let only =
            |step: Option<Step>| Request { on_success: Vec::from_iter(step), ..Request::default() };
        let condition = |of: &Value| match number(of, "ExpectedVersion") {
            0 => (self.key(of, "Key"), MODIFIED, number(of, "ExpectedRevision")),
            version => (self.key(of, "Key"), VERSION, version),
        };

        match (input.get("Type").text(), input.get("Txn")) {
            ("range", _) => only(Some(self.range(input.get("Range")))),
            ("leaseGrant", _) => only(self.lease(input.get("LeaseGrant")).map(Step::Grant)),
            ("leaseRevoke", _) => only(self.lease(input.get("LeaseRevoke")).map(Step::Revoke)),
            (_, txn) => Request {
                conditions: txn.get("Conditions").items().iter().map(condition).collect(),
                on_success: self.steps(txn.get("OperationsOnSuccess")),
                on_failure: self.steps(txn.get("OperationsOnFailure")),
            },
        }
    }

    fn response(&mut self, operation: &Operation) -> Response {
        let output = operation.value.get("Output");
        let has_values = operation.value.get("Input").get("Range").get("KeysOnly").text() != "true";
        let results = match output.get("Range") {
            Value::Nil => output.get("Txn").get("Results").items(),
            range => std::slice::from_ref(range),
        };

        let mut entry = |of: &Value| {
            let value = if has_values { self.value(of) } else { 0 };
            [self.key(of, "Key"), value, number(of, "ModRevision"), number(of, "Version"), 0]
        };
        let results = results.iter().map(|of| {
            let entries = of.get("KVs").items().iter().map(&mut entry).collect();
            (entries, number(of, "Count").max(number(of, "Deleted")))
        });

        Response {
            revision: number(output, "Revision"),
            fails: fails(output),
            results: results.collect(),
        }
    }
}

fn fails(output: &Value) -> bool {
    output.get("Txn").get("Failure").text() == "true"
}

/// Describes a request, or one step of a transaction.
fn describe_step(step: &Value) -> String {
    match step.get("Type").text() {
        "put-operation" => match number(step.get("Put"), "LeaseID") {
            0 => format!("put {}", step.get("Put").get("Key")),
            lease => format!("put {} with lease {lease}", step.get("Put").get("Key")),
        },
        "leaseGrant" => format!("grant lease {}", step.get("LeaseGrant").get("LeaseID")),
        "delete-operation" => format!("delete {}", step.get("Delete").get("Key")),
        "leaseRevoke" => format!("revoke lease {}", step.get("LeaseRevoke").get("LeaseID")),
        _ => match number(step.get("Range"), "Revision") {
            0 => format!("range {}", step.get("Range").get("Start")),
            revision => format!("range {} at revision {revision}", step.get("Range").get("Start")),
        },
    }
}

/// Describes a request and its response in a few words.
pub(crate) fn describe(operation: &Operation) -> String {
    let input = operation.value.get("Input");
    let output = operation.value.get("Output");

    // Of a transaction, show only the steps for the case that its conditions hold.
    let request = match input.get("Txn") {
        Value::Nil => describe_step(input),
        txn => {
            let steps = txn.get("OperationsOnSuccess").items();
            steps.iter().map(describe_step).collect::<Vec<_>>().join(", ")
        }
    };
    if !operation.is_ok() {
        return request;
    }

    let result = match output.get("Range").get("Count").int() {
        Some(count) => format!("{count} found, "),
        None if fails(output) => "condition not met, ".into(),
        None => String::new(),
    };
    format!("{request} → {result}revision {}", output.get("Revision"))
}
