#!/bin/sh
# For any CI service. Set CACHE to a folder that the next build gets too, and ARTIFACTS to one that you can download.
set -eu
cargo build --release
target/release/my-protocol fuzz swarm.toml --max-time 10m --corpus "$CACHE/corpus" --strict \
    --junit "$ARTIFACTS/splitbrain.xml" --failures "$ARTIFACTS/failures"
