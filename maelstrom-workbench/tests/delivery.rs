//! Tests of gossip and reliable messages under faults, also with planted mistakes. They share one binary to
//! save link time.

mod gossip;
mod reliable;
