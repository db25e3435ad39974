//! Tours and reports of the examples in a real browser. Without one the tests are ignored.

#![allow(clippy::unwrap_used)]

mod recovery;
mod reports;
mod tours;

use test_support::webdriver;

fn main() {
    if !tours::serve_if_asked() && !recovery::serve_if_asked() {
        webdriver::run(&[
            ("the_tours_end_as_their_texts_say", tours::the_tours_end_as_their_texts_say),
            ("figure_8_shows_five_logs", tours::figure_8_shows_five_logs),
            ("the_recovery_shows_a_lost_value", recovery::the_recovery_shows_a_lost_value),
            ("a_long_run_of_raft_shows_who_leads", reports::a_long_run_of_raft_shows_who_leads),
        ]);
    }
}
