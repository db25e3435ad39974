//! Builds and fetches the programs that are measured.

use std::{
    env,
    process::{Command, Stdio},
};

use crate::support::command;

const PACKAGE: &str = env!("CARGO_MANIFEST_DIR");
const SLOW_SYNCS: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/slow_syncs");

/// The paths of etcd, and of two builds of `node.rs`.
pub(crate) struct Programs {
    pub(crate) etcd: String,
    pub(crate) baseline: String,
    pub(crate) current: String,
}

impl Programs {
    pub(crate) fn build(profile: &str) -> Self {
        output("cc", &["-O2", "-pthread", "-o", SLOW_SYNCS, &format!("{PACKAGE}/benches/etcd/slow_syncs.c")]);

        let node = |commit: &str| output(&format!("{PACKAGE}/benches/build"), &["etcd", commit, profile]);
        let etcd = output(&format!("{PACKAGE}/../../.ci/etcd"), &[]) + "/etcd";
        Self { etcd, baseline: node(&baseline_commit()), current: node("current") }
    }

    pub(crate) fn etcd_version(&self) -> String {
        output(&self.etcd, &["--version"]).lines().next().unwrap().to_owned()
    }
}

pub(crate) fn baseline_commit() -> String {
    env::var("BASELINE").unwrap_or_else(|_| "cd1ec5b1".to_owned())
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Syncs {
    Plain,
    /// Each takes 1 ms longer, as on a disk across a network.
    Slow,
}

impl Syncs {
    pub(crate) fn command(self, program: &str) -> Command {
        if self == Self::Plain {
            return command(program);
        }

        let mut slowed = command(SLOW_SYNCS);
        slowed.arg(program);
        slowed
    }
}

pub(crate) fn output(program: &str, arguments: &[&str]) -> String {
    let output = command(program).args(arguments).stderr(Stdio::inherit()).output().unwrap();
    assert!(output.status.success(), "{program} {arguments:?} has failed");

    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}
