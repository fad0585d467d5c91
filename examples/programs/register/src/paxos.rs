//! CASPaxos (Rystsov, 2018, <https://arxiv.org/abs/1802.07000>), with one register for each key.
//!
//! Each node is an acceptor and a proposer. A proposer first gets promises from a majority (prepare). It applies its
//! change to the newest value among them, and then stores the result on a majority (accept).

use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;
use tokio::sync::Mutex;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::time::{Instant, sleep, timeout_at};

use crate::log::Log;
use crate::messages::{Ballot, Payload, State, UNAVAILABLE, UNKNOWN_RESULT, error, send};

/// The time for which a proposer waits for the votes of one phase.
const PHASE_TIMEOUT: Duration = Duration::from_millis(250);
/// The time after which an operation starts no further attempt. A client waits for 1 s.
const RETRY_TIMEOUT: Duration = Duration::from_millis(600);

pub struct Acceptor {
    log: Log,
    states: BTreeMap<String, State>,
}

impl Acceptor {
    pub async fn recover(no_sync: bool) -> io::Result<Self> {
        let (log, records) = Log::open::<(String, State)>(no_sync).await?;
        // The last record of a key replaces its earlier ones.
        Ok(Self { log, states: records.into_iter().collect() })
    }

    pub fn state(&self, key: &Value) -> State {
        self.states.get(&key.to_string()).cloned().unwrap_or_default()
    }

    /// Promises to refuse lower ballots, unless a higher ballot has a promise.
    pub async fn prepare(&mut self, key: &Value, ballot: Ballot) -> io::Result<State> {
        let state = self.state(key);
        if ballot <= state.promised {
            return Ok(state);
        }
        self.store(key, State { promised: ballot, ..state }).await
    }

    /// Accepts the value, unless a higher ballot has a promise.
    pub async fn accept(&mut self, key: &Value, ballot: Ballot, value: Value) -> io::Result<State> {
        let state = self.state(key);
        if ballot < state.promised {
            return Ok(state);
        }
        self.store(key, State { promised: ballot.clone(), accepted: ballot, value }).await
    }

    /// A proposer relies on each vote, so the state is on disk before any node sees it.
    async fn store(&mut self, key: &Value, state: State) -> io::Result<State> {
        self.log.append(&(key.to_string(), &state)).await?;
        self.states.insert(key.to_string(), state.clone());
        Ok(state)
    }
}

/// The name of an acceptor, and its state.
type Vote = (String, State);

/// Proposes the changes of one key.
struct Proposer {
    votes: UnboundedReceiver<Vote>,
    /// The highest round in any vote so far.
    round: u64,
}

/// A proposer, and the channel for its votes. The lock makes the operations of a key take turns instead of competing.
#[derive(Clone)]
struct Handle {
    proposer: Arc<Mutex<Proposer>>,
    votes: UnboundedSender<Vote>,
}

pub struct Node {
    name: String,
    peers: Vec<String>,
    pub acceptor: Mutex<Acceptor>,
    proposers: Mutex<BTreeMap<String, Handle>>,
}

impl Node {
    pub fn new(name: String, mut peers: Vec<String>, acceptor: Acceptor) -> Self {
        peers.retain(|peer| *peer != name);
        Self { name, peers, acceptor: Mutex::new(acceptor), proposers: Mutex::default() }
    }

    /// Changes the register, and returns the reply for the client. `change` maps a value to the next one and a reply.
    pub async fn propose(
        &self,
        key: &Value,
        change: impl Fn(Value) -> (Value, Payload),
    ) -> io::Result<Payload> {
        let deadline = Instant::now() + RETRY_TIMEOUT;
        let handle = self.handle(key).await;
        let mut proposer = handle.proposer.lock().await;
        while Instant::now() < deadline {
            if let Some(reply) = self.attempt(&mut proposer, key, &change).await? {
                return Ok(reply);
            }
            // A random wait keeps two proposers from interrupting each other forever.
            sleep(Duration::from_millis(1 + RandomState::new().hash_one(()) % 40)).await;
        }
        Ok(error(UNAVAILABLE, "no majority"))
    }

    /// Runs both phases with a new ballot. `None` means that the value is unchanged, so a retry is safe.
    async fn attempt(
        &self,
        proposer: &mut Proposer,
        key: &Value,
        change: impl Fn(Value) -> (Value, Payload),
    ) -> io::Result<Option<Payload>> {
        // Prepare. The node's own promise is on disk first, so it never uses a ballot again, even after a restart.
        let mut acceptor = self.acceptor.lock().await;
        let round = proposer.round.max(acceptor.state(key).promised.round) + 1;
        let ballot = Ballot { round, node: self.name.clone() };
        let own = acceptor.prepare(key, ballot.clone()).await?;
        drop(acceptor);
        self.broadcast(Payload::Prepare { key: key.clone(), ballot: ballot.clone() });
        let promised = |state: &State| state.promised == ballot;
        let Some(newest) = self.majority(proposer, own, promised).await else { return Ok(None) };

        let (value, reply) = change(newest.value.clone());
        let unchanged = value == newest.value;

        // Accept. A read needs this phase too: the value that it returns may be on only a minority so far.
        let own = self.acceptor.lock().await.accept(key, ballot.clone(), value.clone()).await?;
        let accepted = |state: &State| state.accepted == ballot;
        if !accepted(&own) {
            return Ok(None);
        }
        self.broadcast(Payload::Accept { key: key.clone(), ballot: ballot.clone(), value });
        Ok(match self.majority(proposer, own, accepted).await {
            Some(_) => Some(reply),
            None if unchanged => None,
            // Another proposer can still find this value and keep it. A retry could then apply the change twice.
            None => Some(error(UNKNOWN_RESULT, "no majority confirmed the new value")),
        })
    }

    /// Waits until a majority agrees, and returns its state with the highest accepted ballot.
    /// Returns `None` if too many acceptors have promised a higher ballot, or after `PHASE_TIMEOUT`.
    async fn majority(
        &self,
        proposer: &mut Proposer,
        own: State,
        agrees: impl Fn(&State) -> bool,
    ) -> Option<State> {
        let deadline = Instant::now() + PHASE_TIMEOUT;
        let nodes = self.peers.len() + 1;
        let ballot = own.promised.clone();
        // Each acceptor counts once, even if the network duplicates its vote.
        let mut votes = BTreeMap::from([(self.name.clone(), own)]);
        loop {
            let yes = votes.values().filter(|state| agrees(state)).count();
            if 2 * yes > nodes {
                return votes.into_values().filter(agrees).max_by_key(|s| s.accepted.clone());
            }
            if 2 * (votes.len() - yes) >= nodes {
                return None;
            }
            let (peer, state) = timeout_at(deadline, proposer.votes.recv()).await.ok()??;
            proposer.round = proposer.round.max(state.promised.round);
            // All other votes are late answers to an earlier phase.
            if agrees(&state) || state.promised > ballot {
                votes.entry(peer).or_insert(state);
            }
        }
    }

    /// Passes the vote of a peer to the proposer of its key.
    pub async fn receive(&self, key: &Value, vote: Vote) {
        self.handle(key).await.votes.send(vote).expect("a proposer is never dropped");
    }

    async fn handle(&self, key: &Value) -> Handle {
        let new = || {
            let (sender, votes) = unbounded_channel();
            Handle { proposer: Arc::new(Mutex::new(Proposer { votes, round: 0 })), votes: sender }
        };
        self.proposers.lock().await.entry(key.to_string()).or_insert_with(new).clone()
    }

    fn broadcast(&self, request: Payload) {
        for peer in &self.peers {
            send(&self.name, peer, None, &request);
        }
    }
}
