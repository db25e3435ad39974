//! What releases have at the root of the crate, but not in its documentation. The program uses `__private` instead.

pub use maelstrom_check::{checker::quantile::quantile, rule};

use crate::{UnknownName, base::journal::EventKind, harness::workload::Op};
pub use crate::{
    harness::{observer::RunObserver as Watch, schedule::ScheduleReplay},
    model_check::trace::{MAX_STEPS_FILE_MIB, rewrite_steps},
};

#[doc(hidden)]
pub mod format_version {
    pub use crate::base::format_version::{Format, VersionError};
}

#[doc(hidden)]
pub mod http {
    pub use crate::base::http::{HTML, JSON, Request, Response, Server, TEXT, percent_decoded};
}

#[doc(hidden)]
pub mod input {
    pub use crate::base::input::{
        InputError, Json, Members, excerpt, in_file, is_dash, is_invisible, is_quote, listed, meant,
        numbered_lines, open_regular, pasted_character, printable, read_file, read_regular, without_colours,
    };
}

#[doc(hidden)]
pub mod parallel {
    pub use crate::base::parallel::{cores, for_each, for_each_on};
}

#[doc(hidden)]
#[deprecated(note = "use `UnknownName`")]
pub type UnknownWorkload = UnknownName;

#[doc(hidden)]
#[deprecated(note = "use `run_report`")]
pub mod visual {
    pub use crate::report::html::{
        Charts, FaultWindow as Window, MAX_MESSAGES as MOST_MESSAGES, MAX_OPERATIONS as MOST_OPERATIONS,
        MAX_PAGE_SIZE as MOST_BYTES, Messages, MissingValues as Shortfall, Operation,
        PropagatedValue as Spreading, Propagation as Spread, Quantile, Rate, ReportData as Data,
        RunInfo as About, StoppedMessages as Stops, TypeCounts as OfType, ValueTrace as Trail,
    };
}

impl Op {
    #[doc(hidden)]
    #[deprecated(note = "use `as_final`")]
    #[must_use]
    pub fn last(self) -> Self {
        self.as_final()
    }
}

#[expect(non_upper_case_globals, reason = "constants stand in for variants, also in patterns")]
impl EventKind {
    #[doc(hidden)]
    #[deprecated(note = "use `ReceiverDown`")]
    pub const Gone: Self = Self::ReceiverDown;
}
