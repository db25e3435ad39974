//! Process-level code that the programs of both transports share: arguments, environment variables, output,
//! signals and exit statuses.

pub(crate) mod environment;

#[cfg(feature = "hosting")]
pub(crate) mod command_line;
#[cfg(feature = "hosting")]
pub(crate) mod console;
#[cfg(feature = "hosting")]
pub(crate) mod exit_status;
#[cfg(feature = "hosting")]
pub(crate) mod listen_address;
#[cfg(feature = "hosting")]
pub(crate) mod logging;
#[cfg(feature = "hosting")]
pub(crate) mod signals;
