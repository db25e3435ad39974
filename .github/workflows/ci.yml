# A release waits for all of these jobs. So that none fails first at a tag, each runs only `.ci/run` or a part of `.ci/soak`, unless
# it needs another platform or the internet. `tests/release` checks that.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  # For `release.yml`.
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 90
    env:
      # The release that `maelstrom-node/tests/ui.rs` names. With any other, the tests of compiler errors are ignored.
      RUSTUP_TOOLCHAIN: "1.100.1"
    steps:
      - uses: actions/checkout@v7
        # The step `released_programs` needs the last release.
        with: { fetch-depth: 0 }
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy --component rustfmt
      # Keeps the compiled dependencies of the tests and the lints, but none of our own crates.
      - uses: Swatinem/rust-cache@v2
        with:
          workspaces: |
            . -> target
            maelstrom-tokio -> ../target/tokio
          cache-on-failure: true
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      - run: .ci/run

  # A node and its in-process tests, which `.ci/soak features` only type-checks for Windows.
  windows:
    runs-on: windows-2025
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: cargo test -p portable-tests --locked

  # The generated suites and the long searches. In `.ci/run` they would take almost half of the time.
  deep:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: Swatinem/rust-cache@v2
      - run: .ci/soak deep

  # Each feature set is a build of its own, so these are not in `.ci/run`.
  features:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      # A new lint must not block a release.
      RUSTUP_TOOLCHAIN: "1.100.1"
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy
      - uses: Swatinem/rust-cache@v2
      - run: .ci/soak features

  # The first command of the README. In `.ci/run` it would take a quarter of the time, since it is another build.
  demo:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: .ci/soak demo

  # The program as users install it. That is an optimised build and several others, so it is not in `.ci/run`.
  install:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      # As for `archives`, which this also builds.
      RUSTUP_TOOLCHAIN: "1.100.1"
    steps:
      - uses: actions/checkout@v7
        # Cargo can't fetch from a shallow repository.
        with: { fetch-depth: 0 }
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: .ci/soak install

  # The prebuilt programs, each tested on its own platform. `release.yml` attaches these very files.
  archives:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, ubuntu-24.04-arm, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    env:
      # The linker is pinned too, and a new compiler may pass it flags that it does not know.
      RUSTUP_TOOLCHAIN: "1.100.1"
      REPOSITORY: ${{ github.server_url }}/${{ github.repository }}
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: .ci/soak archives
      - uses: actions/upload-artifact@v7
        with:
          name: archives-${{ matrix.os }}
          path: target/archives
          if-no-files-found: error
          overwrite: true

  # Published consensus libraries as nodes. They are a build of their own, so they are not in `.ci/run`.
  libraries:
    runs-on: ubuntu-24.04
    # Enough for two cores and an empty cache.
    timeout-minutes: 90
    env:
      # A new lint must not block a release.
      RUSTUP_TOOLCHAIN: "1.100.1"
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy --component rustfmt
      - uses: Swatinem/rust-cache@v2
        with: { workspaces: examples/libraries }
      - run: .ci/soak integrations

  # Renders the manual. Its examples and links are checked by `cargo test`, so `.ci/run` needs no mdBook.
  book:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - run: .ci/soak book
      - uses: actions/upload-artifact@v7
        with: { name: manual, path: target/book }

  workflows:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
      - run: .ci/soak workflows

  # The database of advisories needs the internet. `.ci/run` has the other checks of `cargo deny`.
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
      - uses: EmbarkStudios/cargo-deny-action@v2
        with: { command: check advisories }
      - uses: EmbarkStudios/cargo-deny-action@v2
        with: { command: check advisories, manifest-path: maelstrom-tokio/Cargo.toml }
