//! Reports in a real browser: what they draw, and how they react to mouse and keyboard.
//!
//! Without `chromium` and `chromedriver` on the `PATH` the tests are ignored; with `MAELSTROM_BROWSER=required` they fail.
//!
//! The expected content of a page is computed from its data, not compared with an earlier rendering.

#![allow(clippy::unwrap_used)]

mod changes;
mod controls;
mod copies;
mod expected;
mod generated;
mod hostile;
mod listing;
mod logs;
mod own_messages;
mod page;
mod pictures;
mod reading;
mod reports;
mod searching;
mod selecting;
mod steps;
mod story;
mod table_controls;
mod views;

use std::env;

use test_support::{fixtures, webdriver};
use webdriver::Driver;

/// Returns these test functions with their names, which include the module.
macro_rules! tests {
    ($($module:ident::$name:ident),* $(,)?) => {
        [$((concat!(stringify!($module), "::", stringify!($name)), $module::$name as fn(&Driver))),*]
    };
}

fn main() {
    if env::args().nth(1).is_some_and(|argument| argument == "--node") {
        return maelstrom::run::<steps::Local>().unwrap();
    }
    if let [_, flag, seed, name] = &env::args().collect::<Vec<_>>()[..]
        && flag == "--debug"
    {
        return generated::debug(seed.parse().unwrap(), name.clone());
    }

    // The longest ones come first, since several run at the same time.
    let tests = tests![
        generated::deep_whole_runs_are_told_truly,
        generated::deep_shrunk_runs_are_told_truly,
        generated::traces_are_told_truly,
        generated::lost_values_stale_reads_and_panics_are_counted_and_followed,
        views::a_live_run_keeps_its_view_when_it_reloads,
        story::simulated_failures_open_with_all_steps_in_view,
        story::failures_of_programs_and_histories_open_with_all_steps_in_view,
        story::any_story_is_in_view,
        story::a_long_story_opens_at_its_end,
        story::a_long_story_keeps_its_early_evidence,
        story::a_fold_is_in_the_diagram_only_and_opens_when_zoomed_into,
        changes::a_failure_opens_on_the_wrong_decision,
        changes::a_run_without_states_has_no_table,
        changes::each_row_leads_to_the_diagram_and_back,
        changes::nothing_is_hidden_without_a_note,
        changes::a_change_within_a_large_value_shows_only_that_entry,
        changes::variants_queues_and_undone_changes_are_shown,
        changes::a_last_state_has_its_variants,
        changes::states_that_end_early_are_not_called_the_last,
        changes::a_long_run_of_ten_nodes_is_folded_and_opens_at_its_end,
        changes::a_change_after_a_long_log_is_shown_with_its_variant,
        changes::a_fold_does_not_take_the_changes_of_hidden_steps,
        changes::rows_have_their_own_times_and_phases,
        table_controls::going_back_and_hiding_keep_the_place,
        table_controls::the_search_marks_a_value_and_a_click_unfolds_it,
        table_controls::a_click_selects_the_message_of_its_cell,
        table_controls::the_help_fits_and_saves_only_drawings,
        table_controls::a_double_click_selects_once_and_the_browser_keeps_its_keys,
        table_controls::the_arrow_keys_keep_the_focus_in_view_in_a_narrow_window,
        searching::a_number_is_found_only_whole_and_where_it_is_shown,
        searching::any_number_is_found_only_whole,
        searching::results_survive_back_a_tab_and_a_reload_and_follow_what_is_hidden,
        searching::a_reload_keeps_the_place_in_the_table,
        searching::a_change_within_a_large_state_is_found,
        searching::the_anomaly_tab_keeps_the_results_and_its_cycle,
        own_messages::a_selected_message_to_its_sender_is_named_above_its_lane,
        logs::a_crashed_node_shows_the_end_of_its_log_and_links_all_of_it,
        logs::no_story_pushes_the_end_of_a_log_out_of_view,
        logs::a_report_that_is_made_again_links_only_logs_below_it,
        logs::shrunk_and_aborted_runs_link_their_own_logs,
        reports::a_lost_value,
        reports::a_cycle_of_transactions,
        reports::a_register_that_is_not_linearizable,
        reports::a_valid_run,
        reports::a_shrunk_run,
        reports::a_run_that_was_shrunk_from_another_seed_says_so,
        pictures::twenty_five_nodes_are_legible,
        pictures::failures_are_legible,
        pictures::the_legend_hides_types_and_unfolds_the_set_up,
        pictures::a_set_up_that_fails_is_not_folded_away,
        pictures::states_stand_side_by_side_with_their_differences,
        pictures::long_logs_show_conflicts_before_what_a_node_lacks,
        pictures::labels_of_states_keep_what_differs,
        pictures::a_history_alone_shows_its_longest_legal_order,
        pictures::a_lost_update_is_a_cycle,
        controls::drawings_zoom_and_pan,
        controls::controls_do_the_same_by_mouse_and_by_keyboard,
        controls::tab_reaches_every_control_and_shows_the_focus,
        views::an_address_leads_to_exactly_this_view,
        views::drawings_are_saved_as_svg_and_png,
        selecting::what_is_clicked_is_selected_with_its_messages,
        selecting::states_of_a_node_are_shown_step_by_step,
        selecting::a_search_finds_types_fields_nodes_and_logs,
        copies::a_late_copy_has_an_arrow_with_its_age,
        hostile::replies_of_nodes_are_shown_as_text,
        hostile::stored_runs_are_shown_as_text,
        hostile::large_and_deeply_nested_values_are_shown,
        listing::runs_are_listed_filtered_sorted_and_opened,
        steps::a_cluster_is_driven_by_hand_back_and_on_another_path,
        steps::a_failing_program_opens_before_its_last_operation,
    ];
    webdriver::run(&tests);
}
