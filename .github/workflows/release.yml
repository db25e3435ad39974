name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

# Two releases must not upload at once.
concurrency: release

jobs:
  ready:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
      - run: .ci/publish --check "$GITHUB_REF_NAME"

  # Its job `archives` builds and runs the programs, and its job `install` the packages.
  ci:
    needs: ready
    uses: ./.github/workflows/ci.yml

  # This job can be repeated, so it comes first. After it, one command of `.ci/publish` finishes any release.
  attach:
    needs: ci
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          pattern: archives-*
          merge-multiple: true
          path: target/archives
      - uses: actions/attest-build-provenance@v4
        with:
          subject-path: target/archives/*.tar.gz
      - run: .ci/attach "$GITHUB_REF_NAME" target/archives
        env:
          GH_TOKEN: ${{ github.token }}

  publish:
    needs: attach
    runs-on: ubuntu-24.04
    environment: crates-io
    # A first release waits an hour for the registry's rate limit.
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v7
      - run: .ci/publish "$GITHUB_REF_NAME" "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
        env:
          CARGO_REGISTRY_TOKEN: ${{ secrets.CARGO_REGISTRY_TOKEN }}
