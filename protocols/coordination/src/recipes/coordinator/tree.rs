//! Recipes on the tree of ZooKeeper: a folder is a persistent node, and changes are a `multi`.
//!
//! A client of ZooKeeper needs further requests to create a missing parent, to choose between `create` and `setData`,
//! and to read the data of children. Here these are part of the call.

use super::{Call, CallResult, Coordinator, Edit, Entry, Until, Watch};
use crate::zookeeper::tree::{self, Ask, Change, Tree, TreeOp, TreeReply, TreeResult};
use sim_core::{CompactSort, Span};

impl Coordinator for Tree {
    const EDITS_NEED_SESSION: bool = true;
    const IS_SPECIFIED: bool = true;

    /// Executes a call of a recipe on the tree.
    fn call(&mut self, call: &Call) -> CallResult {
        // Translate the call into an operation. Missing folders are created first.
        let ask = |session, what| TreeOp::Ask { session, what };
        let op = match *call {
            Call::Open(timeout) => TreeOp::Connect { timeout },
            Call::Renew(session) => ask(session, Ask::Ping),
            Call::Close(session) => ask(session, Ask::Close),
            Call::Expire { session, renewals } => TreeOp::Expire { session, requests: renewals },
            Call::Get(session, ref key) => ask(session, Ask::Get(path(key))),
            Call::List(session, ref folder) => {
                ensure(self, session, folder);
                ask(session, Ask::Children(path(folder)))
            }
            Call::Edit(session, ref edits) => {
                let edits = edits.iter().filter_map(|edit| translate(self, session, edit));
                ask(session, Ask::Edit(edits.collect()))
            }
        };

        // Execute the operation, and translate its result back.
        let TreeReply { zxid, result } = self.apply(&op);
        match (call, result) {
            (_, TreeResult::Connected(session)) => CallResult::Opened(session),
            (_, TreeResult::SessionExpired) => CallResult::Expired,
            (_, TreeResult::Refused { .. }) => CallResult::Conflict,
            (Call::Get(_, key), _) => CallResult::found(zxid, entry(self, key.clone()).into_iter()),
            (Call::List(_, folder), TreeResult::Children(mut names)) => {
                // The names order the keys of one `multi`, which have the same zxid.
                names.compact_sort_by(String::cmp);
                let keys = names.iter().map(|name| format!("{folder}/{name}"));
                CallResult::found(zxid, keys.filter_map(|key| entry(self, key)))
            }
            _ => CallResult::Done,
        }
    }

    fn expiries(&self) -> Vec<(Call, Span)> {
        let expiry = |(op, after)| match op {
            TreeOp::Expire { session, requests } => {
                Some((Call::Expire { session, renewals: requests }, after))
            }
            _ => None,
        };
        self.timeouts().into_iter().filter_map(expiry).collect()
    }

    fn fires(&self, watch: &mut Watch) -> Option<CallResult> {
        let (path, change) = match &watch.until {
            Until::Changed(key) => (path(key), Change::Node),
            Until::Created(key) => (path(key), Change::Creation),
            Until::Children(folder) => (path(folder), Change::Children),
        };
        let Watch { session, after, .. } = *watch;
        let mut op = TreeOp::Watch { session, path, change, after, fired: false };
        let news = self.news(&mut op);
        if let TreeOp::Watch { after, .. } = op {
            watch.after = after;
        }
        Some(match news?.result {
            TreeResult::SessionExpired => CallResult::Cancelled,
            _ => CallResult::Changed,
        })
    }
    fn show_status(&self) -> Option<sim_core::Status> {
        Some(self.view())
    }
}

fn path(key: &str) -> String {
    format!("/{key}")
}

fn entry(tree: &Tree, key: String) -> Option<Entry> {
    let node = tree.node(&path(&key))?;
    Some(Entry {
        key,
        value: node.data.clone(),
        created: node.created,
        version: node.version.into(),
    })
}

fn create(key: &str, data: &str, ephemeral: bool) -> tree::Edit {
    tree::Edit::Create { path: path(key), data: data.to_owned(), ephemeral, sequential: false }
}

/// Creates the node of a folder if it is missing.
fn ensure(tree: &mut Tree, session: u64, folder: &str) {
    if tree.node(&path(folder)).is_none() {
        tree.apply(&TreeOp::Ask { session, what: Ask::Edit(vec![create(folder, "", false)]) });
    }
}

fn translate(tree: &mut Tree, session: u64, edit: &Edit) -> Option<tree::Edit> {
    let exists = |key| tree.node(&path(key)).is_some();
    match edit {
        Edit::Put(key, data) if exists(key) => {
            Some(tree::Edit::Set { path: path(key), data: data.clone(), version: None })
        }
        Edit::Create(key, data) | Edit::Ephemeral(key, data) | Edit::Put(key, data) => {
            if let Some((folder, _)) = key.split_once('/') {
                ensure(tree, session, folder);
            }
            Some(create(key, data, matches!(edit, Edit::Ephemeral(..))))
        }
        Edit::Delete(key) => {
            exists(key).then(|| tree::Edit::Delete { path: path(key), version: None })
        }
        Edit::Check(key, version) => {
            Some(tree::Edit::Check { path: path(key), version: *version as u32 })
        }
    }
}
