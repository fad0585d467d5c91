//! Whole runs of protocols in the world, and golden scripts.

mod coordination;
mod costs;
mod counter;
mod elections;
mod fast_paxos;
mod generals;
mod gossip;
mod leaderless;
mod locks;
mod membership;
mod multi_paxos;
mod paxos;
mod pbft;
mod quorums;
mod raft;
mod recorded_redis;
mod rules;
mod saga;
mod scripts;
mod setup;
mod two_phase_commit;
mod zab;
