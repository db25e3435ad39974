//! Prepares the test programs.

#[expect(dead_code, reason = "the test `reliable` reads the rest")]
#[path = "../reliable/mistakes.rs"]
mod mistakes;
mod planting;

fn main() {
    // Cargo sets this variable when it runs the tests. They compare what a diagnosis finds, so a busy machine must not cut
    // one short.
    println!("cargo::rustc-env=MAELSTROM_DIAGNOSIS_TIME=3600");

    planting::copy_protocol();
}
