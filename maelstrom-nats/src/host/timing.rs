//! The two times that an operator can set for a member.

use std::env;

use clap::Args;
use maelstrom::Error;
use maelstrom_admin::ELECTION_TIMEOUT_MS;
use serde::Serialize;

const MAX_ELECTION_TIMEOUT_MS: u64 = 89_000;
/// The typed client retries for this long, and a call should outlast the wait.
const STARTUP_WAIT_LIMIT_MS: u64 = 30_000;

// Fields of `$deployment`. The member has the defaults.
#[derive(Args, Default, Serialize)]
#[command(next_help_heading = "Replicated nodes")]
pub(crate) struct Timing {
    #[arg(
        long = "election-timeout",
        value_name = "TIME",
        value_parser = election_timeout,
        help = "The least time to wait for a silent leader; measured delays raise it [env: MAELSTROM_ELECTION_TIMEOUT] [default: 700ms]"
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    election_timeout_ms: Option<u64>,
    #[arg(
        long = "startup-wait",
        value_name = "TIME",
        value_parser = startup_wait,
        help = "How long a starting member waits for a silent one [env: MAELSTROM_STARTUP_WAIT] [default: 15s]"
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    startup_wait_ms: Option<u64>,
}

impl Timing {
    /// Reads the variable of each flag that was not given.
    pub(crate) fn fill_from_env(&mut self) -> maelstrom::Result<()> {
        fill(&mut self.election_timeout_ms, "MAELSTROM_ELECTION_TIMEOUT", election_timeout)?;
        fill(&mut self.startup_wait_ms, "MAELSTROM_STARTUP_WAIT", startup_wait)
    }
}

fn fill(
    time: &mut Option<u64>,
    variable: &str,
    parse: fn(&str) -> Result<u64, String>,
) -> maelstrom::Result<()> {
    if time.is_none()
        && let Some(text) = env::var_os(variable).filter(|text| !text.is_empty())
    {
        let invalid = |error| Error::malformed_request(format_args!("`{variable}`: {error}"));
        *time = Some(parse(&text.to_string_lossy()).map_err(invalid)?);
    }
    Ok(())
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
    let time = humantime::parse_duration(text).map_err(|error| error.to_string())?;
    Ok(u64::try_from(time.as_millis()).unwrap_or(u64::MAX))
}
