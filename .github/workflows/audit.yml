name: audit
on:
  pull_request:
    paths: [Cargo.lock, deny.toml]
  schedule: [{ cron: "0 4 * * 1" }] # new advisories concern old commits, too
permissions:
  contents: read
jobs:
  dependencies:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v3
        with: { init-shell: none }
      - run: .ci/dependencies
