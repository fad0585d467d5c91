//! Built-in clients and client libraries.

use crate::Probe;
use crate::runs::{run, sleep};
use checkers::model::kv::{Kv, KvOp};
use sim_core::outcome::Verdict;
use sim_core::{NodeId, Service};
use std::sync::{Arc, Mutex};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio_adapter::net::{TcpListener, TcpStream};
use tokio_adapter::{App, Call, Client, Node, Refused, Result};

/// Faults under which clients repeat their requests, and get late answers.
const UNRELIABLE: &str = "nodes = 2\nclients.count = 3\nnetwork.duplicate = '5%'\n\
    nemesis = { kinds = ['loss', 'delay', 'cut', 'pause'], every = '200ms..500ms' }\n\
    faults = [{ at = '1s', for = '700ms', pause = 'c1' }]";

fn failures<A: Probe>() -> usize {
    let fails = |seed: &u64| {
        let run = run::<A>(UNRELIABLE, *seed);
        let verdict = |property| run.0.outcome.finding(property).unwrap().verdict;
        assert_eq!(
            [verdict("live-again"), verdict("no-panic")],
            [Verdict::Holds; 2],
            "seed {seed}"
        );
        assert!(run.failures().iter().all(|one| !one.starts_with("each-client-served")));
        assert!(run.0.outcome.operations > 20);
        verdict("linearizable") != Verdict::Holds
    };
    (0..20).filter(fails).count()
}

/// A store on n1 that executes whatever arrives.
async fn serve<A: App<Service = Kv>>(mut node: Node<A>) {
    let mut kv = Kv::default();
    loop {
        let request = node.request().await;
        match node.id {
            NodeId(0) => {
                let reply = kv.apply(&request.op);
                request.reply(reply);
            }
            _ => request.refuse(Some(NodeId(0))),
        }
    }
}

#[test]
fn a_write_arrives_at_most_once_unless_the_app_says_that_it_deduplicates() {
    app!(Plain, |node| { serve(node).await });
    assert_eq!(failures::<Plain>(), 0);
    app!(Boasts, |node| { serve(node).await } const DEDUPLICATES: bool = true;);
    assert!(failures::<Boasts>() > 10);
}

/// The same store over TCP, with one operation for each connection.
async fn listen(node: NodeId) -> Result {
    let (listener, kv) =
        (TcpListener::bind("0.0.0.0:7").await?, Arc::new(Mutex::new(Kv::default())));
    loop {
        let (mut stream, kv) = (BufReader::new(listener.accept().await?.0), kv.clone());
        tokio::spawn(async move {
            let mut line = String::new();
            stream.read_line(&mut line).await?;
            let op: KvOp = serde_json::from_str(&line)?;
            let reply = (node.0 == 0).then(|| kv.lock().unwrap().apply(&op));
            stream.write_all((serde_json::to_string(&reply)? + "\n").as_bytes()).await
        });
    }
}

async fn ask(call: &Call<Kv>) -> Result<<Kv as Service>::Reply> {
    let mut stream = BufReader::new(TcpStream::connect(format!("{}:7", call.node)).await?);
    stream.write_all((serde_json::to_string(&call.op)? + "\n").as_bytes()).await?;
    let mut line = String::new();
    stream.read_line(&mut line).await?;
    Ok(serde_json::from_str::<Option<_>>(&line)?.ok_or(Refused(None))?)
}

app!(Library, |node| { listen(node.id).await? }
async fn client(client: Client<Self>) -> Result {
    client.run(async |call| ask(&call).await).await
});

#[test]
#[ignore = "`.ci/run` runs it"]
fn long_a_client_library_executes_the_load_and_its_own_retries_are_checked() {
    assert_eq!(failures::<Library>(), 0);
    app!(Retries, |node| { listen(node.id).await? }
    async fn client(client: Client<Self>) -> Result {
        let retry = async |call| loop {
            tokio::select! { result = ask(&call) => return result, () = sleep(60) => {} }
        };
        client.run(retry).await
    });
    assert!(failures::<Retries>() > 0);
}

#[test]
fn one_client_that_never_recovers_is_found() {
    app!(GivesUp, |node| { listen(node.id).await? }
    async fn client(client: Client<Self>) -> Result {
        let (id, mut is_dead) = (client.id, false);
        if id == NodeId::client(2) {
            return Ok(());
        }
        let execute = async |call| {
            let result = if is_dead { Err("dead".into()) } else { ask(&call).await };
            is_dead = result.is_err() && id == NodeId::client(0);
            result
        };
        client.run(execute).await
    });
    let with = |count| {
        let kill = "faults = [{ at = '1s', for = '1s', crash = { nodes = 'n1', disk = 'kept' } }]";
        format!("nodes = 1\nclients.count = {count}\n{kill}")
    };
    let late = "each-client-served: no call of c1 succeeded within 10s after all faults had healed";
    assert!(run::<GivesUp>(&with(2), 0).failures().iter().any(|one| one == late));
    assert!(run::<Library>(&with(2), 0).failures().iter().all(|one| one != late));
    let ended = "no-panic: c3 has ended; `App::client` must await `Client::run`";
    assert_eq!(run::<GivesUp>(&with(3), 0).failures(), [ended]);
}

#[test]
fn a_client_library_is_cut_off_with_its_client() {
    let lines =
        "nodes = 1\nclients.count = 1\nfaults = [{ at = '0s', cut = 'c1 | n1', for = '3s' }]";
    let run = run::<Library>(lines, 0);
    let operations = &run.0.trace.as_ref().unwrap().operations;
    let first = operations.iter().find(|one| one.done == Some(true)).unwrap();
    assert!(first.returned.unwrap().0 > 3_000_000_000);
}

#[test]
fn sized_no_kind_of_fault_stops_the_simulator() {
    let lines = "nodes = 4\nclients.count = 2\nnetwork.transport = 'stream'\n\
                 nemesis = { kinds = 'all', beyond = true, swarm = true, every = '100ms..300ms' }";
    for seed in 0..support::sized(6, 40) {
        let outcome = run::<Library>(lines, seed).0.outcome;
        let finding = outcome.finding("no-panic").unwrap();
        assert_eq!((finding.verdict, &*finding.why()), (Verdict::Holds, ""), "seed {seed}");
        assert!(outcome.finding("deterministic").is_none(), "seed {seed}");
    }
}
