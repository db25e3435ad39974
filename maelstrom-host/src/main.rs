//! Hosts a node, or looks after a service. `maelstrom-host --help` lists the commands.

fn main() -> std::process::ExitCode {
    maelstrom_host::__private::main()
}
