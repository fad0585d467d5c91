# A workflow for .github/workflows that tests Redis, with redis.toml and client.py of docs/guides/servers.md. Commit
# splitbrain's archive in the folder `tools`. There is no corpus, so the number of the build selects the seeds.
name: server
on: pull_request
jobs:
  server:
    runs-on: ubuntu-latest
    container: debian:12
    steps:
      - uses: actions/checkout@v7
      - run: apt-get update && apt-get install -y redis-server python3-redis
      - run: tar -xzf tools/splitbrain-*.tar.gz --strip-components=1 -C tools
      - run: >-
          tools/bin/splitbrain --allow redis-server --allow client.py fuzz redis.toml
          --seeds ${{ github.run_number }}000000..+1000000 --max-time 10m --strict --junit splitbrain.xml
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: failures, path: "failures/\nsplitbrain.xml", overwrite: true }
