//! The program `maelstrom-workbench`.

fn main() -> std::process::ExitCode {
    maelstrom_cli::__private::main()
}
