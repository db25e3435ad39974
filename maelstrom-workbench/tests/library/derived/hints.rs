//! Handlers that never succeed, and what `values` and `skip` do about them.

use expect_test::expect;
use maelstrom::{Context, Error, Result};
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict};
use serde::{Deserialize, Serialize};

use super::{panic_of, requests, sent};

/// No drawn text is one.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "String")]
struct Token(String);

impl TryFrom<String> for Token {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.starts_with("a secret token ").then_some(Self(text)).ok_or("not a token")
    }
}

#[derive(Serialize, Deserialize)]
struct Parcel {
    size: u8,
}

#[derive(Default)]
struct Vault {
    tokens: Vec<Token>,
}

#[maelstrom::node]
#[allow(unused_variables)]
impl Vault {
    #[rpc(reply(token))]
    fn open(&mut self, ctx: &Context<Self>, word: String) -> Result<Token> {
        if word != "open up now" {
            return Err(Error::malformed_request("the wrong word"));
        }

        let token = Token(format!("a secret token {}", ctx.ulid()));
        self.tokens.push(token.clone());
        Ok(token)
    }

    #[rpc]
    fn store(&mut self, token: Token, parcel: Parcel) -> Result<()> {
        self.tokens.contains(&token).then_some(()).ok_or_else(|| Error::key_does_not_exist("no such token"))
    }

    #[message]
    fn close(&mut self, token: Token, size: u8) {
        self.tokens.retain(|other| *other != token);
    }
}

fn vault() -> Simulation<Vault> {
    Simulation::derived()
}

#[test]
fn a_handler_that_never_succeeds_makes_the_verdict_unknown() {
    assert_eq!(vault().find(3).verdict(), Verdict::Unknown);

    let report = vault().run();
    assert_eq!(report.verdict(), Verdict::Unknown);
    expect![[r#"
        the Vault test is unknown: `open` never succeeded; 41 of its 41 calls ended with error 12 (malformed-request): the wrong word. Give it values that it accepts with `.values("open.word", […])`, or add runs. `.allow_untested("open")` accepts that
          the test has not exercised `close` and `store` either
          no call that can write has succeeded"#]].assert_eq(&panic_of(|| report.assert_valid()));
}

#[test]
fn values_apply_to_each_field_of_their_name_unless_a_handler_has_its_own() {
    let test = vault().values("word", ["open up now"]).values("size", [7, 8]);
    let report = test.run();
    report.assert_valid();
    assert_eq!(sent(&report, "close", "size"), "7 8");
    assert_eq!(sent(&report, "store", "parcel"), r#"{"size":7} {"size":8}"#);

    let report = test.values("store.size", [9]).run();
    assert_eq!(sent(&report, "close", "size"), "7 8");
    assert_eq!(sent(&report, "store", "parcel"), r#"{"size":9}"#);
}

#[test]
fn a_written_load_can_stand_in_for_a_skipped_handler() {
    let with_word =
        |word: &'static str| vault().skip("open").load(move |vault, _| vault.open(word.into()).into());

    let report = with_word("open up now").skip("close").run();
    report.assert_valid();
    assert_eq!(sent(&report, "open", "word"), r#""open up now""#);
    assert_eq!(requests(&report, "close"), []);

    assert!(panic_of(|| with_word("please").run().assert_valid()).contains("`open` never succeeded"));
}

#[test]
fn mistakes_in_a_test_are_named() {
    let messages = [
        panic_of(|| vault().values("wrd", ["open up now"]).run()),
        panic_of(|| vault().values("open.size", [1]).find(1)),
        panic_of(|| vault().values("store.size", [300]).run()),
        panic_of(|| vault().values("size", [0; 0])),
        panic_of(|| vault().skip("opn").run()),
        panic_of(|| vault().allow_crash("opn").run()),
        panic_of(|| vault().allow_change_on_error("tokens").run()),
        panic_of(|| vault().skip("open").skip("store").skip("close").run()),
        panic_of(|| Simulation::<Vault>::without_model().skip("open").run()),
        panic_of(|| vault().role::<Vault>("other", 1).clients_at("other").run()),
        panic_of(|| vault().every_order(Bounds::default())),
    ];
    expect![[r#"
        `values("wrd", …)`: the load has no such field; the nearest name is `word`
        `values("open.size", …)`: the load has no such field; the nearest name is `close.size`
        `values("store.size", …)`: `store` can't read 300 as `size`: invalid value: integer `300`, expected u8
        `values("size", …)` needs at least one value
        `skip("opn")`: clients can call no such handler; the nearest name is `open`
        `allow_crash("opn")`: the node has no such handler; the nearest name is `open`
        `allow_change_on_error("tokens")`: the node has no such durable field
        a derived load has nothing to call in `Vault`: it needs an `#[rpc]` or a `#[message]` that is for clients, and not skipped
        `values` and `skip` need a derived load: begin with `Simulation::derived`, or add `.derived_load()`
        a derived load calls only the test's own type, so `clients_at` can't name the role `other`
        a derived load can't be model checked, since it chooses its calls by earlier replies: use `find`, or begin with `Simulation::without_model` and add a `load` or scenarios; `every_order` then checks each `#[invariant]`"#]].assert_eq(&messages.join("\n"));
}
