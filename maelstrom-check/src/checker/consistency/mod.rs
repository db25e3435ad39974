//! Consistency models.
//!
//! Source: Elle 0.2.2, which has the same models and names. Tests compare the tables with what it prints.

pub(super) mod anomaly;
mod table;
#[cfg(test)]
mod tests;

use std::{collections::BTreeSet, fmt, str::FromStr, sync::LazyLock};

use self::{
    anomaly::{Anomalies, Anomaly},
    table::{MODELS, Model},
};
use crate::checker::{compact::CompactCollect, format};

const DEFAULT: &str = "strict-serializable";

/// A set of consistency models that transactions have to satisfy. The default is strict serializability.
///
/// ```
/// use maelstrom_check::checker::ConsistencyModels;
///
/// let models: ConsistencyModels = "read-committed, PL-SI".parse()?;
/// assert_eq!(models.names(), ["read-committed", "snapshot-isolation"]);
/// # Ok::<(), maelstrom_check::checker::UnknownModel>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConsistencyModels {
    /// A bit set of the models, indexed by their positions in the table.
    models: u64,
    /// Whether Maelstrom can parse the list from which this set was parsed.
    is_known_to_maelstrom: bool,
}

impl ConsistencyModels {
    /// Returns the common names of the models, from weak to strong.
    pub fn names(self) -> Vec<&'static str> {
        self.places().map(friendly).collect()
    }

    /// Names the models for use in a sentence: `the consistency model read-committed`.
    pub(super) fn describe(self) -> String {
        // Elle's results have another name for the default than the options do.
        let name = |model| if model == place(DEFAULT) { DEFAULT } else { friendly(model) };

        match &self.places().map(name).collect::<Vec<_>>()[..] {
            [only] => format!("the consistency model {only}"),
            several => format!("the consistency models {}", format::list(several, "and")),
        }
    }

    /// Returns all anomalies that these models prohibit, directly or through the models that they imply.
    pub(super) fn prohibited(self) -> Anomalies {
        self.places().flat_map(|model| &PROHIBITED[model]).copied().collect()
    }

    fn places(self) -> impl Iterator<Item = usize> {
        (0..MODELS.len()).filter(move |model| self.models & (1 << model) != 0)
    }

    /// Whether Maelstrom can parse the list from which this set was parsed. Maelstrom splits a list only at commas with white
    /// space on both sides (`Quirk::ListsOfModels`).
    pub(super) fn is_known_to_maelstrom(self) -> bool {
        self.is_known_to_maelstrom
    }
}

impl Default for ConsistencyModels {
    fn default() -> Self {
        Self { models: 1 << place(DEFAULT), is_known_to_maelstrom: true }
    }
}

/// Parses a list such as `read-committed,serializable`.
impl FromStr for ConsistencyModels {
    type Err = UnknownModel;

    fn from_str(list: &str) -> Result<Self, UnknownModel> {
        let mut models = 0;
        for name in list.split(',').map(str::trim) {
            models |= 1 << index(name).ok_or_else(|| UnknownModel(name.to_owned()))?;
        }
        let has_blanks = |(at, _): (usize, &str)| {
            let blank = |c: Option<char>| c.is_some_and(char::is_whitespace);
            blank(list[..at].chars().next_back()) && blank(list[at + 1..].chars().next())
        };
        let is_known_to_maelstrom = list.trim() == list && list.match_indices(',').all(has_blanks);
        Ok(Self { models, is_known_to_maelstrom })
    }
}

/// As [`FromStr`].
impl TryFrom<&str> for ConsistencyModels {
    type Error = UnknownModel;

    fn try_from(list: &str) -> Result<Self, UnknownModel> {
        list.parse()
    }
}

/// The error for a consistency model that does not exist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnknownModel(String);

impl fmt::Display for UnknownModel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(name) = self;
        let names: BTreeSet<_> =
            MODELS.iter().flat_map(|model| model.aliases.iter().chain([&model.name])).collect();
        let alike: Vec<_> =
            names.into_iter().filter(|known| !name.is_empty() && known.contains(&**name)).copied().collect();
        let hint = match alike.as_slice() {
            // None, or too many to help.
            [] | [_, _, _, _, _, _, ..] => {
                "some are strict-serializable, serializable, snapshot-isolation and read-committed".to_owned()
            }
            alike => format!("there are {}", alike.join(", ")),
        };
        write!(f, "there is no consistency model `{name}`; {hint}")
    }
}

impl std::error::Error for UnknownModel {}

/// The models that some anomalies violate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Boundary {
    /// The weakest violated models.
    pub(super) not: BTreeSet<&'static str>,
    /// The other violated models, each of which implies one in `not`.
    pub(super) also_not: BTreeSet<&'static str>,
}

impl Boundary {
    pub(super) fn of(anomalies: &Anomalies) -> Self {
        let violated = violated_by(anomalies);
        let is_weakest =
            |model: &usize| !MODELS[*model].implies.iter().any(|weaker| violated.contains(&place(weaker)));
        let (not, also_not): (Vec<_>, Vec<_>) = violated.iter().copied().partition(is_weakest);
        let names = |models: Vec<usize>| models.into_iter().map(friendly).collect();
        Self { not: names(not), also_not: names(also_not) }
    }
}

/// Returns the models that some anomalies violate, by their places in the table.
pub(super) fn violated_by(anomalies: &Anomalies) -> BTreeSet<usize> {
    (0..MODELS.len()).filter(|model| !PROHIBITED[*model].is_disjoint(anomalies)).compact_collect()
}

/// Returns the anomalies that a model prohibits, also by the models that it implies.
pub(super) fn prohibited_by(name: &str) -> &'static Anomalies {
    &PROHIBITED[place(name)]
}

/// The anomalies that each model prohibits, also by the models that it implies.
static PROHIBITED: LazyLock<Vec<Anomalies>> = LazyLock::new(|| {
    fn prohibited(model: &Model) -> Anomalies {
        let implied = model.implies.iter().flat_map(|name| prohibited(&MODELS[place(name)]));
        implied.chain(model.prohibits.iter().copied()).collect()
    }
    let implied: Vec<_> = Anomaly::ALL.iter().map(|anomaly| (*anomaly, anomaly.implied())).collect();
    // An anomaly that implies a prohibited one is prohibited as well.
    let implying = |prohibited: Anomalies| -> Anomalies {
        implied.iter().filter(|(_, implied)| !implied.is_disjoint(&prohibited)).map(|(it, _)| *it).collect()
    };
    MODELS.iter().map(|model| implying(prohibited(model))).collect()
});

/// Returns the index of a model in the table. Panics if no model has this name.
fn place(name: &str) -> usize {
    index(name).expect("there is a model of that name")
}

fn index(name: &str) -> Option<usize> {
    MODELS.iter().position(|model| model.name == name || model.aliases.contains(&name))
}

/// Returns the common name of a model.
fn friendly(model: usize) -> &'static str {
    let model = &MODELS[model];
    model.aliases.last().unwrap_or(&model.name)
}
