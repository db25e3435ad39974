name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

# Two releases must not upload at once.
concurrency: release

jobs:
  # Its job `install` builds and runs the packages that the next job uploads.
  ci:
    uses: ./.github/workflows/ci.yml

  publish:
    needs: ci
    runs-on: ubuntu-24.04
    environment: crates-io
    # A first release waits an hour for the registry's rate limit.
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v5
      - run: .ci/publish "$GITHUB_REF_NAME" "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
        env:
          CARGO_REGISTRY_TOKEN: ${{ secrets.CARGO_REGISTRY_TOKEN }}
