//! One member of the service. `maelstrom-host` runs it.

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<maelstrom_replicated::Replicated<conduit::Conduit>>()
}
