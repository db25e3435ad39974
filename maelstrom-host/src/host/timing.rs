//! The two timing options that an operator can set for a member.

use clap::Args;
use maelstrom_admin::ELECTION_TIMEOUT_MS;
use serde::Serialize;

const ELECTION_TIMEOUT_VARIABLE: &str = "MAELSTROM_ELECTION_TIMEOUT";
const STARTUP_WAIT_VARIABLE: &str = "MAELSTROM_STARTUP_WAIT";

const MAX_ELECTION_TIMEOUT_MS: u64 = 89_000;
/// The exclusive upper bound of the startup wait. The typed client retries for this long, and a call should outlast the wait.
const STARTUP_WAIT_LIMIT_MS: u64 = 30_000;

// Fields of `$deployment`. The member has the defaults.
#[derive(Args, Default, Serialize)]
#[command(next_help_heading = "Replicated nodes")]
pub struct Timing {
    #[arg(
        long = "election-timeout",
        env = ELECTION_TIMEOUT_VARIABLE,
        value_name = "TIME",
        value_parser = |text: &str| election_timeout(text).map_err(naming(ELECTION_TIMEOUT_VARIABLE)),
        help = "The least time to wait for a silent leader; measured delays raise it [default: 700ms]"
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    election_timeout_ms: Option<u64>,
    #[arg(
        long = "startup-wait",
        env = STARTUP_WAIT_VARIABLE,
        value_name = "TIME",
        value_parser = |text: &str| startup_wait(text).map_err(naming(STARTUP_WAIT_VARIABLE)),
        help = "How long a start or a conversion of the data waits for a silent member [default: 15s]"
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    startup_wait_ms: Option<u64>,
}

/// Returns a function that adds the name of an environment variable to an error. The error of `clap` names only the flag, wherever
/// the value came from.
fn naming(variable: &str) -> impl Fn(String) -> String {
    move |error| format!("check the flag or `{variable}`: {error}")
}

fn election_timeout(text: &str) -> Result<u64, String> {
    match millis(text)? {
        time @ ELECTION_TIMEOUT_MS..=MAX_ELECTION_TIMEOUT_MS => Ok(time),
        _ => Err(format!("it must be from {ELECTION_TIMEOUT_MS}ms to {}s", MAX_ELECTION_TIMEOUT_MS / 1_000)),
    }
}

fn startup_wait(text: &str) -> Result<u64, String> {
    match millis(text)? {
        time @ ..STARTUP_WAIT_LIMIT_MS => Ok(time),
        _ => Err(format!(
            "it must be under {}s, after which the typed client gives up",
            STARTUP_WAIT_LIMIT_MS / 1_000
        )),
    }
}

fn millis(text: &str) -> Result<u64, String> {
    let time = humantime::parse_duration(text.trim()).map_err(|error| error.to_string())?;
    Ok(u64::try_from(time.as_millis()).unwrap_or(u64::MAX))
}
