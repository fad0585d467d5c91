//! openraft's network: calls over TCP, with one call at a time on each connection.

use crate::message::Message;
use crate::types::{Raft, Types, node_id};
use openraft::error::{
    Infallible, InstallSnapshotError, NetworkError, RPCError, RaftError, RemoteError,
};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::{EmptyNode, RaftNetwork, RaftNetworkFactory};
use splitbrain::tokio::Result;
use splitbrain::tokio::net::{TcpListener, TcpStream};
use std::collections::HashMap;
use std::io;
use std::sync::{Arc, Mutex};

const PORT: u16 = 7000;

type Called<T, E = Infallible> =
    std::result::Result<T, RPCError<u64, EmptyNode, RaftError<u64, E>>>;

/// The idle connections to one node.
type Pool = Arc<Mutex<Vec<TcpStream>>>;

/// openraft asks for a new client for each election and each read. These clients share the connections.
#[derive(Default)]
pub struct Network(HashMap<u64, Pool>);

impl RaftNetworkFactory<Types> for Network {
    type Network = Peer;

    async fn new_client(&mut self, id: u64, _: &EmptyNode) -> Peer {
        Peer { id, pool: self.0.entry(id).or_default().clone() }
    }
}

pub struct Peer {
    id: u64,
    pool: Pool,
}

impl Peer {
    /// A failed or cancelled call closes its connection, so that no other call gets its reply.
    async fn exchange(&self, request: Message) -> io::Result<Message> {
        let idle = self.pool.lock().expect("a panic ends the run").pop();
        let mut stream = match idle {
            Some(stream) => stream,
            None => TcpStream::connect(format!("{}:{PORT}", node_id(self.id))).await?,
        };
        request.write(&mut stream).await?;
        let reply = Message::read(&mut stream).await?;
        self.pool.lock().expect("a panic ends the run").push(stream);
        Ok(reply)
    }

    async fn call(&self, request: Message) -> std::result::Result<Message, NetworkError> {
        self.exchange(request).await.map_err(|error| NetworkError::new(&error))
    }
}

impl RaftNetwork<Types> for Peer {
    async fn vote(&mut self, ask: VoteRequest<u64>, _: RPCOption) -> Called<VoteResponse<u64>> {
        match self.call(Message::Vote(ask)).await? {
            Message::VoteReply(reply) => Ok(reply),
            other => panic!("the reply to `vote` is `{}`", other.kind()),
        }
    }

    async fn append_entries(
        &mut self,
        ask: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Called<AppendEntriesResponse<u64>> {
        match self.call(Message::Append(ask)).await? {
            Message::AppendReply(reply) => Ok(reply),
            other => panic!("the reply to `append` is `{}`", other.kind()),
        }
    }

    async fn install_snapshot(
        &mut self,
        ask: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Called<InstallSnapshotResponse<u64>, InstallSnapshotError> {
        match self.call(Message::Snapshot(ask)).await? {
            Message::SnapshotReply(Ok(reply)) => Ok(reply),
            Message::SnapshotReply(Err(error)) => {
                Err(RemoteError::new(self.id, RaftError::APIError(error)).into())
            }
            other => panic!("the reply to `snapshot` is `{}`", other.kind()),
        }
    }
}

/// Answers the calls of other nodes, until the listener fails.
pub async fn serve(raft: Raft) -> Result {
    let listener = TcpListener::bind(format!("0.0.0.0:{PORT}")).await?;
    loop {
        tokio::spawn(answer(raft.clone(), listener.accept().await?.0));
    }
}

/// An error closes the connection. The other node then opens a new one.
async fn answer(raft: Raft, mut stream: TcpStream) -> Result {
    loop {
        let reply = match Message::read(&mut stream).await? {
            Message::Vote(ask) => Message::VoteReply(raft.vote(ask).await?),
            Message::Append(ask) => Message::AppendReply(raft.append_entries(ask).await?),
            Message::Snapshot(ask) => match raft.install_snapshot(ask).await {
                Err(RaftError::APIError(error)) => Message::SnapshotReply(Err(error)),
                result => Message::SnapshotReply(Ok(result?)),
            },
            other => panic!("`{}` is not a request", other.kind()),
        };
        reply.write(&mut stream).await?;
    }
}
