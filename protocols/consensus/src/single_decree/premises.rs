//! The facts that the rules of a single decision cite for their counterexamples.

use super::rules::{Decides, Number, Saying};
use super::{Key, Value, Vote};
use sim_core::premises::Steps;
use sim_core::{Fact, NodeId, Past, because};

/// Finds the messages of a protocol by their meaning.
pub(super) type Find<R> = for<'a> fn(&'a Past, &dyn Fn(Key, Saying<R>) -> bool) -> Steps<'a>;

/// The [`Find`] of a protocol.
pub(super) fn find<'a, P: Decides>(
    past: &'a Past,
    is: &dyn Fn(Key, Saying<P::Number>) -> bool,
) -> Steps<'a> {
    past.sent(|message| P::saying(message).is_some_and(|(key, saying)| is(key, saying)))
}

/// Cites the messages about one decision.
#[derive(Clone, Copy, Debug)]
pub(super) struct Citations<R> {
    pub key: Key,
    pub find: Find<R>,
}

impl<R: Number> Citations<R> {
    fn said<'a>(self, past: &'a Past, is: &dyn Fn(Saying<R>) -> bool) -> Steps<'a> {
        (self.find)(past, &|key, saying| key == self.key && is(saying))
    }

    /// The steps that report a vote: to the learners, or in a later promise.
    fn votes(self, past: &Past, vote: Vote<R>) -> Steps<'_> {
        self.said(past, &|saying| match saying {
            Saying::Votes(its) | Saying::Promises { vote: Some(its), .. } => its == vote,
            _ => false,
        })
    }

    fn voters(self, past: &Past, vote: Vote<R>) {
        self.votes(past, vote)
            .each_node(format!("votes for {} in ballot {}", vote.value, vote.ballot));
    }

    fn proposal(self, past: &Past, ballot: R) {
        let proposals = self.said(
            past,
            &|saying| matches!(saying, Saying::Proposes { ballot: its, .. } if its == ballot),
        );
        proposals.first(format!("proposes in ballot {ballot}"));
    }

    /// A proposer starts a ballot that it may have used before its restart.
    #[cold]
    pub(super) fn reuse(self, ballot: R) {
        because(move |past| {
            let starts =
                self.said(past, &|saying| matches!(saying, Saying::Begins(its) if its >= ballot));
            starts.by(past.node()).first(format!("starts ballot {ballot} or a higher one"));
            past.started().by(past.node()).last("restarts");
            past.now(format!("starts ballot {ballot}"));
        });
    }

    /// An acceptor answers for a ballot below the one that it has `promised`.
    #[cold]
    pub(super) fn broken_promise(self, promised: R, ballot: R) {
        because(move |past| {
            let binds = self.said(past, &|saying| match saying {
                Saying::Promises { ballot, .. } | Saying::HasPromised(ballot) => ballot == promised,
                Saying::Votes(vote) => vote.ballot == promised,
                _ => false,
            });
            binds.by(past.node()).first(format!("binds itself to ballot {promised}"));
            past.now(format!("answers for the lower ballot {ballot}"));
        });
    }

    /// An acceptor `does` something that contradicts its last vote.
    #[cold]
    pub(super) fn against_vote(self, vote: Vote<R>, does: String) {
        because(move |past| {
            let votes = self.votes(past, vote).by(past.node());
            votes.first(format!("votes for {} in ballot {}", vote.value, vote.ballot));
            past.now(does);
        });
    }

    /// A ballot gets a second value.
    #[cold]
    pub(super) fn second_value(self, ballot: R) {
        because(move |past| {
            self.proposal(past, ballot);
            past.now("has another value for the same ballot");
        });
    }

    /// A proposal in the ballot `high` differs from a value that the ballot `low` can still choose.
    #[cold]
    pub(super) fn rival(self, low: R, high: R) {
        because(move |past| {
            self.proposal(past, low);
            let votes = self
                .said(past, &|saying| matches!(saying, Saying::Votes(vote) if vote.ballot == low));
            votes.each_node(format!("votes in ballot {low}"));
            let promises = self.said(
                past,
                &|saying| matches!(saying, Saying::Promises { ballot, .. } if ballot == high),
            );
            promises.each_node(format!("promises ballot {high}"));
            self.proposal(past, high);
            past.now(format!("makes it possible that {low} and {high} choose different values"));
        });
    }

    /// Two values are chosen, the second by the vote of this node.
    #[cold]
    pub(super) fn two_choices(self, first: Vote<R>, second: Vote<R>, node: NodeId) {
        because(move |past| {
            self.voters(past, first);
            self.voters(past, second);
            let own = self.votes(past, second).by(node);
            own.first("completes a quorum, which chooses a second value");
        });
    }

    /// A node decides a value that is not chosen. These votes are all that it can have counted.
    #[cold]
    pub(super) fn unchosen(self, value: Value, votes: Vec<Vote<R>>) {
        because(move |past| {
            for vote in votes {
                self.voters(past, vote);
            }
            past.now(format!("decides {value}, which has no quorum of votes in one ballot"));
        });
    }

    /// A node decides a second value.
    #[cold]
    pub(super) fn second_decision(self, earlier: Value, value: Value) {
        because(move |past| {
            let decisions = past.claimed(
                |fact| matches!(*fact, Fact::Decides { slot, .. } if slot as Key == self.key),
            );
            decisions.by(past.node()).first(format!("decides {earlier}"));
            past.now(format!("decides {value}"));
        });
    }
}
