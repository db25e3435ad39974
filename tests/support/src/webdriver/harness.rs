//! Runs tests that need a browser.

use std::{
    env,
    sync::{Arc, LazyLock},
};

use libtest_mimic::{Arguments, Trial};

use super::{Driver, Programs};

/// A test, with its name.
pub type BrowserTest = (&'static str, fn(&Driver));

/// Runs tests with the arguments of `cargo test`, and exits.
///
/// Without `chromium` and `chromedriver` on the `PATH` they are ignored; with `MAELSTROM_BROWSER=required` they fail.
pub fn run(tests: &[BrowserTest]) -> ! {
    let programs = Programs::find();
    let is_required = env::var_os("MAELSTROM_BROWSER").is_some_and(|value| value == "required");
    let is_ignored = !is_required && programs.is_err();
    if let (true, Err(missing)) = (is_ignored, &programs) {
        eprintln!("ignored, as there is {missing}; with MAELSTROM_BROWSER=required that is a failure");
    }

    // One driver for all tests, started when the first of them needs it.
    let driver =
        Arc::new(LazyLock::new(move || Driver::start(&programs?).map_err(|error| error.to_string())));
    let trials = tests.iter().map(|&(name, test)| {
        let driver = Arc::clone(&driver);
        let run = move || {
            test(driver.as_ref().as_ref().map_err(|missing| format!("there is {missing}"))?);
            Ok(())
        };

        // `cargo deep-tests` runs the tests whose names begin with `deep_`.
        Trial::test(name, run).with_ignored_flag(is_ignored || name.contains("::deep_"))
    });

    let mut arguments = Arguments::from_args();
    // The tests also wait for browsers, so use more threads than there are cores.
    arguments.test_threads.get_or_insert(4);
    let conclusion = libtest_mimic::run(&arguments, trials.collect());
    drop(driver);
    conclusion.exit();
}
