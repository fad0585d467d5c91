//! The promises of the recipes, and which recipe makes which.

use crate::properties::{
    FENCED, MUTUAL_EXCLUSION, PROGRESS, SESSIONS_KEPT, TIMELY_EXPIRY, TRUE_EVENTS, WATCHES_FIRE,
    always, in_time,
};
use crate::recipes::load::{Load, Recipe};
use checkers::model::ServicePromise;
use sim_core::ClientSettings;

pub const PROMISES: &[ServicePromise] = &[
    MUTUAL_EXCLUSION,
    FENCED,
    in_time(
        "first-come",
        "writers, leaders and items take turns in the order of the queue, unless a client was paused",
    ),
    in_time(
        "no-herd",
        "a release wakes at most one client that needs exclusive access, unless one was paused",
    ),
    always("no-orphans", "no session has two places in the queue of a lock"),
    in_time("within-limit", "clients never use more permits than there are, unless one was paused"),
    always("each-once", "each task, order or item is completed once, and none is lost"),
    in_time(
        "all-together",
        "members start a round when all have arrived, and leave when all have finished or failed",
    ),
    always(
        "whole-config",
        "a client uses the last configuration that it has read, which is complete and valid",
    ),
    always("no-dead-entries", "the registry lists no instance whose session has ended"),
    always(
        "same-messages",
        "all members deliver the same messages and views, in the same order and once each",
    ),
    always(
        "no-needless-wait",
        "a reader does not wait for a reader, and no client waits for a permit that is free",
    ),
    always(
        "safe-rollout",
        "the publisher waits for the canary's report, and then promotes the version or rolls it back",
    ),
    always(
        "health-checked",
        "a registrar removes an instance after three health checks without an answer, and only then",
    ),
    always(
        "true-views",
        "a member publishes its messages in a view that names the members that it has just read",
    ),
    TRUE_EVENTS,
    WATCHES_FIRE,
    TIMELY_EXPIRY,
    SESSIONS_KEPT,
    PROGRESS,
];

/// Whether the recipe makes a promise if it has this many clients. A single worker waits for no other.
pub fn applies(
    ClientSettings { load, .. }: &ClientSettings<Load>,
    count: u32,
    property: &str,
) -> bool {
    let is = |recipe| load.recipe == recipe;
    let only_reads = is(Recipe::SharedLock) && !load.uses_tokens();
    match property {
        "progress" | "sessions-kept" | "timely-expiry" => true,
        "true-events" | "watches-fire" => !is(Recipe::RateLimit) && !only_reads && count > 2,
        "mutual-exclusion" => load.uses_tokens() || only_reads || is(Recipe::Orders),
        "fenced" => load.uses_tokens() && (load.fenced || !is(Recipe::Election)),
        "first-come" => load.uses_tokens() || is(Recipe::Orders) || is(Recipe::Queue),
        "no-herd" => (load.uses_tokens() || is(Recipe::Semaphore)) && count > 2,
        "no-orphans" => load.uses_tokens() || only_reads || is(Recipe::Semaphore),
        "within-limit" => is(Recipe::Semaphore) || is(Recipe::RateLimit) || is(Recipe::Queue),
        "no-needless-wait" => {
            is(Recipe::Semaphore)
                || is(Recipe::RateLimit)
                || is(Recipe::SharedLock) && load.readers.0 > 0
        }
        "each-once" => is(Recipe::Election) || is(Recipe::Orders) || is(Recipe::Queue),
        "all-together" => is(Recipe::Barrier),
        "whole-config" | "safe-rollout" => is(Recipe::Config),
        "no-dead-entries" => is(Recipe::Registry),
        "health-checked" => is(Recipe::Registry) && load.polls(),
        "same-messages" | "true-views" => is(Recipe::Group),
        _ => false,
    }
}
