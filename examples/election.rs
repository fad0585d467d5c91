//! The election of a leader by a majority, as in Raft. `docs/guides/own-protocol.md` explains each part.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use splitbrain::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

const ONE_VOTE: Property = Property::safety("one-vote", "a node votes once in each term");
const ELECTS: Property = Property::liveness("elects", "after the faults, a node is the leader");

planted_bugs! {
    NoSync "no-sync" [ONE_VOTE] [Crash] "A node votes before its term is on disk.", "a common mistake";
}

/// The section `[election]` of a scenario.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct Options {
    /// Planted bugs.
    bugs: Vec<Bug>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
enum Message {
    Ask { term: u64 },
    Vote { term: u64, candidate: NodeId },
    Heartbeat { term: u64 },
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Node {
    bugs: Bugs,
    term: u64,
    votes: BTreeSet<NodeId>,
    leads: bool,
}

impl Node {
    fn follow(&mut self, term: u64, ctx: &mut Context<Self>) {
        if self.leads {
            ctx.claim(Fact::Follows { epoch: term });
        }
        if term > self.term {
            self.votes.clear();
        }
        (self.term, self.leads) = (term, false);
        let timeout = ctx.rng().within(Span::millis(150), Span::millis(300));
        ctx.set_timer((), timeout);
    }
}

impl Process for Node {
    type Message = Message;
    type Timer = ();
    type Record = u64;
    type Service = NoService;
    type Config = Options;

    fn boot(options: &Options, disk: &[u64], ctx: &mut Context<Self>) -> Node {
        let (bugs, votes) = (Bugs::of(&options.bugs), BTreeSet::new());
        let mut node = Node { bugs, term: 0, votes, leads: false };
        node.follow(disk.last().copied().unwrap_or(0), ctx);
        node
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        if self.leads {
            ctx.broadcast(Message::Heartbeat { term: self.term });
            ctx.set_timer((), Span::millis(50));
        } else {
            let ask = Message::Ask { term: self.term + 1 };
            ctx.claim(Fact::Campaigns { epoch: self.term + 1 });
            ctx.broadcast(ask.clone());
            self.on_message(ctx.id(), &ask, ctx);
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Message, ctx: &mut Context<Self>) {
        match *message {
            Message::Ask { term } if term > self.term => {
                self.follow(term, ctx);
                ctx.append(term);
                if !self.bugs.on(Bug::NoSync) {
                    ctx.sync();
                }
                ctx.send(from, Message::Vote { term, candidate: from });
            }
            Message::Vote { term, .. } if term == self.term && !self.leads => {
                self.votes.insert(from);
                self.leads = self.votes.len() as u32 > ctx.nodes() / 2;
                if self.leads {
                    ctx.claim(Fact::Leads { epoch: term });
                    self.on_timer((), ctx);
                }
            }
            Message::Heartbeat { term } if term >= self.term => self.follow(term, ctx),
            _ => {}
        }
    }
}

/// The candidate for which each node has voted in each term.
#[derive(Default)]
struct OneVote(BTreeMap<(NodeId, u64), NodeId>);

impl Invariant<Node> for OneVote {
    const PROPERTIES: &[&str] = &[ONE_VOTE.name];

    fn check(&mut self, _: &Nodes<Node>, step: &Step<'_, Node>) -> Result<(), Violation> {
        for effect in step.effects {
            if let Effect::Send { message: Message::Vote { term, candidate }, .. } = effect {
                let first = *self.0.entry((step.node, *term)).or_insert(*candidate);
                ONE_VOTE.require(first == *candidate, || {
                    format!("{} voted for {first} and for {candidate} in term {term}", step.node)
                })?;
            }
        }
        Ok(())
    }
}

impl Protocol for Node {
    type Safety = (SingleLeader, OneVote);

    fn about() -> &'static str {
        "a majority elects a leader for each term"
    }

    fn describe(_: Configured<'_, Self>) -> Description<'_, Self> {
        Description::<Self>::new()
            .promise(CRASH_RECOVERY, &[SINGLE_LEADER, ONE_VOTE, ELECTS])
            .deadline(ELECTS, |_, nodes, _| {
                nodes.leader().is_none().then(|| "no node became the leader".to_owned())
            })
            .recovery_time(|settings| Span::secs(5) + settings.network.longest_delay() * 20)
            .without(&[LIVE_AGAIN, CATCH_UP])
            .bugs(|options| &mut options.bugs)
    }
}

fn main() -> std::process::ExitCode {
    splitbrain::main(splitbrain::catalogue! { "election" => Node })
}

#[test]
fn the_election_survives_random_faults() {
    fuzz::<Node>().nodes(3..=5).nemesis(Nemesis::swarm()).seeds(0..100).check();
}

#[test]
fn the_missing_sync_is_found() {
    let search = fuzz::<Node>().nodes(3..=5).nemesis(Nemesis::swarm()).bugs(&["no-sync"]);
    assert!(search.seeds(0..100).find().expect("a failure").contains("one-vote"));
}
