//! The messages of clients and nodes. Each is one line of JSON on standard input or output.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

#[derive(Deserialize)]
pub struct Message {
    pub src: String,
    pub dest: String,
    pub body: Body,
}

#[derive(Deserialize)]
pub struct Body {
    pub msg_id: Option<u64>,
    #[serde(flatten)]
    pub payload: Payload,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Payload {
    Init { node_id: String, node_ids: Vec<String> },
    InitOk,

    // Between a client and a node.
    Read { key: Value },
    ReadOk { value: Value },
    Write { key: Value, value: Value },
    WriteOk,
    Cas { key: Value, from: Value, to: Value },
    CasOk,
    Error { code: u32, text: String },

    // Between nodes. An acceptor answers both requests with its state.
    Prepare { key: Value, ballot: Ballot },
    Accept { key: Value, ballot: Ballot, value: Value },
    Vote { key: Value, state: State },
}

/// Orders the proposals for a key: first by round, then by the name of the proposer.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Ballot {
    pub round: u64,
    pub node: String,
}

/// What an acceptor remembers about one key.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct State {
    /// The acceptor refuses all lower ballots.
    pub promised: Ballot,
    /// The ballot that proposed `value`.
    pub accepted: Ballot,
    /// Null until the first write.
    pub value: Value,
}

// Maelstrom's error codes. Only `UNKNOWN_RESULT` allows that the operation takes effect.
pub const UNAVAILABLE: u32 = 11;
pub const UNKNOWN_RESULT: u32 = 13;
pub const NO_SUCH_KEY: u32 = 20;
pub const OTHER_VALUE: u32 = 22;

pub fn error(code: u32, text: &str) -> Payload {
    Payload::Error { code, text: text.into() }
}

pub fn send(src: &str, dest: &str, in_reply_to: Option<u64>, payload: &Payload) {
    let mut body = json!(payload);
    if let Some(id) = in_reply_to {
        body["in_reply_to"] = id.into();
    }
    println!("{}", json!({ "src": src, "dest": dest, "body": body }));
}
