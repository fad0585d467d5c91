//! Connects the server and its client to splitbrain.

use crate::client::KvClient;
use crate::wal::{Bug, Wal};
use splitbrain::prelude::*;
use splitbrain::tokio::{App, Call, Client, Node, Result};
use std::ops::RangeInclusive;

/// The section `[kv]` of a scenario.
#[derive(
    Clone,
    Debug,
    Default,
    PartialEq,
    Eq,
    Hash,
    serde::Serialize,
    serde::Deserialize,
    schemars::JsonSchema,
)]
#[serde(default, deny_unknown_fields)]
pub struct Options {
    /// A mistake to plant.
    pub bug: Option<Bug>,
}

const BUGS: [(&str, Bug, &str); 3] = [
    ("sync-not-awaited", Bug::SyncNotAwaited, "the server replies before its sync has ended"),
    ("wrong-file-synced", Bug::WrongFileSynced, "the server syncs the directory, not the log"),
    ("directory-not-synced", Bug::DirectoryNotSynced, "the rename of the new log is not synced"),
];

pub struct KvServer;

impl App for KvServer {
    type Service = Kv;
    type Config = Options;
    type Safety = ();

    const ABOUT: &str = "an HTTP key-value server with a write-ahead log";
    const NODES: RangeInclusive<u32> = 1..=1;

    async fn node(node: Node<Self>) -> Result {
        let wal = Wal::open(".".as_ref(), node.config.bug).await?;
        crate::server::serve("0.0.0.0:80", wal).await
    }

    async fn client(client: Client<Self>) -> Result {
        let mut kv = KvClient::new("n1:80");
        client.run(async |call: Call<Kv>| execute(&mut kv, call.op).await).await
    }

    fn bugs() -> Vec<BugAbout> {
        let origin = "Pillai and others, \"All File Systems Are Not Created Equal\", OSDI 2014";
        let (breaks, needs) = (&["linearizable"], &[FaultKind::Crash]);
        BUGS.map(|(id, _, about)| BugAbout { id, about, origin, breaks, needs }).into()
    }

    fn plant(options: &mut Options, id: &str) -> bool {
        options.bug = BUGS.iter().find(|bug| bug.0 == id).map(|bug| bug.1);
        options.bug.is_some()
    }
}

/// For splitbrain, a value is a list of numbers. Here it is a text with a comma after each of them.
async fn execute(kv: &mut KvClient, op: KvOp) -> Result<KvReply> {
    let (key, text) = (&op.key().to_string(), |number| format!("{number},"));
    Ok(match op {
        KvOp::Get { .. } => {
            let value = kv.get(key).await?;
            KvReply::Value(
                value.split_terminator(',').map(|n| n.parse().expect("a number")).collect(),
            )
        }
        KvOp::Put { value, .. } => kv.put(key, &text(value)).await.map(|()| KvReply::Done)?,
        KvOp::Append { value, .. } => kv.append(key, &text(value)).await.map(|()| KvReply::Done)?,
        KvOp::Cas { expect, new, .. } => {
            KvReply::Swapped(kv.swap(key, &expect.map(text).unwrap_or_default(), &text(new)).await?)
        }
        KvOp::Members { .. } => unreachable!("the server has no members"),
    })
}
