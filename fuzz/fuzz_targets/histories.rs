//! Reads histories in every form, and checks them with every workload's checker.
//!
//! What is read has to be unchanged after writing and reading it, and an error has to be short and name a line of the input.

#![no_main]

use libfuzzer_sys::fuzz_target;
use maelstrom_check::{HistoryFile, WORKLOAD_CHECKERS, checker::Options, history::History};

fuzz_target!(|input: &[u8]| {
    // The reader of stored runs.
    let _ = History::read_whole_lines(input);

    let file = match HistoryFile::read(input) {
        Ok(file) => file,
        Err(error) => {
            let is_gzip = input.starts_with(b"\x1f\x8b");
            let lines = input.split(|byte| *byte == b'\n').count();

            assert!(is_gzip || (1..=lines).contains(&error.line()), "{error}");
            assert!(error.to_string().chars().count() < 400, "{error}");
            return;
        }
    };

    let history = file.history();
    let mut written = Vec::new();
    history.write(&mut written).expect("a vector takes all that is written");
    let again = History::read(&*written).expect("a written history can be read");
    assert!(again == *history, "read as {history:?}, written and read as {again:?}");

    let options = Options::default().compat(input.len() % 2 == 0);
    for workload in WORKLOAD_CHECKERS.iter().map(|(name, _)| *name).chain(["bank", "queue"]) {
        file.clone().check(workload, &options).expect("the workload exists");
    }
});
