mod budgets;
mod clocks;
mod model_checking;
mod nodes;
mod processes;
mod reruns;
mod sources;
mod thread_locals;

pub(crate) use self::processes::play;

pub(crate) fn trials() -> Vec<test_support::Trial> {
    let subjects = [
        sources::trials,
        clocks::trials,
        budgets::trials,
        reruns::trials,
        processes::trials,
        model_checking::trials,
        thread_locals::trials,
    ];
    subjects.iter().flat_map(|trials| trials()).collect()
}
