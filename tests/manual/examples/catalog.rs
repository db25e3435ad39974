//! The node into which `.ci/soak data` loads portions, as the guide on data shows it.

#![allow(dead_code, clippy::pedantic)]

include!(concat!(env!("OUT_DIR"), "/docs/guide/data.md"));

fn main() -> Result<()> {
    maelstrom::run::<Catalog>()
}
