# The commands of the README on other platforms. A release does not wait for them.
name: platforms
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
jobs:
  readme:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - run: rustup default 1.95
      - run: cargo run --release -- run raft/minority-leader
      - run: cargo test --release
