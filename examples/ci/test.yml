# A workflow for .github/workflows that tests a Maelstrom node. Commit splitbrain's archive in the folder `tools`.
# After a red build, run `splitbrain --allow node.py replay FILE` with a .json file from the artifact `failures`.
name: test
on: pull_request
jobs:
  test:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - run: tar -xzf tools/splitbrain-*.tar.gz --strip-components=1 -C tools
      - run: >-
          tools/bin/splitbrain test -w broadcast --bin node.py --node-count 3 --time-limit 10 --nemesis partition
          --seeds ${{ github.run_number }}00..+100 --strict --junit splitbrain.xml
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: failures, path: "failures/\nsplitbrain.xml", overwrite: true }
