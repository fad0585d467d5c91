//! Tells the refusal of a node from its silence. A library reports both as errors, and may ask other nodes.

use serde_json::Value;
use sim_core::sorted::VecMap;
use sim_core::{NodeId, Span, Time};

/// A later error is more likely a timeout of the library.
const AT_ONCE: Span = Span::millis(20);
/// An error with one of these is no refusal, even if a heartbeat or a handshake has just arrived.
const SILENCE: [&str; 9] = [
    "timeout",
    "timed out",
    "deadline",
    "connectionerror",
    "reset",
    "closed",
    "disconnected",
    "eof",
    "broken",
];

/// What has passed between a client and the nodes during one request.
#[derive(Default)]
pub(crate) struct Exchange {
    /// When the client has last received data from each node, and last sent data to it.
    pub received: VecMap<NodeId, Time>,
    pub sent: VecMap<NodeId, Time>,
    /// The text of its error, in small letters.
    error: Option<String>,
}

impl Exchange {
    pub(crate) fn on_reply(&mut self, reply: &Value) {
        let is_error = reply["type"] == "error" && reply["code"] != 0;
        self.error = is_error.then(|| reply["text"].as_str().unwrap_or_default().to_lowercase());
    }

    /// Whether the library has given up before any data has passed.
    pub(crate) fn is_unsent(&self) -> bool {
        self.error.is_some() && self.sent.is_empty() && self.received.is_empty()
    }

    /// Whether the node had the last word before an error that names no silence.
    pub(crate) fn may_be_refusal(&self, node: NodeId) -> bool {
        self.sent.get(&node) < self.received.get(&node)
            && self
                .error
                .as_ref()
                .is_some_and(|error| !SILENCE.iter().any(|part| error.contains(part)))
    }

    pub(crate) fn is_refusal(&self, node: NodeId, now: Time) -> bool {
        let (Some(error), Some(received)) = (&self.error, self.received.get(&node)) else {
            return false;
        };
        // A client may back off before it raises `splitbrain.Failed`.
        let is_stated = error.starts_with("failed:") && self.sent.get(&node) < Some(received);
        (now <= *received + AT_ONCE || is_stated)
            && !SILENCE.iter().any(|part| error.contains(part))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_error_that_the_node_has_sent_is_a_refusal() {
        let node = NodeId(0);
        let at = |millis| Time::ZERO + Span::millis(millis);
        for (text, sent, now, is_refusal) in [
            ("not the leader", 10, 11, true),
            ("unknown", 0, 400, false),
            ("TimeoutError", 0, 11, false),
            ("ConnectionError", 10, 25, false),
            ("Failed: 429", 0, 60, true),
            ("Failed: no answer", 10, 400, false),
        ] {
            let mut exchange = Exchange {
                received: [(node, at(10))].into(),
                sent: [(node, at(sent))].into(),
                error: None,
            };
            exchange.on_reply(&serde_json::json!({ "type": "error", "code": 11, "text": text }));
            assert_eq!(exchange.is_refusal(node, at(now)), is_refusal, "{text}");
            assert!(!exchange.is_refusal(NodeId(1), at(now)));
        }
    }
}
