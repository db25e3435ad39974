//! Finds where this program came from: its source, and whether it is installed.

use std::{
    env, fs,
    path::{Path, PathBuf},
};

/// The source that this program was built from.
#[derive(Debug)]
pub(crate) enum Origin {
    /// A working clone of the repository.
    Clone(PathBuf),
    /// A commit that `cargo install --git` fetched.
    Git { url: String, revision: String },
    /// A published package, also as a prebuilt program. In the registry, `prefix` replaces `maelstrom` in the name of each package.
    Registry { prefix: String },
}

impl Origin {
    /// Returns the origin of the running program, whose file is `program`, or why it can't be found.
    pub(crate) fn of(program: &Path) -> Result<Self, String> {
        // `build.rs` sets these variables.
        match env!("WORKBENCH_ORIGIN") {
            "git" => Self::of_git(
                program,
                option_env!("WORKBENCH_GIT_URL").unwrap_or_default(),
                option_env!("WORKBENCH_GIT_REVISION").unwrap_or_default(),
            ),
            "clone" => Self::of_clone(),
            _ => Self::of_registry(option_env!("WORKBENCH_REGISTRY_PREFIX").unwrap_or_default()),
        }
    }

    fn of_git(program: &Path, fetched_url: &str, revision: &str) -> Result<Self, String> {
        // Git drops the user from the URL that it has fetched, and SSH needs it. So cargo's list of installed
        // packages comes first, though a program that was copied elsewhere has none.
        let installed = fs::read_to_string(program.with_file_name("../.crates.toml")).unwrap_or_default();
        let url = installed_url(&installed, revision).unwrap_or(fetched_url);

        if url.is_empty() || revision.is_empty() {
            return Err(
                "the git URL that this program was installed from is unknown; install it again with \
                        `cargo install --git URL maelstrom-cli --locked --force`"
                    .to_owned(),
            );
        }
        Ok(Self::Git { url: without_credentials(url), revision: revision.to_owned() })
    }

    fn of_clone() -> Result<Self, String> {
        let built_in = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the package was in a clone");
        if is_clone(built_in) {
            return Ok(Self::Clone(built_in.to_owned()));
        }

        current_clone().map(Self::Clone).ok_or_else(|| {
            format!(
                "the clone that this program was built from is no longer at {}; run the command in a clone, or \
                 install the program with `cargo install --git URL maelstrom-cli --locked`",
                built_in.display()
            )
        })
    }

    fn of_registry(prefix: &str) -> Result<Self, String> {
        if prefix == "maelstrom" {
            return Err("this program was packaged without `.ci/package`, so a new crate would depend on \
                        `maelstrom` from the registry, which may be another project; install the program with \
                        `cargo install --git URL maelstrom-cli --locked --force`"
                .to_owned());
        }
        Ok(Self::Registry { prefix: prefix.to_owned() })
    }
}

/// Returns the root of the clone that contains the current directory.
pub(crate) fn current_clone() -> Option<PathBuf> {
    env::current_dir().ok()?.ancestors().find(|directory| is_clone(directory)).map(Path::to_owned)
}

/// Returns the manifest of the workspace in which `cargo workbench` has built this program, if it has. See `launcher/main.rs`.
pub(crate) fn launched_manifest() -> Option<PathBuf> {
    env::var_os("WORKBENCH_MANIFEST").map(PathBuf::from)
}

/// Returns the profile of a program that is in cargo's target directory, and `None` for an installed one.
pub(crate) fn build_profile(program: &Path) -> Option<&str> {
    // Without the launcher, a wrong guess only makes commands name the program by its path.
    let is_built_here =
        |directory: &&Path| launched_manifest().is_some() || directory.join(".cargo-lock").exists();
    let directory = program.parent().filter(is_built_here)?;

    match directory.file_name()?.to_str()? {
        "debug" => Some("dev"),
        profile => Some(profile),
    }
}

fn is_clone(directory: &Path) -> bool {
    ["maelstrom-node/Cargo.toml", "maelstrom-cli/Cargo.toml"]
        .iter()
        .all(|file| directory.join(file).is_file())
}

/// Finds this program's URL in lines such as `"NAME VERSION (git+URL?branch=main#COMMIT)" = ["PROGRAM"]`.
fn installed_url<'a>(installed: &'a str, revision: &str) -> Option<&'a str> {
    let prefix = concat!('"', env!("CARGO_PKG_NAME"), " ", env!("CARGO_PKG_VERSION"), " (git+");
    let source = installed.lines().find_map(|line| line.strip_prefix(prefix))?;
    let (url, commit) = source.rsplit_once('#')?;
    url.split('?').next().filter(|_| commit.starts_with(revision))
}

/// Removes a password or token from a URL, which will be in a file that others get.
fn without_credentials(url: &str) -> String {
    let Some((scheme, rest)) = url.split_once("://") else { return url.to_owned() };
    let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    let Some((credentials, host)) = authority.rsplit_once('@') else { return url.to_owned() };

    if scheme == "ssh" {
        let user = credentials.split(':').next().unwrap_or_default();
        format!("ssh://{user}@{host}{path}")
    } else {
        format!("{scheme}://{host}{path}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_installed_url_is_that_of_this_package_and_commit() {
        let installed = format!(
            r#"[v1]
"another 1.0.0 (git+https://example.org/another#abc123)" = ["another"]
"maelstrom-cli {} (git+ssh://git@example.org/m.git?branch=next#abc123)" = ["maelstrom-workbench"]"#,
            env!("CARGO_PKG_VERSION")
        );
        assert_eq!(installed_url(&installed, "abc123"), Some("ssh://git@example.org/m.git"));
        assert_eq!(installed_url(&installed, "def456"), None);
    }

    #[test]
    fn passwords_and_tokens_are_removed_from_urls() {
        for (url, expected) in [
            ("https://me:secret@example.org/m", "https://example.org/m"),
            ("https://token@example.org:8443/m", "https://example.org:8443/m"),
            ("ssh://git:secret@example.org/m", "ssh://git@example.org/m"),
            ("ssh://git@example.org/m", "ssh://git@example.org/m"),
            ("file:///home/me@work/m", "file:///home/me@work/m"),
        ] {
            assert_eq!(without_credentials(url), expected);
        }
    }
}
