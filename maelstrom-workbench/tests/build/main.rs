//! The build script, which prepares the test binaries.

#[expect(dead_code, reason = "the tests of gossip read the rest")]
#[path = "../gossip/mistakes.rs"]
mod gossip;
mod planting;
#[expect(dead_code, reason = "the tests of reliable messages read the rest")]
#[path = "../reliable/mistakes.rs"]
mod reliable;

use planting::Copy;

fn main() {
    // Cargo sets this variable when it runs the tests. They compare what a diagnosis finds, so a slow processor must not cut
    // one short.
    println!("cargo::rustc-env=MAELSTROM_DIAGNOSIS_TIME=3600");

    copy_reliable();
    copy_gossip();
}

fn copy_reliable() {
    let mut copy =
        Copy::of("reliable", "../../maelstrom-node/src/delivery/reliable", "inbox outbox queue wire");

    // The runtime would take messages and storage with the original names for its own.
    copy.source = copy.source.replace("$reliable", "$copy");
    copy.source = copy.source.replace("crate::base::wire", "maelstrom::driver_api");

    for mistake in reliable::MISTAKES {
        copy.plant(mistake.name, mistake.right, mistake.wrong);
    }
    write_below("reliable", copy);
}

fn copy_gossip() {
    let modules = "field gossiper link merge repair routing state types wire";
    let mut copy = Copy::of("gossip", "../../maelstrom-node/src/gossip", modules);
    copy.source = copy.source.replace("crate::gossip", "crate::copy::runtime::gossip");

    for mistake in gossip::MISTAKES {
        copy.plant(mistake.name, mistake.right, mistake.wrong);
    }
    write_below("gossip", copy);
}

/// Writes a copy whose module `copy` is in this module of the test program.
fn write_below(module: &str, mut copy: Copy) {
    copy.source = copy.source.replace("crate::copy::", &format!("crate::{module}::copy::"));
    copy.write();
}
