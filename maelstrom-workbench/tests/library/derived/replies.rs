//! Replies that always say no, errors that nobody receives, and replies that no typed client can read. Each wrong handler has a right
//! one beside it, of which the test says nothing.

#![allow(clippy::needless_pass_by_value, clippy::unused_self, reason = "these are handlers")]

use std::{net::Ipv4Addr, time::Duration};

use expect_test::expect;
use maelstrom::{Context, DurableMap, Error, Result};
use maelstrom_workbench::Simulation;
use serde::{Deserialize, Serialize};

use super::panic_of;
use crate::support::captured::visible_warnings;

#[derive(Serialize, Deserialize)]
enum Entry {
    Granted,
    Refused,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "state")]
enum Delivery {
    Accepted,
    QueueFull { length: u64 },
}

#[derive(Serialize, Deserialize)]
struct Profile {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tags: Vec<String>,
}

#[derive(Serialize, Deserialize)]
struct Badge {
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    tags: Vec<String>,
    title: &'static str,
}

#[derive(Serialize)]
struct OnlyWritten(u8);

#[derive(Default)]
struct Club {
    visits: DurableMap<String, u32>,
}

#[maelstrom::node(not_atomic, durable(visits))]
impl Club {
    #[rpc(reply(entry))]
    fn enter(&mut self, name: String) -> Entry {
        self.visit(name);
        Entry::Refused
    }

    #[rpc]
    fn deliver(&mut self, name: String) -> Delivery {
        self.visit(name);
        Delivery::Accepted
    }

    #[rpc(reply(allowed))]
    fn knock(&mut self, name: String) -> bool {
        self.visit(name);
        false
    }

    #[rpc(reply(truncated))]
    fn sign(&mut self, ctx: &Context<Self>, name: String) -> bool {
        self.visit(format!("signed by {name}"));
        ctx.after(Duration::from_secs(1), ClubEvent::Bill { name });
        false
    }

    #[rpc(reply(visits))]
    fn look_up(&self, name: &str) -> Option<u32> {
        self.visits.get(&format!("member {name} {name}")).copied()
    }

    #[rpc(reply(visits))]
    fn count(&self, name: &str) -> Option<u32> {
        self.visits.get(name).copied()
    }

    #[rpc(reply(profile))]
    fn profile(&self) -> Profile {
        Profile { tags: self.visits.keys().take(1).cloned().collect() }
    }

    #[rpc(reply(badge, level))]
    fn badge(&self) -> (Badge, OnlyWritten) {
        (Badge { tags: Vec::new(), title: "guest" }, OnlyWritten(1))
    }

    #[event]
    fn bill(&mut self, name: String) -> Result<()> {
        self.visits.get(&name).map(drop).ok_or(Error::precondition_failed("that is no member"))
    }

    #[every(1s)]
    fn sweep(&mut self) -> Result<()> {
        if self.visits.is_empty() { Ok(()) } else { Err(Error::abort("somebody is in the way")) }
    }

    #[every(1s)]
    fn phone(&mut self) -> Result<()> {
        if self.visits.is_empty() { Ok(()) } else { Err(Error::timeout("nobody answers")) }
    }

    fn visit(&mut self, name: String) {
        *self.visits.entry(name).or_default() += 1;
    }
}

fn club() -> Simulation<Club> {
    Simulation::derived().time_limit(Duration::from_secs(1))
}

#[test]
fn a_thorough_test_names_each_with_its_remedy() {
    let Some(shown) = visible_warnings(|| club().find(100).assert_valid()) else { return };
    expect![[r#"
        `bill` has returned an error that nobody receives, and is not retried: precondition-failed (22): that is no member. `.allow_untested("bill")` accepts that
        `sweep` has returned an error that nobody receives, and is not retried: abort (14): somebody is in the way. `.allow_untested("sweep")` accepts that
        the typed client can't read the reply {"profile":{}} of `profile`: the field `tags` is missing. Let its type's `Deserialize` accept what its `Serialize` writes. `.allow_untested("profile")` accepts that
        `enter` has replied only with `Refused`. It may need values that it accepts, with `.values("enter.name", […])`, or a `.load(…)` that makes other calls first. `.allow_untested("enter")` accepts that
        `knock` has replied only with `false` or `None`. It may need values that it accepts, with `.values("knock.name", […])`, or a `.load(…)` that makes other calls first. `.allow_untested("knock")` accepts that
        `look_up` has never found anything, so check that it looks where the data is. It may need values that it accepts, with `.values("look_up.name", […])`, or a `.load(…)` that makes other calls first. `.allow_untested("look_up")` accepts that"#]].assert_eq(&shown.join("\n"));
}

#[test]
fn a_short_test_has_one_line_for_its_gaps() {
    let test = ["bill", "sweep", "profile"].into_iter().fold(club(), Simulation::allow_untested);

    let Some(shown) = visible_warnings(|| test.find(20).assert_valid()) else { return };
    expect!["this short test has not exercised `enter`, `knock` and `look_up`: `find(200)` gets further, and says what each handler still lacks"].assert_eq(&shown.join("\n"));
}

/// The load knows no such text.
#[derive(Serialize, Deserialize)]
#[serde(try_from = "String")]
struct Network(String);

impl TryFrom<String> for Network {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let parts = text.split_once('/');
        let is_network =
            parts.is_some_and(|(base, bits)| base.parse::<Ipv4Addr>().is_ok() && bits.parse::<u8>().is_ok());
        is_network.then_some(Self(text)).ok_or("that is no network")
    }
}

#[derive(Default)]
struct Router;

#[maelstrom::node]
#[allow(unused_variables)]
impl Router {
    #[rpc]
    fn add(&mut self, network: Network, lease_seconds: u32) {}

    #[rpc(reply(seconds))]
    fn renew(&mut self) -> Result<u32> {
        Err(Error::key_does_not_exist("there is no lease yet"))
    }
}

#[test]
fn an_unknown_verdict_blames_the_parameter_without_values() {
    let message = panic_of(|| Simulation::<Router>::derived().find(3).assert_valid());

    assert!(message.contains(r#"accepts with `.values("add.network", […])`. "#), "{message}");
    assert!(message.contains("\n  the test has not exercised `renew` either\n"), "{message}");
}

#[derive(Default)]
struct Tray;

#[maelstrom::node]
impl Tray {
    #[rpc(reply(count))]
    fn fill(&mut self, items: Vec<bool>) -> usize {
        items.len().min(77)
    }
}

#[test]
fn lists_have_all_small_lengths_and_those_near_a_literal() {
    let report = Simulation::<Tray>::derived().seeds(0..100).run();
    let requests = super::requests(&report, "fill");
    let lengths: Vec<usize> =
        requests.iter().map(|it| it.get("items").unwrap().as_list().unwrap().len()).collect();

    let missing: Vec<usize> = (0..=21).chain(76..=78).filter(|it| !lengths.contains(it)).collect();
    assert_eq!(missing, [0; 0]);
}
