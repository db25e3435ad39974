//! Gossip and reliable messages under faults, also with planted mistakes. One program, to link once.

mod gossip;
mod reliable;
