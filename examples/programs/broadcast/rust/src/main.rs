//! A broadcast node that repeats each new value until its neighbours acknowledge it. It tolerates partitions.

use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{io, thread};

#[derive(Default)]
struct Node {
    id: String,
    neighbours: Vec<String>,
    values: BTreeSet<u64>,
    /// The messages without an acknowledgement, by their ids.
    open: BTreeMap<u64, (String, Value)>,
    last_id: u64,
}

impl Node {
    fn send(&self, to: &str, body: &Value) {
        println!("{}", json!({ "src": self.id, "dest": to, "body": body }));
    }

    fn pass_on(&mut self, value: u64, sender: &str) {
        for neighbour in self.neighbours.iter().filter(|neighbour| *neighbour != sender) {
            self.last_id += 1;
            let body = json!({ "type": "broadcast", "message": value, "msg_id": self.last_id });
            self.send(neighbour, &body);
            self.open.insert(self.last_id, (neighbour.clone(), body));
        }
    }

    /// None for a message that needs no reply.
    fn handle(&mut self, sender: &str, body: &Value) -> Option<Value> {
        match body["type"].as_str()? {
            "init" => {
                self.id = body["node_id"].as_str()?.to_owned();
                Some(json!({ "type": "init_ok" }))
            }
            "topology" => {
                self.neighbours =
                    serde_json::from_value(body["topology"][&self.id].clone()).ok()?;
                Some(json!({ "type": "topology_ok" }))
            }
            "broadcast" => {
                let value = body["message"].as_u64()?;
                if self.values.insert(value) {
                    self.pass_on(value, sender);
                }
                Some(json!({ "type": "broadcast_ok" }))
            }
            "broadcast_ok" => self.open.remove(&body["in_reply_to"].as_u64()?).and(None),
            "read" => Some(json!({ "type": "read_ok", "messages": self.values })),
            _ => None,
        }
    }
}

fn main() -> io::Result<()> {
    let node = Arc::new(Mutex::new(Node::default()));
    let repeater = Arc::clone(&node);
    thread::spawn(move || {
        let mut last_of_earlier_round = 0;
        loop {
            thread::sleep(Duration::from_secs(1));
            let node = repeater.lock().unwrap();
            node.open
                .range(..=last_of_earlier_round)
                .for_each(|(_, (to, body))| node.send(to, body));
            last_of_earlier_round = node.last_id;
        }
    });
    for line in io::stdin().lines() {
        let message: Value = serde_json::from_str(&line?)?;
        let (sender, mut node) =
            (message["src"].as_str().unwrap_or_default(), node.lock().unwrap());
        if let Some(mut reply) = node.handle(sender, &message["body"]) {
            reply["in_reply_to"] = message["body"]["msg_id"].clone();
            node.send(sender, &reply);
        }
    }
    Ok(())
}
