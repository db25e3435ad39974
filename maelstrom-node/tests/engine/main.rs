//! Tests of the engine: nodes in this process, and the lines that they read and write.

#![allow(clippy::unwrap_used)]

mod advice;
mod async_bounds;
mod async_handlers;
mod awaited_replies;
mod awkward_keys;
mod by_hand;
mod cluster_startup;
mod deferred_replies;
mod detached;
mod errors;
mod event_names;
mod failed_tasks;
mod handles;
mod handshake;
mod handwritten_input;
mod hints;
mod keyed_refusals;
mod keys;
mod limits;
mod participant;
mod parts;
mod properties;
mod reliable;
mod reliable_backups;
mod reliable_retries;
mod reliable_upgrades;
mod reply_addresses;
mod reply_callbacks;
mod sandbox;
mod slow_shutdown;
mod spawned_tasks;
mod storage;
mod support;
mod timers;
mod wall_clock;
mod wire;
mod wrapper;
