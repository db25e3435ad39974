//! Hosts a node, or administers a service. `maelstrom-host --help` lists the commands.

fn main() -> std::process::ExitCode {
    maelstrom_host::__private::main()
}
