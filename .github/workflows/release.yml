name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  ci:
    uses: ./.github/workflows/ci.yml
  package:
    needs: ci
    runs-on: ubuntu-latest
    container:
      image: rust:1.95-bookworm
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v3
        with: { init-shell: none }
      - run: |
          apt-get update && apt-get install -y help2man jq python3-wheel
          cargo install --locked --version 0.5.2 mdbook
          rustup component add llvm-tools
          git config --global --add safe.directory "$PWD"
      - run: scripts/package
      - name: The tag names the version
        run: test "$(target/dist/splitbrain --version)" = "splitbrain ${GITHUB_REF_NAME#v}"
      - run: .ci/installed archive wheel glibc debian
      - uses: actions/upload-artifact@v7
        with: { name: packages, path: target/packages/ }
  program:
    needs: ci
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: macos-latest, target: aarch64-apple-darwin, file: splitbrain, flags: "" }
          # The program then needs no runtime of Visual C++.
          - { os: windows-latest, target: x86_64-pc-windows-msvc, file: splitbrain.exe, flags: -C target-feature=+crt-static }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
      - run: rustup default 1.95
      - run: cargo build --locked --profile dist -p splitbrain --target ${{ matrix.target }}
        env:
          RUSTFLAGS: ${{ matrix.flags }}
      - run: ./target/${{ matrix.target }}/dist/${{ matrix.file }} run raft/minority-leader
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.target }}
          path: target/${{ matrix.target }}/dist/${{ matrix.file }}
  draft:
    needs: [package, program]
    # The programs for macOS and Windows are optional.
    if: ${{ !cancelled() && needs.package.result == 'success' }}
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: actions/download-artifact@v8
      - run: |
          for target in aarch64-apple-darwin x86_64-pc-windows-msvc; do
            if [ -d "$target" ]; then
              scripts/archive "$target"/splitbrain* "$target" packages
            else
              echo "::warning::The release has no program for $target."
            fi
          done
          cd packages && sha256sum splitbrain* > SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" packages/* --draft --repo "$GITHUB_REPOSITORY" --notes "See CHANGELOG.md."
        env:
          GH_TOKEN: ${{ github.token }}
