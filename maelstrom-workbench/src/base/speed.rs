//! Adjusts budgets to an unoptimised build, and suggests a faster build profile.

use std::{env, fs, path::Path, sync::Once, time::Duration};

use maelstrom::driver_api::own_time::process_cpu_time;

use super::terminal::write_to_terminal;

/// About how many times longer this build takes for the same work than an optimised one.
pub(super) const SLOWDOWN: u32 = if cfg!(unoptimised) { 4 } else { 1 };

/// The CPU time after which a faster build is worth suggesting. No default budget ends sooner in an unoptimised build.
const LONG: Duration = Duration::from_secs(10);

/// The lines of a manifest that define the profile `search`.
pub const SEARCH_PROFILE: &str = include_str!("search_profile.toml");

/// Prints a note that suggests a faster build, at most once, if this build is not optimised and the process has used much CPU
/// time.
pub fn suggest_faster_build() {
    static SUGGESTION: Once = Once::new();

    if cfg!(unoptimised) && process_cpu_time() >= LONG {
        SUGGESTION.call_once(|| {
            // Only the alias sets this variable. The programs that it tests have a build of their own.
            let advice = if env::var_os("WORKBENCH_MANIFEST").is_some() {
                "`cargo workbench --release …` is faster".to_owned()
            } else {
                advice_for_tests(&env::current_dir().unwrap_or_default())
            };
            write_to_terminal(&format!("note: this build is not optimised, and {advice}"));
        });
    }
}

/// Returns advice on running tests in the profile `search`, with its definition if no manifest has it. Cargo runs a test in the
/// folder of its package, but profiles are in the workspace's manifest, so parent folders are searched too.
fn advice_for_tests(package: &Path) -> String {
    let mut manifests =
        package.ancestors().filter_map(|folder| fs::read_to_string(folder.join("Cargo.toml")).ok());
    let advice = "`cargo test --profile search` is much faster";

    if manifests.any(|manifest| manifest.contains("[profile.search]")) {
        advice.to_owned()
    } else {
        format!("{advice}. First add these lines to the `Cargo.toml` of your workspace:\n\n{SEARCH_PROFILE}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_workspace_without_the_profile_is_shown_its_lines() {
        let package = Path::new(env!("CARGO_MANIFEST_DIR"));

        assert_eq!(advice_for_tests(package), "`cargo test --profile search` is much faster");
        assert!(advice_for_tests(Path::new("/")).ends_with(SEARCH_PROFILE));
    }
}
