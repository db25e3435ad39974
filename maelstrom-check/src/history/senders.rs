//! The addresses of clients. Only the histories of typed calls have them, and no file does.

use super::{History, Process};

/// Notes the address from which a process sends, for a model that asks for it.
pub fn set_sender(history: &mut History, process: Process, address: &str) {
    history.senders.entry(process).or_insert_with(|| address.to_owned());
}

/// Returns the address from which a process sends, if it is known.
pub fn sender_of(history: &History, process: Process) -> Option<&str> {
    history.senders.get(&process).map(String::as_str)
}
