# Publishes the book and the playground. In the settings of the repository, choose "GitHub Actions" as the source of Pages.
name: pages
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
concurrency: { group: pages }
jobs:
  build:
    runs-on: ubuntu-latest
    container:
      image: rust:1.95-bookworm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v6
        with: { node-version: 20 }
      - uses: mamba-org/setup-micromamba@v3
        with: { init-shell: none }
      - run: |
          rustup target add wasm32-unknown-unknown
          rustup component add clippy
          git config --global --add safe.directory "$PWD"
      - run: .ci/thorough playground
      - uses: actions/upload-pages-artifact@v5
        with: { path: target/book/ }
  publish:
    needs: build
    runs-on: ubuntu-latest
    environment: github-pages
    permissions:
      pages: write
      id-token: write
    steps:
      - uses: actions/deploy-pages@v5
