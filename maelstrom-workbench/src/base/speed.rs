//! What a build without optimisation changes.

use std::{env, sync::Once, time::Duration};

use maelstrom::driver_api::own_time::process_cpu_time;

use super::terminal::write_to_terminal;

/// About how many times longer this build takes for the same work than an optimised one.
pub(super) const SLOWDOWN: u32 = if cfg!(unoptimised) { 4 } else { 1 };

/// The CPU time from which on another build pays. No default budget ends sooner without optimisation.
const LONG: Duration = Duration::from_secs(10);

/// Names the flag for full speed, once, if this build is not optimised and the process has computed for long.
pub fn suggest_release() {
    static SUGGESTION: Once = Once::new();

    if cfg!(unoptimised) && process_cpu_time() >= LONG {
        SUGGESTION.call_once(|| {
            // Only the alias sets this variable, and an installed program has no alias.
            let is_alias = env::var_os("WORKBENCH_MANIFEST").is_some();
            let example = if is_alias { "cargo workbench --release …" } else { "cargo test --release" };

            write_to_terminal(&format!(
                "note: this build is not optimised, and `--release` gives full speed, as in `{example}`"
            ));
        });
    }
}
