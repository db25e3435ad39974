//! The earlier name of `maelstrom-nats host`.

fn main() -> std::process::ExitCode {
    maelstrom_nats::__private::main_of_nats_host()
}
