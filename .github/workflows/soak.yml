name: Soak

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    strategy:
      fail-fast: false
      matrix:
        part: [histories, seeds, examples, challenges, protocols, verdicts, splits, gossip, reliable, durable, replicated, upgrade, states, libraries, tokio, hosts, nats, machines, clients, data, editor, tutorial, benchmarks, limits, json, lints, workspaces]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          # `upgrade` builds the last release.
          fetch-depth: 0
      # Otherwise Ubuntu lets no ordinary user make the network namespaces of `machines` and `tutorial`.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - if: matrix.part == 'benchmarks'
        run: sudo apt-get update && sudo apt-get install --yes etcd-server
      - if: matrix.part == 'clients'
        uses: actions/setup-node@v7
        with: { node-version: 26 }
      - if: matrix.part == 'clients'
        run: sudo apt-get update && sudo apt-get install --yes golang-go default-jdk-headless libjakarta-annotation-api-java
      - if: matrix.part == 'editor'
        run: rustup component add rust-analyzer rust-src
      - run: .ci/soak ${{ matrix.part }}

  # The guest is built from the packages of its host, which has to be Debian.
  guest:
    runs-on: ubuntu-24.04
    container: { image: "rust:1.100-bookworm", options: --privileged }
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
      - run: .ci/soak guest

  # `maelstrom-tokio` allows one minor release of tokio. This tells whether it could allow the newest.
  newest-tokio:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    defaults:
      run: { working-directory: maelstrom-tokio }
    env:
      # Also a release that needs a newer compiler than our `rust-version`.
      CARGO_RESOLVER_INCOMPATIBLE_RUST_VERSIONS: allow
    steps:
      - uses: actions/checkout@v7
      - run: cargo add tokio@1 && cargo add --dev tokio@1
      - run: cargo update tokio && cargo pkgid tokio
      - run: cargo test --no-fail-fast

  # The names of types in the OpenAPI document depend on the `Debug` output of schemars, which a user's `cargo update` can change.
  newest-schemars:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env:
      CARGO_RESOLVER_INCOMPATIBLE_RUST_VERSIONS: allow
    steps:
      - uses: actions/checkout@v7
      - run: cargo update schemars && cargo pkgid schemars
      - run: PROFILE=dev .ci/soak schemas
