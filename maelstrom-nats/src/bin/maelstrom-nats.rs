//! Hosts a node, or administers a service. `maelstrom-nats --help` lists the commands.

fn main() -> std::process::ExitCode {
    maelstrom_nats::__private::main()
}
