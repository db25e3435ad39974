//! The exit status of a host or a gateway, which tells its supervisor whether to start it again.

use std::process::ExitCode;

use maelstrom::{Error, ErrorCode, Result};
use tracing::error;

use crate::cli::console::note;

/// The exit status for a failure that lasts until an operator acts.
const LASTING: u8 = 1;
/// The exit status for a failure that may pass, as when a port is in use or a file is being renewed. It is `EX_TEMPFAIL` in
/// `sysexits.h`.
const TEMPORARY: u8 = 75;

/// Calls `run` unless the settings are wrong, logs any error, and returns the exit status. `settings` is the result of a check
/// that uses neither files nor the network.
pub fn of(settings: Result<()>, run: impl FnOnce() -> Result<()>) -> ExitCode {
    let (error, status) = match settings.map(|()| run()) {
        Ok(Ok(())) => return ExitCode::SUCCESS,
        Ok(Err(error)) if !is_refusal(&error) => (error, TEMPORARY),
        Ok(Err(error)) | Err(error) => (error, LASTING),
    };

    error!("{}", error.text());
    status.into()
}

/// Returns the exit status of an interactive command, and prints its error if it has failed.
pub fn of_command(outcome: Result<ExitCode>) -> ExitCode {
    outcome.unwrap_or_else(|error| {
        note(format_args!("error: {}", error.text()));
        ExitCode::FAILURE
    })
}

/// Whether the error says that the program must not run on its data, or that its credentials or permissions were refused.
fn is_refusal(error: &Error) -> bool {
    matches!(error.code(), ErrorCode::PreconditionFailed | ErrorCode::Abort | ErrorCode::NotSupported)
}
