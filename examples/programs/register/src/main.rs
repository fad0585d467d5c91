//! A node for the workload `lin-kv`: linearizable registers on tokio, with a log on disk.
//! It tolerates partitions, pauses and power loss.
//!
//! The arguments `--no-sync` and `--local-reads` each plant a bug.

mod log;
mod messages;
mod paxos;

use std::sync::Arc;
use std::{env, io, process};

use serde_json::Value;
use tokio::io::{AsyncBufReadExt, BufReader, Lines, Stdin, stdin};

use messages::{Message, NO_SUCH_KEY, OTHER_VALUE, Payload, error, send};
use paxos::{Acceptor, Node};

fn main() -> io::Result<()> {
    let (mut no_sync, mut local_reads) = (false, false);
    for argument in env::args().skip(1) {
        match argument.as_str() {
            "--no-sync" => no_sync = true,
            "--local-reads" => local_reads = true,
            _ => {
                eprintln!("unknown argument `{argument}`: write --no-sync or --local-reads");
                process::exit(2);
            }
        }
    }
    tokio::runtime::Runtime::new()?.block_on(serve(no_sync, local_reads))
}

async fn serve(no_sync: bool, local_reads: bool) -> io::Result<()> {
    let acceptor = Acceptor::recover(no_sync).await?;
    let mut input = BufReader::new(stdin()).lines();
    let node = loop {
        let Some(Message { src, body, .. }) = next(&mut input).await? else { return Ok(()) };
        if let Payload::Init { node_id, node_ids } = body.payload {
            send(&node_id, &src, body.msg_id, &Payload::InitOk);
            break Arc::new(Node::new(node_id, node_ids, acceptor));
        }
    };
    while let Some(message) = next(&mut input).await? {
        let node = Arc::clone(&node);
        tokio::spawn(async move {
            if let Err(error) = answer(&node, message, local_reads).await {
                // After a failed write or sync, the content of the log is unknown.
                eprintln!("cannot write the log: {error}");
                process::exit(1);
            }
        });
    }
    Ok(())
}

/// Returns the next message that this node understands, or `None` at the end of the input.
async fn next(input: &mut Lines<BufReader<Stdin>>) -> io::Result<Option<Message>> {
    while let Some(line) = input.next_line().await? {
        match serde_json::from_str(&line) {
            Ok(message) => return Ok(Some(message)),
            Err(error) => eprintln!("ignored {line}: {error}"),
        }
    }
    Ok(None)
}

async fn answer(node: &Node, message: Message, local_reads: bool) -> io::Result<()> {
    let Message { src, dest, body } = message;
    let reply = match body.payload {
        // Planted bug: this node can have missed the latest write, because a write needs only a majority.
        Payload::Read { key } if local_reads => read(node.acceptor.lock().await.state(&key).value),
        Payload::Read { key } => node.propose(&key, |old| (old.clone(), read(old))).await?,
        Payload::Write { key, value } => {
            node.propose(&key, |_| (value.clone(), Payload::WriteOk)).await?
        }
        Payload::Cas { key, from, to } => node.propose(&key, |old| cas(old, &from, &to)).await?,
        Payload::Prepare { key, ballot } => {
            let state = node.acceptor.lock().await.prepare(&key, ballot).await?;
            Payload::Vote { key, state }
        }
        Payload::Accept { key, ballot, value } => {
            let state = node.acceptor.lock().await.accept(&key, ballot, value).await?;
            Payload::Vote { key, state }
        }
        Payload::Vote { key, state } => {
            node.receive(&key, (src, state)).await;
            return Ok(());
        }
        _ => return Ok(()),
    };
    send(&dest, &src, body.msg_id, &reply);
    Ok(())
}

fn read(value: Value) -> Payload {
    match value {
        Value::Null => error(NO_SUCH_KEY, "the key has no value"),
        value => Payload::ReadOk { value },
    }
}

fn cas(old: Value, from: &Value, to: &Value) -> (Value, Payload) {
    match old {
        Value::Null => (old, error(NO_SUCH_KEY, "the key has no value")),
        _ if old == *from => (to.clone(), Payload::CasOk),
        _ => (old, error(OTHER_VALUE, "the key has another value")),
    }
}
