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
        part: [histories, seeds, examples, challenges, protocols, verdicts, gossip, reliable, states, libraries, tokio, limits, workspaces]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
      - run: .ci/soak ${{ matrix.part }}
