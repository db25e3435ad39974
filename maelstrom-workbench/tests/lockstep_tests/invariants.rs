//! A program whose node has an invariant.

use std::{env, path::Path, process::Stdio};

use maelstrom_workbench::{
    checker::{Options, Verdict},
    cluster::ClusterOptions,
    lockstep,
    workload::Echo,
};

#[derive(Default)]
pub(crate) struct Unsound {
    is_sound: bool,
}

#[maelstrom::node]
impl Unsound {
    #[invariant]
    fn is_sound(&self) -> bool {
        self.is_sound
    }

    #[rpc(reply(echo))]
    fn echo(echo: String) -> String {
        echo
    }
}

pub(crate) fn a_program_runs_no_invariant_and_its_test_says_so() {
    let arguments = ["NODE_UNDER_TEST=unsound".to_owned(), env::current_exe().unwrap().display().to_string()];
    let (program, options) = (Path::new("/usr/bin/env"), ClusterOptions::new(["n0"]));
    let run =
        lockstep::simulate(program, &arguments, Stdio::inherit, options, &Echo, &Options::default()).unwrap();

    assert_eq!(run.verdict(), Verdict::Valid);
    assert!(run.all_warnings().iter().any(|warning| warning.contains("invariants were not checked")));
}
