//! Copies the protocol of reliable messages for the test `reliable`, with a switch for each of its mistakes.

use std::{env, fmt::Write, fs, path::Path};

use crate::mistakes::{MISTAKES, Mistake};

const SOURCE: &str = "../../maelstrom-node/src/reliable";

pub(crate) fn copy_protocol() {
    println!("cargo::rerun-if-changed={SOURCE}");

    let mut copy = String::new();
    for module in ["inbox", "outbox", "wire"] {
        let text = fs::read_to_string(format!("{SOURCE}/{module}.rs")).expect("the protocol has this file");
        writeln!(copy, "pub(crate) mod {module} {{\n{text}}}").expect("a string has room");
    }

    // The runtime would take messages and storage with the original names for its own.
    copy = copy.replace("$reliable", "copy");

    for (index, mistake) in MISTAKES.iter().enumerate() {
        copy = plant(&copy, index, mistake);
    }

    let directory = env::var_os("OUT_DIR").expect("Cargo sets it");
    fs::write(Path::new(&directory).join("protocol.rs"), copy).expect("the directory is writable");
}

fn plant(source: &str, index: usize, Mistake { name, right, wrong, .. }: &Mistake) -> String {
    // A panic would keep the other test programs from being built.
    if source.matches(right).count() != 1 {
        let error =
            format!("the mistake \"{name}\" needs `{right}` once in the source: update `mistakes.rs`");
        return format!("{source}\ncompile_error!({error:?});");
    }

    source.replace(right, &format!("(if crate::copy::is_planted({index}) {{ {wrong} }} else {{ {right} }})"))
}
