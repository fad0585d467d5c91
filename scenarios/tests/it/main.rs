//! Tests of scenario files as their authors use them.

mod errors;
mod hostile;
mod library;
mod plans;
mod reads;
mod reference;
mod renamed;
mod schema;
mod shipped;
mod shrunk;
mod slips;
mod swarm;
mod tally;
mod variants;
mod words;
mod written;

use protocols::Catalogue;

/// All protocols whose scenarios this build contains.
fn all() -> Catalogue {
    let optional = [
        (cfg!(feature = "coordination"), coordination::all()),
        (cfg!(feature = "membership"), membership::all()),
        (cfg!(feature = "gossip"), gossip::all()),
        (cfg!(feature = "leaderless"), leaderless::all()),
    ];
    let built = optional.into_iter().filter(|(is_built, _)| *is_built);
    built.fold(protocols::all(), |all, (_, more)| all.and(more))
}
