//! The measures that the protocols of this crate declare.

use sim_core::measure::{OwnMeasure, Stake};
use sim_core::own_measure;

/// The measures of workers. Runs have the first two only with `acquire-timeout` or `backoff`.
#[rustfmt::skip]
pub(crate) fn waits() -> Vec<OwnMeasure> {
    vec![
        own_measure!("acquire-time", Time samples, "time from the first request of a worker until it gets the lock")
            .means(Stake::Cost)
            .labelled("time to acquire the lock"),
        own_measure!("abandoned-waits", Count, "times that a worker gave up after `acquire-timeout` and asked again")
            .means(Stake::Cost)
            .total()
            .first()
            .labelled("lock attempts that timed out"),
        own_measure!("overlap-time", Time, "time during which two clients believed that they held the lock")
            .means(Stake::Harm)
            .follows(&["double-holders"])
            .labelled("time with two holders"),
        own_measure!("longest-vacancy", Time,
            "the longest time in which nobody held the lock, after it was first taken")
            .means(Stake::Harm)
            .first()
            .labelled("longest time without a holder")
            .asks("How long does the lock stay unused?", sim_core::measure::Better::Less),
    ]
}

#[rustfmt::skip]
pub(crate) fn zookeeper() -> Vec<OwnMeasure> {
    vec![
        own_measure!("read-lag", Time samples,
            "staleness of a replica read: how long some client had already known a newer state")
            .means(Stake::Harm)
            .labelled("staleness of a replica read"),
        own_measure!("wake-ups", Count samples, "clients that woke up because another client left the queue of a lock")
            .means(Stake::Effort),
    ]
}

/// The measures of the recipes.
#[rustfmt::skip]
pub(crate) fn recipes() -> Vec<OwnMeasure> {
    vec![
        // Locks and completed work.
        own_measure!("wake-ups", Count samples, "clients that woke up because another client left the queue of a lock")
            .means(Stake::Effort),
        own_measure!("completed", Count,
            "units of work that the clients completed, such as uses of a lock, tasks or queue items")
            .means(Stake::Work)
            .total()
            .first()
            .labelled("units of work completed"),
        own_measure!("last-completion", Time, "time from the start of the run until the last completed work")
            .means(Stake::Neutral),
        own_measure!("done-twice", Count, "tasks, orders or items that were done a second time")
            .means(Stake::Loss)
            .labelled("units of work done twice"),

        // Semaphores and rate limits.
        own_measure!("most-holders", Count, "the most clients that held a shared lock or a semaphore at the same time")
            .means(Stake::Neutral)
            .labelled("most holders at a time"),
        own_measure!("throttled", Count, "requests that a rate limit refused")
            .means(Stake::Neutral)
            .total()
            .labelled("requests refused by the rate limit"),

        // Configurations.
        own_measure!("rollout-time", Time samples,
            "time from the request to publish a configuration until a client uses it")
            .means(Stake::Cost)
            .labelled("time to roll out a configuration"),
        own_measure!("versions-together", Count,
            "the most versions of a configuration that were in use at the same time")
            .means(Stake::Neutral),
        own_measure!("harmed-clients", Count, "times that a client started to use a harmful configuration")
            .means(Stake::Harm)
            .labelled("uses of a harmful configuration"),

        // Service discovery.
        own_measure!("removal-time", Time samples,
            "time from the pause of a service's instance until discovery no longer lists it")
            .means(Stake::Harm)
            .labelled("time to deregister a stopped instance"),
        own_measure!("call-time", Time samples, "time that a call to a discovered instance took")
            .means(Stake::Cost),
        own_measure!("failed-calls", Count, "calls to a discovered instance that got no response")
            .means(Stake::Harm)
            .total()
            .labelled("calls without a response"),

        // Groups.
        own_measure!("view-changes", Count, "changes of a group's membership that its members delivered")
            .means(Stake::Effort)
            .labelled("view changes"),
    ]
}

#[rustfmt::skip]
pub(crate) fn database() -> Vec<OwnMeasure> {
    vec![
        own_measure!("deadlock-time", Time samples,
            "time from the start of a deadlock in a database until no deadlock is left")
            .means(Stake::Harm)
            .first(),
        own_measure!("locks-per-commit", Ratio, "locks that a database granted per committed transaction")
            .means(Stake::Cost)
            .first(),
    ]
}
