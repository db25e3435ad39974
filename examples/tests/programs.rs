//! The tests of the programs in `hardened` and `workloads`. One test program, to link once.

#![expect(dead_code, reason = "no `main` of an example is called")]

#[path = "../src/hardened/broadcast.rs"]
mod broadcast;
#[path = "../src/hardened/broadcast-fast.rs"]
mod broadcast_fast;
#[path = "../src/hardened/durable-counter.rs"]
mod durable_counter;
#[path = "../src/hardened/echo-raw.rs"]
mod echo_raw;
#[path = "../src/hardened/g-counter.rs"]
mod g_counter;
#[path = "../src/workloads/g-set.rs"]
mod g_set;
#[path = "../src/workloads/gossip-broadcast.rs"]
mod gossip_broadcast;
#[path = "../src/hardened/kafka.rs"]
mod kafka;
#[path = "../src/hardened/kafka-lin-kv.rs"]
mod kafka_lin_kv;
#[path = "../src/workloads/lin-kv.rs"]
mod lin_kv;
#[path = "../src/workloads/lin-kv-proxy.rs"]
mod lin_kv_proxy;
#[path = "../src/workloads/pn-counter.rs"]
mod pn_counter;
#[path = "../src/workloads/txn-list-append.rs"]
mod txn_list_append;
#[path = "../src/hardened/txn-rw-register.rs"]
mod txn_rw_register;
