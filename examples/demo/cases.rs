//! Tests of the examples besides those of the challenges.

/// Examples with the options of their tests, which have all the faults that they tolerate. Their unit tests simulate more,
/// with many seeds. Where nodes are killed there are many clients, since requests to a dead node time out.
pub(super) const SIMULATED: &[(&str, &str)] = &[
    (
        "echo-raw",
        "-w echo --node-count 3 --time-limit 20 --rate 20 --concurrency 5n --nemesis kill,pause --nemesis-interval 5",
    ),
    (
        "broadcast",
        "-w broadcast --node-count 5 --time-limit 20 --rate 20 --latency 20 --nemesis-interval 5 --nemesis \
         partition,one-way,hold,pause,loss,duplicate,reorder,slow",
    ),
    (
        "broadcast-fast",
        "-w broadcast --node-count 5 --time-limit 20 --rate 20 --concurrency 5n --latency 100 --nemesis-interval 5 \
         --nemesis partition,loss,duplicate,kill",
    ),
    (
        "g-counter",
        "-w g-counter --node-count 3 --time-limit 20 --rate 20 --concurrency 5n --latency 10 --nemesis-interval 5 \
         --nemesis partition,kill,loss,duplicate,reorder --fault-services",
    ),
    (
        "durable-counter",
        "-w g-counter --node-count 5 --time-limit 20 --rate 20 --concurrency 10n --nemesis kill=3 --kill-targets all",
    ),
    (
        "kafka-lin-kv",
        "-w kafka --node-count 2 --time-limit 20 --rate 50 --concurrency 4n --latency 5 --nemesis-interval 4 --nemesis \
         partition,kill,loss,duplicate --fault-services",
    ),
    (
        "kafka",
        "-w kafka --node-count 5 --time-limit 20 --rate 50 --concurrency 2n --latency 20 --nemesis-interval 5 \
         --nemesis partition,one-way,hold,pause,loss,duplicate,reorder,slow",
    ),
    (
        "txn-rw-register",
        "-w txn-rw-register --node-count 5 --time-limit 20 --rate 50 --concurrency 2n --latency 20 --consistency-models \
         read-committed --nemesis partition,one-way,hold,pause,loss,duplicate,reorder,slow --nemesis-interval 5",
    ),
    (
        "gossip-broadcast",
        "-w broadcast --node-count 5 --time-limit 20 --rate 20 --latency 20 --nemesis-interval 5 --nemesis \
         partition,one-way,hold,pause,loss,duplicate,reorder,slow",
    ),
    (
        "g-set",
        "-w g-set --node-count 5 --time-limit 20 --rate 20 --latency 20 --nemesis-interval 5 --nemesis \
         partition,one-way,hold,pause,loss,duplicate,reorder,slow",
    ),
    (
        "pn-counter",
        "-w pn-counter --node-count 5 --time-limit 20 --rate 20 --latency 20 --nemesis-interval 5 --nemesis \
         partition,one-way,hold,pause,loss,duplicate,reorder,slow",
    ),
    (
        "lin-kv-proxy",
        "-w lin-kv --node-count 3 --time-limit 20 --rate 30 --concurrency 4n --latency 10 --nemesis partition \
         --nemesis-interval 5",
    ),
    (
        "lin-kv",
        "-w lin-kv --node-count 5 --time-limit 20 --rate 50 --concurrency 2n --latency 10 --nemesis-interval 3 \
         --nemesis kill=2,partition,one-way,hold,pause,loss,duplicate,reorder,slow --kill-targets all \
         --pause-targets minority",
    ),
    (
        "txn-list-append",
        "-w txn-list-append --node-count 5 --time-limit 20 --rate 50 --concurrency 4n --latency 10 --nemesis-interval 5 \
         --nemesis partition,kill,pause,loss,duplicate --kill-targets all --pause-targets minority",
    ),
];

/// Tests with processes. They include some solutions, with shorter runs than in their challenges.
pub(super) const PROCESSES: &[(&str, &str)] = &[
    ("1-echo", "-w echo --node-count 1 --time-limit 2 --rate 50 --availability total"),
    (
        "2-unique-ids",
        "-w unique-ids --node-count 3 --time-limit 2 --rate 200 --availability total --nemesis partition",
    ),
    (
        "3c-fault-tolerant-broadcast",
        "-w broadcast --node-count 5 --time-limit 3 --rate 20 --nemesis partition --nemesis-interval 1",
    ),
    ("3d-efficient-broadcast", "-w broadcast --node-count 25 --time-limit 3 --rate 100 --latency 100"),
    ("3e-batched-broadcast", "-w broadcast --node-count 25 --time-limit 3 --rate 100 --latency 100"),
    (
        "4-grow-only-counter",
        "-w g-counter --node-count 3 --time-limit 3 --rate 100 --nemesis partition --nemesis-interval 1",
    ),
    ("5b-multi-node-log", "-w kafka --node-count 2 --time-limit 3 --rate 1000 --concurrency 2n"),
    ("5c-efficient-log", "-w kafka --node-count 2 --time-limit 3 --rate 1000 --concurrency 2n"),
    (
        "6c-read-committed",
        "-w txn-rw-register --node-count 2 --time-limit 3 --rate 1000 --concurrency 2n --consistency-models \
         read-committed --availability total --nemesis partition --nemesis-interval 1",
    ),
    (
        "broadcast-fast",
        "-w broadcast --node-count 5 --time-limit 8 --rate 20 --concurrency 5n --latency 20 --nemesis-interval 2 \
         --nemesis partition,loss,duplicate,kill",
    ),
    (
        "g-counter",
        "-w g-counter --node-count 3 --time-limit 8 --rate 20 --concurrency 5n --nemesis-interval 2 --nemesis \
         partition,kill,loss --fault-services",
    ),
    (
        "durable-counter",
        "-w g-counter --node-count 5 --time-limit 6 --rate 50 --concurrency 10n --nemesis kill,partition,loss \
         --kill-targets all --nemesis-interval 1",
    ),
    (
        "kafka",
        "-w kafka --node-count 5 --time-limit 8 --rate 100 --concurrency 2n --latency 10 --nemesis-interval 2 --nemesis \
         partition,pause,loss,duplicate",
    ),
    (
        "lin-kv",
        "-w lin-kv --node-count 5 --time-limit 10 --rate 60 --concurrency 4n --latency 5 --nemesis-interval 2 \
         --nemesis partition,kill,loss,duplicate --kill-targets minority",
    ),
    (
        "txn-list-append",
        "-w txn-list-append --node-count 5 --time-limit 10 --rate 100 --concurrency 4n --latency 10 --nemesis-interval 2 \
         --nemesis partition,kill,loss,duplicate",
    ),
];
