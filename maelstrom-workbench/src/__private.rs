//! Internal items that the program `maelstrom-workbench` and the project's fuzz targets use.
//!
//! **This is not public API.** Anything here can change in any release, so the program pins its exact version.

pub use maelstrom_check::__private::{quantile::quantile, rule, shortened_with_size};

#[cfg(all(unix, feature = "programs"))]
pub use crate::base::terminal::harmless_line;
#[cfg(all(unix, feature = "programs"))]
pub use crate::programs::{
    lockstep,
    process::{Interrupt, ProgramKind, hang_up, interrupt_of_simulation, probe, raise_open_file_limit},
    program::Program,
    shrink::{Attempt, RealTimeSearch},
};
pub use crate::{
    base::{
        cargo,
        clock::AwakeInstant,
        deadline::Deadline,
        format_version, http, input, options, parallel,
        progress::with_ticker,
        speed::{SEARCH_PROFILE, suggest_faster_build},
        terminal::harmless,
    },
    diagnosis::{
        Budget, Destination, Diagnosis, Evidence, Journal, StoreError, default_diagnosis_deadline,
        repeat::{Divergence, FirstRun, Simulator},
        shrink::{Effort, describe_run as describe_shrunk},
    },
    harness::{
        nemesis::{FaultLog, Lack, Unfit, check_fitness},
        record::{DiagnosticKind, Lateness, Limit, StoryExtent, TimerState},
        schedule::ScheduleReplay,
    },
    model_check::{
        like_stateright,
        trace::{MAX_STEPS_FILE_MIB, rewrite_steps},
        with_only_free_clocks,
    },
    report::{html, results},
    simulation::{
        diagnosis::run_with_details, every_order::every_order_within_delay, single_strategy::SingleStrategy,
    },
    timed::{
        config::{Experiment, SavedRules, Variation, clients},
        search::{Found, RUNS_PER_ROUND, Search, check_strategy, find},
        strategy::Steering,
        transcript::{Finding, Transcriber, Transcript},
    },
};

/// A cluster that runs until it is stopped, and the HTTP in front of it.
#[cfg(all(unix, feature = "programs"))]
pub mod live {
    pub use crate::{
        base::http::{
            body::Unreceived,
            connection::{Content, Received},
            response::json,
            serve,
        },
        programs::process::live::{DataFolder, LiveRecord, LiveRun, News, NodeState, Remote},
        timed::cluster::live::{Call, CallOutcome, Intervention},
    };
}

/// Returns a store in a folder that could not be created, so that a test can run without its files.
#[cfg(all(unix, feature = "programs"))]
pub fn uncreated_store(folder: std::path::PathBuf) -> results::Store {
    results::Store::uncreated(folder)
}
