//! Tests of failure diagnosis: explanations, shrinking, replays and schedules.

mod causes;
mod decisive_messages;
mod explanation_times;
pub(crate) mod explanations;
mod flattened_replies;
mod large_states;
mod one_story;
mod protocols;
mod repeating;
mod replays;
mod schedule_files;
mod shown_states;
mod single_messages;
mod step_debugger;
mod stories;
mod true_stories;
mod unknown_fields;
mod unseen_errors;
