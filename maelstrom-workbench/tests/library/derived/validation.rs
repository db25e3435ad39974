//! Tests that generated arguments pass a node's validation without a hint.

use std::{
    collections::BTreeSet,
    time::{Duration, UNIX_EPOCH},
};

use maelstrom::{Context, Error, Result};
use maelstrom_workbench::Simulation;
use serde::{Deserialize, Serialize};

const PLANS: [&str; 2] = ["gold-plus", "Free Tier"];

/// A seat number, such as `C-12`.
#[derive(Serialize, Deserialize)]
#[serde(try_from = "String")]
struct Seat(String);

impl TryFrom<String> for Seat {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let is_seat = matches!(text.as_bytes(), [b'A'..=b'F', b'-', b'0'..=b'9', b'0'..=b'9']);
        is_seat.then_some(Self(text)).ok_or("that is no seat")
    }
}

#[derive(Default)]
struct Theatre;

/// Each handler panics behind its check.
#[maelstrom::node]
impl Theatre {
    #[rpc]
    fn reserve(&mut self, seats: Vec<Seat>) {
        assert!(seats.is_empty());
    }

    #[rpc]
    fn subscribe(&mut self, plan: String, voucher: String) -> Result<()> {
        assert!(!PLANS.contains(&&*plan) || voucher.strip_prefix("gift_").is_none_or(str::is_empty));
        Err(Error::malformed_request("that is no plan"))
    }

    #[rpc(reply(is_open))]
    fn unlock(&mut self, combination: u32) -> bool {
        assert_ne!(combination, 47_110);
        false
    }

    #[rpc]
    fn tag(&mut self, tags: BTreeSet<String>, written_last: bool) {
        assert!(tags.len() <= 50 || !written_last);
    }

    #[rpc]
    fn book(&mut self, ctx: &Context<Self>, date: String) {
        let Ok(day) = humantime::parse_rfc3339(&format!("{date}T00:00:00Z")) else { return };
        let is_ahead = day > UNIX_EPOCH + ctx.unix_time() + Duration::from_hours(24);

        assert!(!is_ahead || !date.ends_with("-31"));
    }

    /// Without any success a search ends early.
    #[rpc]
    fn ping(&self) {}
}

fn shrunk_failure_of(handler: &str) -> String {
    let others =
        ["reserve", "subscribe", "unlock", "tag", "book"].into_iter().filter(|name| *name != handler);
    let test = others.fold(Simulation::<Theatre>::derived(), Simulation::skip);

    test.find(200).shrink().unwrap_or_else(|| panic!("nothing gets into `{handler}`")).to_string()
}

#[test]
fn patterns_literals_and_dates_get_past_checks() {
    for handler in ["reserve", "subscribe", "unlock", "book"] {
        let shown = shrunk_failure_of(handler);
        assert!(shown.contains(&format!("panicked while handling `{handler}`")), "{shown}");
    }
}

#[test]
fn a_long_set_is_drawn_and_shown_whole() {
    let shown = shrunk_failure_of("tag");
    assert!(shown.contains(r#""],"written_last":true}"#), "{shown}");
}
