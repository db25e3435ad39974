//! Cargo sets this variable when it runs the tests. They compare what a diagnosis finds, so a busy machine must not cut one short.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-env=MAELSTROM_DIAGNOSIS_TIME=3600");
}
