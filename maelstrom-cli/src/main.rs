//! The program `maelstrom-workbench`.

#[cfg(unix)]
fn main() -> std::process::ExitCode {
    maelstrom_cli::__private::main()
}

#[cfg(not(unix))]
fn main() -> std::process::ExitCode {
    eprintln!(
        "`maelstrom-workbench` needs Linux or macOS. On Windows, run it in WSL; `cargo test` does not need it."
    );
    std::process::ExitCode::from(255)
}
