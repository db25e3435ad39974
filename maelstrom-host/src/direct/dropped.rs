//! Prevents an old copy of the credentials from restoring trust in a certificate authority that was dropped.
//!
//! The rule: credentials are refused if they trust an authority that this program knows to be dropped. It
//! learns of a drop from the folder's list of dropped authorities, or when the folder stops trusting an
//! authority and keeps a later one. Any other change may be a mistake, such as a copy from the wrong `setup`,
//! and can be undone.

use std::{
    collections::BTreeSet,
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
};

use maelstrom::{Error, Result};
use serde::{Deserialize, Serialize};
use tracing::warn;

use super::folder::wrong;

/// One program's record of the certificate authorities that have been dropped.
#[derive(Default)]
pub(super) struct DroppedAuthorities {
    known: Known,
    /// The file in which the record is persisted. Only a host has one.
    file: Option<PathBuf>,
    has_failed_to_save: bool,
}

/// Names of authorities.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct Known {
    /// The authorities that the most recently accepted credentials trust, oldest first. They are stored because an authority may
    /// be dropped while the host is stopped.
    trusted: Vec<String>,
    dropped: BTreeSet<String>,
}

impl DroppedAuthorities {
    /// Reads a host's record. It is in the data directory, since the credentials may be read-only, or be replaced as a whole.
    #[cfg(feature = "cli")]
    pub(super) fn of_host(data: &Path) -> Result<Self> {
        let file = data.join("host.authorities");
        let known = if file.exists() { Known::read(&file)? } else { Known::default() };

        Ok(Self { known, file: Some(file), has_failed_to_save: false })
    }

    /// Records the authorities of new credentials. If the credentials trust a dropped authority, fails with its name.
    pub(super) fn admit(
        &mut self,
        trusted: &[String],
        listed_as_dropped: &BTreeSet<String>,
    ) -> Result<(), String> {
        let Known { trusted: former, dropped } = &mut self.known;

        if let Some(name) =
            trusted.iter().find(|name| dropped.contains(*name) || listed_as_dropped.contains(*name))
        {
            return Err(name.clone());
        }

        let oldest_kept = former.iter().position(|name| trusted.contains(name)).unwrap_or(0);
        dropped.extend(former[..oldest_kept].iter().chain(listed_as_dropped).cloned());
        *former = trusted.to_vec();
        Ok(())
    }

    /// Brings a host's file up to date. A failure stops no host, and the next call tries again.
    pub(super) fn save(&mut self) {
        let Some(file) = &self.file else { return };

        // The host creates its directory, and has to notice if that is gone.
        let Some(directory) = file.parent().filter(|directory| directory.is_dir()) else { return };

        // Most services never have a second authority, and need no file.
        let has_history = self.known.trusted.len() > 1 || !self.known.dropped.is_empty();
        if !has_history || Known::read(file).is_ok_and(|stored| stored == self.known) {
            return;
        }

        let outcome = self.known.write(file, directory);
        if let Err(error) = &outcome
            && !self.has_failed_to_save
        {
            warn!("a restart may forget a dropped authority: writing {}: {error}", file.display());
        }
        self.has_failed_to_save = outcome.is_err();
    }
}

impl Known {
    fn read(file: &Path) -> Result<Self> {
        let bytes = fs::read(file)
            .map_err(|error| Error::from(error).context(format_args!("reading {}", file.display())))?;

        serde_json::from_slice(&bytes).map_err(|error| {
            wrong(file)(format!(
                "{error}: make sure that this member has the latest credentials, and remove this file"
            ))
        })
    }

    fn write(&self, file: &Path, directory: &Path) -> io::Result<()> {
        let next = file.with_extension("authorities.new");
        let mut draft = File::create(&next)?;

        writeln!(draft, "{}", serde_json::to_string(self)?)?;
        draft.sync_all()?;

        fs::rename(next, file)?;
        File::open(directory)?.sync_all()
    }
}

#[cfg(all(test, feature = "cli"))]
mod tests {
    use super::*;

    /// The authorities in the directory of `setup`.
    #[derive(Clone, Default)]
    struct Keys {
        trusted: Vec<String>,
        dropped: BTreeSet<String>,
    }

    #[test]
    fn old_copies_bring_back_no_dropped_authority_and_the_latest_keys_always_pass() -> Result<()> {
        let mut refusals = 0;

        for seed in 0..30 {
            let mut rng = fastrand::Rng::with_seed(seed);
            let data = tempfile::tempdir()?;
            let mut host = DroppedAuthorities::of_host(data.path())?;

            // Without the list, a host has to see each round.
            let copies_list = rng.bool();
            let list = |keys: &Keys| if copies_list { keys.dropped.clone() } else { BTreeSet::new() };

            let mut keys = Keys { trusted: vec!["first".to_owned()], ..Keys::default() };
            let mut copies =
                vec![keys.clone(), Keys { trusted: vec!["foreign".to_owned()], ..Keys::default() }];

            for step in 0..12 {
                if rng.bool() {
                    keys.trusted.push(step.to_string());
                } else {
                    keys.dropped.extend(keys.trusted.drain(..keys.trusted.len() - 1));
                }
                copies.push(keys.clone());

                if copies_list && rng.bool() {
                    continue;
                }
                assert_eq!(host.admit(&keys.trusted, &list(&keys)), Ok(()), "seed {seed}");

                if rng.bool() {
                    host.save();
                    host = DroppedAuthorities::of_host(data.path())?;
                }

                let copy = &copies[rng.usize(..copies.len())];
                let is_dropped = copy.trusted.iter().any(|name| keys.dropped.contains(name));
                assert_eq!(host.admit(&copy.trusted, &list(copy)).is_err(), is_dropped, "seed {seed}");
                refusals += usize::from(is_dropped);

                assert_eq!(host.admit(&keys.trusted, &list(&keys)), Ok(()), "seed {seed}");
            }
        }

        assert!(refusals > 30);
        Ok(())
    }
}
