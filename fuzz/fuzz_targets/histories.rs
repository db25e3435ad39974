//! Reads histories in JSON and EDN, and checks that they are unchanged after writing and reading them.

#![no_main]

use libfuzzer_sys::fuzz_target;
use maelstrom_check::history::History;

fuzz_target!(|input: &[u8]| {
    let Ok(history) = History::read_json_or_edn(input) else { return };
    let mut written = Vec::new();
    history.write(&mut written).expect("a vector takes all that is written");
    let again = History::read(&*written).expect("a written history can be read");
    assert!(again == history, "read as {history:?}, written and read as {again:?}");
});
