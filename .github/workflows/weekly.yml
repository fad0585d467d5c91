name: weekly
on:
  schedule: [{ cron: "0 3 * * 1" }]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  overflow-checks:
    runs-on: ubuntu-latest
    container:
      image: rust:1.95-bookworm
      options: --init # collects ended processes
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$PWD"
      - name: The full tests, with overflow checks and debug assertions
        run: .ci/thorough debug
