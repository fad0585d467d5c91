# A workflow for .github/workflows. It builds your program once, runs a quarter of the seeds on each of four machines,
# and merges their results. Copy the folder .github/actions/splitbrain too. After a red build, download `failures`.
name: fuzz
on:
  pull_request:
  schedule: [{ cron: "0 3 * * *" }]
jobs:
  build:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: Swatinem/rust-cache@v2
      - run: cargo build --release
      - uses: actions/upload-artifact@v7
        with: { name: program, path: target/release/my-protocol, overwrite: true }
  fuzz:
    needs: build
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix: { shard: [1, 2, 3, 4] }
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with: { name: program, path: target/release }
      - run: chmod +x target/release/my-protocol
      - uses: actions/cache/restore@v6
        with:
          path: corpus
          key: corpus-${{ matrix.shard }}-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: corpus-${{ matrix.shard }}-
      - uses: ./.github/actions/splitbrain
        with:
          program: target/release/my-protocol
          arguments: >-
            swarm.toml --max-time 10m
            --shard ${{ matrix.shard }}/4 --json shard-${{ matrix.shard }}.json --corpus corpus
      - uses: actions/cache/save@v6
        if: always() # also after a failure
        with:
          path: corpus
          key: corpus-${{ matrix.shard }}-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: "shard-${{ matrix.shard }}", path: "shard-*.json\nfailures/", overwrite: true }
  merge:
    needs: fuzz
    if: always()
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with: { name: program, path: target/release }
      - run: chmod +x target/release/my-protocol
      - uses: actions/download-artifact@v8
        with: { pattern: "shard-*", merge-multiple: true }
      - uses: ./.github/actions/splitbrain
        with:
          program: target/release/my-protocol
          command: merge
          arguments: shard-*.json --strict
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: failures, path: "failures/\nsplitbrain.xml", overwrite: true }
