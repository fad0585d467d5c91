//! The measures of locks. Their values come from facts such as `Enters` and `Writes`.

use sim_core::measure::{Better, Headline, OwnMeasure, Stake};
use sim_core::own_measure;

/// The measures that every protocol with a lock declares.
#[rustfmt::skip]
pub fn lock_measures() -> Vec<OwnMeasure> {
    vec![
        own_measure!("late-writes", Count, "accepted writes with an older fencing token than one before")
            .means(Stake::Loss)
            .first()
            .asks("How many late writes are accepted?", Better::Less)
            .in_headline(Headline::Harm { noun: "late writes".into(), property: "fenced".into() }),
        own_measure!("refused-writes", Count, "writes that were refused because of their fencing token")
            .means(Stake::Neutral)
            .first(),
        own_measure!("double-holders", Count,
            "times that a client took a lock while another still believed that it held it")
            .means(Stake::Harm)
            .first()
            .asks("How often do two hold the lock?", Better::Less),
        own_measure!("takeover-time", Time samples,
            "time from the crash or pause of a lock's holder until the lock is taken again")
            .means(Stake::Harm)
            .first()
            .labelled("time from a stopped holder to the next holder")
            .asks("How long until a stopped holder is replaced?", Better::Less),
    ]
}
