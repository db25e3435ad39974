//! The options of a test by their flags, so that the library's table of options can say what to do with each.

use std::{
    path::{Path, PathBuf},
    sync::LazyLock,
};

use clap::{Args, Command, Id};
use maelstrom_workbench::__private::options::{InMaelstrom, Mode, OPTIONS, TestOption, Use};
use serde::{Serialize, Serializer};
use serde_json::Value;

use super::Test;

static DEFAULTS: LazyLock<Flags> = LazyLock::new(|| Flags::new(&Test::parse("")));

/// The value of each flag: a text, a list of texts, whether a switch is set, or null.
pub(crate) struct Flags(Value);

impl Flags {
    pub(crate) fn new(test: &Test) -> Self {
        Self(serde_json::to_value(test).expect("options are texts and switches"))
    }

    pub(super) fn get(&self, flag: &str) -> &Value {
        &self.0[flag.trim_start_matches('-')]
    }

    pub(super) fn set(&mut self, flag: &str, value: impl Into<Value>) {
        self.0[flag.trim_start_matches('-')] = value.into();
    }

    pub(super) fn reset(&mut self, flag: &str) {
        self.set(flag, DEFAULTS.get(flag).clone());
    }

    /// Returns the flags of the selected options that do not have their defaults.
    pub(crate) fn given(&self, select: fn(&TestOption) -> bool) -> impl Iterator<Item = &'static str> {
        selected(select).filter(|flag| self.get(flag) != DEFAULTS.get(flag))
    }

    /// Returns the flags that keep Maelstrom from running the test.
    pub(crate) fn contrary_to_maelstrom(&self) -> impl Iterator<Item = &'static str> {
        self.given(|option| option.in_maelstrom == InMaelstrom::Contrary)
    }
}

/// Returns the arguments that a model check refuses: the other modes, and options of timed runs.
pub(crate) fn refused_by_model_check() -> Vec<Id> {
    let refused: Vec<_> =
        selected(|option| matches!(option.use_in(Mode::EveryOrder), Use::Refused | Use::IgnoredWithWorkload))
            .map(|flag| flag.strip_prefix("--"))
            .collect();

    let test = Test::augment_args(Command::new("test"));
    let options = test.get_arguments().filter(|argument| refused.contains(&argument.get_long()));
    let modes = ["find", "shrink", "seeds", "table"].map(Id::from);
    options.map(|argument| argument.get_id().clone()).chain(modes).collect()
}

/// Writes a path as it is displayed, since serde refuses one that is not UTF-8.
pub(super) fn path<S: Serializer>(path: &Path, serializer: S) -> Result<S::Ok, S::Error> {
    path.to_string_lossy().serialize(serializer)
}

#[expect(clippy::ref_option, reason = "serde passes the field")]
pub(super) fn optional_path<S: Serializer>(path: &Option<PathBuf>, serializer: S) -> Result<S::Ok, S::Error> {
    path.as_deref().map(Path::to_string_lossy).serialize(serializer)
}

fn selected(select: fn(&TestOption) -> bool) -> impl Iterator<Item = &'static str> {
    OPTIONS.iter().filter(move |option| select(option)).flat_map(|option| option.flags).copied()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn the_table_has_the_flags_of_a_test_and_no_others() {
        let listed: BTreeSet<&str> = selected(|_| true).map(|flag| &flag[2..]).collect();
        let fields = DEFAULTS.0.as_object().unwrap().keys().map(String::as_str);
        assert_eq!(listed, fields.chain(["survives", "max-delay", "strategy"]).collect());

        let command = crate::test::Arguments::augment_args(Command::new("test"));
        assert!(listed.is_subset(&command.get_arguments().filter_map(clap::Arg::get_long).collect()));
    }
}
