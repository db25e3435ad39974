//! What the cases have to cover: each method of `Simulation` and `Bounds`, each kind of fault, and each planted mistake.
//!
//! The methods are read from the source, and the faults from the library, so a new one is missed until a case has it, or
//! [`NOT_GENERATED`] has a reason. A method counts when it was called, a fault when a schedule had it, and a mistake when
//! it was found.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    fmt, fs,
    path::Path,
};

use maelstrom::Node;
use maelstrom_workbench::{Bounds, Simulation, nemesis::FaultKind};

use crate::verdicts::protocols;

/// What no case has, with the reason.
const NOT_GENERATED: &[(&str, &str)] = &[
    (
        "Simulation::check_restarts",
        "the model checker refuses it; `library/modes/restarts.rs` has its right and wrong nodes",
    ),
    ("Simulation::setup", "`timely` generates it"),
    ("Simulation::outside_model", "`library/modes/outside_model.rs` has its right and wrong nodes"),
    ("Simulation::derived", "`derived_tests` generates it"),
    ("Simulation::assert_recorded", "it makes no runs; `library/derived/recorded` has its edits and changes"),
    ("Simulation::derived_load", "`derived_tests` generates it"),
    ("Simulation::values", "`derived_tests` generates it"),
    ("Simulation::skip", "`derived_tests` generates it"),
    ("Simulation::allow_untested", "`derived_tests` generates it"),
    ("Simulation::allow_crash", "`derived_tests` generates it"),
    ("Simulation::allow_loaded_to_break", "`derived_tests` generates it"),
    ("Simulation::allow_unanswered", "`derived_tests` generates it"),
    ("Simulation::allow_change_on_error", "`derived_tests` generates it"),
    ("Simulation::diagnosis_time", "only a failing `assert_valid` uses it, and no verdict depends on it"),
    (
        "Simulation::intercept",
        "it replaces the clocks of a whole program; `maelstrom-deterministic` tests it",
    ),
];

/// Faults that only searches and shrinking produce.
const FAULTS_OF_MESSAGES: [&str; 4] = ["drop-message", "delay-message", "copy-message", "hold-message"];

/// What else has to have happened, lest a rule hold of nothing.
pub(crate) const BY_STRATEGY: &str = "a failure that needs a strategy";
pub(crate) const WITHIN_BOUNDS: &str = "a timed failure within the bounds";
pub(crate) const WITH_EVIDENCE: &str = "a history that shows the mistake";
pub(crate) const FEWER_NODES: &str = "a shrunk run with fewer nodes";

thread_local! {
    /// What the case of this thread has covered.
    static NOTED: RefCell<BTreeSet<String>> = RefCell::default();
}

/// The number of cases that cover each thing.
#[derive(Default)]
pub(crate) struct Coverage(BTreeMap<String, u64>);

/// A type whose methods have to be covered.
pub(crate) trait Covered {
    const NAME: &'static str;
}

/// Makes a chain of calls on a `Simulation` or on `Bounds`, and notes their names.
macro_rules! using {
    (Simulation::<$node:ty>::$create:ident $(::<$model:ty>)? ($($argument:expr)?) $($chain:tt)*) => {{
        let simulation = Simulation::<$node>::$create $(::<$model>)? ($($argument)?);
        $crate::verdicts::coverage::note_call(&simulation, stringify!($create));
        using!(simulation $($chain)*)
    }};
    ($receiver:ident $(.$method:ident $(::<$($generic:ty),*>)? ($($argument:expr),* $(,)?))*) => {{
        $($crate::verdicts::coverage::note_call(&$receiver, stringify!($method));)*
        $receiver $(.$method $(::<$($generic),*>)? ($($argument),*))*
    }};
}
pub(crate) use using;

pub(crate) fn note(covered: &str) {
    NOTED.with_borrow_mut(|noted| noted.insert(covered.to_owned()));
}

pub(crate) fn note_call<T: Covered>(_: &T, method: &str) {
    note(&format!("{}::{method}", T::NAME));
}

pub(crate) fn take_noted() -> BTreeSet<String> {
    NOTED.take()
}

impl Coverage {
    pub(crate) fn add(&mut self, noted: BTreeSet<String>) {
        for covered in noted {
            *self.0.entry(covered).or_default() += 1;
        }
    }

    pub(crate) fn missing(&self) -> Vec<String> {
        let is_listed = |name: &str| NOT_GENERATED.iter().any(|(listed, _)| *listed == name);
        required().into_iter().filter(|name| !self.0.contains_key(name) && !is_listed(name)).collect()
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|(covered, count)| writeln!(f, "{count:>8} {covered}"))
    }
}

impl<N: Node> Covered for Simulation<N> {
    const NAME: &'static str = "Simulation";
}

impl Covered for Bounds {
    const NAME: &'static str = "Bounds";
}

impl<T: Covered> Covered for &T {
    const NAME: &'static str = T::NAME;
}

fn required() -> Vec<String> {
    let faults = FaultKind::all().map(FaultKind::name).chain(FAULTS_OF_MESSAGES);
    let mistakes = protocols::all().map(|planted| planted.mistake);
    let events = [BY_STRATEGY, WITHIN_BOUNDS, WITH_EVIDENCE, FEWER_NODES];

    let mut required = methods_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../src"));
    required.extend(faults.chain(mistakes).chain(events).map(str::to_owned));
    required
}

/// Returns the public methods of `Simulation` and `Bounds` in a file or a folder. It relies on the layout of `rustfmt`.
fn methods_in(path: &Path) -> Vec<String> {
    if let Ok(entries) = fs::read_dir(path) {
        return entries.flat_map(|entry| methods_in(&entry.expect("it is listed").path())).collect();
    }

    let source = fs::read_to_string(path).unwrap_or_default();
    let mut owner = None;
    let mut methods = Vec::new();

    for line in source.lines() {
        if line.starts_with("impl") {
            let mut words = line.split([' ', '<']);
            owner = words.find(|word| ["Simulation", "Bounds"].contains(word));
        }

        let signature =
            ["    pub fn ", "    pub const fn "].iter().find_map(|start| line.strip_prefix(start));
        let name = signature.and_then(|signature| signature.split(['(', '<']).next());
        methods.extend(owner.zip(name).map(|(owner, name)| format!("{owner}::{name}")));
    }
    methods
}

#[test]
fn a_method_that_no_case_calls_is_missed() {
    let missing = Coverage::default().missing();

    for name in ["Simulation::new", "Simulation::every_order", "Bounds::kills", "disk-loss"] {
        assert!(missing.iter().any(|missed| missed == name), "{name} is not in {missing:?}");
    }
}

#[test]
fn what_is_listed_as_not_generated_exists() {
    let required = required();

    for (name, _) in NOT_GENERATED {
        assert!(required.iter().any(|known| known == name), "there is no {name}");
    }
}
