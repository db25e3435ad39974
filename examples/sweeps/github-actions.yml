on: workflow_dispatch
jobs:
  part:
    strategy: { fail-fast: false, matrix: { part: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20] } }
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - run: cargo build --release --locked --bin maelstrom-workbench --bin lin-kv
      - run: target/release/maelstrom-workbench test -w lin-kv --bin target/release/lin-kv --node-count 3 --nemesis kill,partition
          --seeds 0..1000000 --shard ${{ matrix.part }}/${{ strategy.job-total }} --output part-${{ matrix.part }}.jsonl
      - { uses: actions/upload-artifact@v6, if: always(), with: { name: "part-${{ matrix.part }}", path: part-*.jsonl } }
  table:
    needs: part
    if: always()
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - { uses: actions/download-artifact@v7, with: { merge-multiple: true } }
      - run: cat part-*.jsonl > sweep.jsonl && cargo workbench test --table sweep.jsonl
