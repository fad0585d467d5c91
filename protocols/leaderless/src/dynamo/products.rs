//! The products that `like` can name. Both follow their documents; docs/systems/leaderless.md lists the sources.

use harness::{Extension, Product};

pub(crate) const EXTENSION: Extension<super::Config> =
    Extension { products: &[CASSANDRA, RIAK], ..Extension::NONE };

const CASSANDRA: Product = Product {
    name: "cassandra-4",
    is_measured: false,
    options: r#"
        n = 3                          # a keyspace has no default; the manual's examples use 3
        r = 1                          # LOCAL_ONE, the default of the Java driver
        w = 1
        virtual-nodes = 16             # num_tokens in cassandra.yaml
        conflicts = "last-write-wins"  # manual, "Dynamo": Data Versioning
        coordinator = "any"            # manual, "Hints": the node that the client asks
        fan-out = "quorum-reads"       # manual, "Dynamo": Tunable Consistency
        read-repair = "blocking"       # the table option read_repair
        anti-entropy = false           # an operator must run `nodetool repair`
        repair-interval = "1s"         # manual, "Dynamo": nodes gossip every second
        timeout = "2s"                 # write_request_timeout_in_ms
        hint-window = "3h"             # max_hint_window_in_ms
        tombstones = "expire"
        tombstone-grace = "10d"        # the table option gc_grace_seconds
    "#,
};

const RIAK: Product = Product {
    name: "riak-3",
    is_measured: false,
    options: r#"
        n = 3                          # n_val
        r = 2                          # r and w are `quorum`
        w = 2
        sloppy = true                  # pr = pw = 0
        conflicts = "siblings"         # allow_mult, for buckets with a type
        coordinator = "any"            # any node reads; a write goes to a replica
        fan-out = "all"                # requests go to n_val nodes
        read-repair = "background"
        anti-entropy = true            # anti_entropy = active in riak.conf
        tombstones = "reap"
        tombstone-grace = "3s"         # delete_mode
    "#,
};
