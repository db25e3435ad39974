//! Tests of programs that run themselves as the node under test, and so have a `main` of their own.

pub use libtest_mimic::Trial;

/// Returns a [`Trial`] for each of these functions, under its name.
#[macro_export]
macro_rules! trials {
    ($($name:path),* $(,)?) => {
        vec![$($crate::Trial::test(stringify!($name), || { $name(); Ok(()) })),*]
    };
}

/// Runs tests with the arguments of `cargo test`, and exits.
pub fn run(trials: Vec<Trial>) -> ! {
    libtest_mimic::run(&libtest_mimic::Arguments::from_args(), trials).exit()
}

/// Runs tests that mostly wait, and so more of them at once than there are cores.
pub fn run_waiting(trials: Vec<Trial>) -> ! {
    let mut arguments = libtest_mimic::Arguments::from_args();
    arguments.test_threads.get_or_insert(8);
    libtest_mimic::run(&arguments, trials).exit()
}
