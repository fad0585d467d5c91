//! The measures that the protocols of this crate declare.

use sim_core::measure::{Better, Headline, OwnMeasure, Stake};
use sim_core::own_measure;

/// The measures of how updates spread.
#[rustfmt::skip]
pub(crate) fn all() -> Vec<OwnMeasure> {
    vec![
        // How long does an update take?
        own_measure!("spread-time", Time samples,
            "time from an update to its arrival at the last node that receives it")
            .means(Stake::Cost)
            .follows(&["spread-rounds"])
            .labelled("time until an update's last arrival"),
        own_measure!("spread-delay", Time, "mean time from an update to its arrival at another node")
            .means(Stake::Cost)
            .follows(&["spread-rounds"])
            .asks("How long does a node wait for an update?", Better::Less),
        own_measure!("spread-rounds", Ratio,
            "mean number of rounds until an update arrives at the last node that receives it")
            .means(Stake::Cost)
            .first()
            .asks("How many rounds does an update need to reach its last node?", Better::Less)
            .in_headline(Headline::Cost { noun: "rounds".into() }),

        // Which nodes does it miss?
        own_measure!("residue", Ratio, "share of the nodes that an update never reaches")
            .means(Stake::Harm)
            .labelled("share of nodes that an update misses")
            .first()
            .asks("What share of the nodes does an update miss?", Better::Less),
        own_measure!("missed-updates", Count, "nodes that an update never reaches, summed over all updates")
            .means(Stake::Harm)
            .follows(&["residue"]),

        // What does it cost, and what can go wrong?
        own_measure!("traffic", Ratio, "messages that carry updates, per node and update")
            .means(Stake::Cost)
            .first()
            .asks("How many copies of an update are sent per node?", Better::Less),
        own_measure!("resurrections", Count, "times that a deleted value came back to a node")
            .means(Stake::Loss)
            .labelled("deleted values that came back"),
        own_measure!("repeated-updates", Count, "updates that were applied twice because their request arrived twice")
            .means(Stake::Effort),
    ]
}
