# Save this as .gitlab-ci.yml. It builds your program once, runs a quarter of the seeds in each of four jobs, and merges
# their results into one JUnit report.
build:
  image: rust:1
  variables: { CARGO_HOME: $CI_PROJECT_DIR/.cargo-home } # a cache must be inside the project
  cache: { key: splitbrain-build, paths: [.cargo-home/, target/] }
  script:
    - cargo build --release
  artifacts:
    paths: [target/release/my-protocol]

fuzz:
  image: rust:1
  needs: [build]
  parallel: 4
  cache:
    key: splitbrain-$CI_NODE_INDEX
    paths: [corpus/]
    when: always # also after a failure
  script:
    - target/release/my-protocol fuzz swarm.toml --max-time 10m
        --shard $CI_NODE_INDEX/$CI_NODE_TOTAL --json shard-$CI_NODE_INDEX.json --corpus corpus
  artifacts:
    when: always
    paths: [failures/, shard-*.json]

merge:
  image: rust:1
  needs: [build, fuzz]
  when: always
  script:
    - target/release/my-protocol merge shard-*.json --strict --junit splitbrain.xml
  artifacts:
    when: always
    paths: [failures/]
    reports: { junit: splitbrain.xml }
