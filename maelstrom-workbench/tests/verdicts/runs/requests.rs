//! In every mode, evidence is counted by the requests that were sent, and a pass says which of their replies show little.

use std::collections::BTreeMap;

use maelstrom::{Context, Error, ErrorCode, Later, Node, Reply, Result};
use maelstrom_workbench::{
    OperationErrors, Quirk, Simulation, checker::Verdict, nemesis::Nemesis, workload::Kafka,
};
use serde::{Deserialize, Serialize};

use super::{Mode, Outcome};

type Offsets = BTreeMap<String, usize>;

/// Logs on one node, which answers one type of request with an error.
#[derive(Debug, Default, Hash)]
pub(super) struct Logs {
    broken: (&'static str, i64),
    messages: BTreeMap<String, Vec<(usize, u64)>>,
    committed: Offsets,
}

#[maelstrom::node]
impl Logs {
    #[init]
    fn new(broken: (&'static str, i64)) -> Self {
        Self { broken, ..Self::default() }
    }

    #[rpc(reply(offset))]
    fn send(&mut self, key: String, msg: u64) -> usize {
        let log = self.messages.entry(key).or_default();
        log.push((log.len(), msg));
        log.len() - 1
    }

    #[rpc(reply(msgs))]
    fn poll(&self, offsets: Offsets) -> BTreeMap<String, Vec<(usize, u64)>> {
        let logs = self.messages.iter();
        logs.filter_map(|(key, log)| Some((key.clone(), log.get(*offsets.get(key)?..)?.to_vec()))).collect()
    }

    #[rpc]
    fn commit_offsets(&mut self, offsets: Offsets) -> Result<()> {
        self.admit("commit_offsets")?;
        self.committed.extend(offsets);
        Ok(())
    }

    #[rpc(reply(offsets))]
    fn list_committed_offsets(&self) -> Result<Offsets> {
        self.admit("list_committed_offsets")?;
        Ok(self.committed.clone())
    }
}

impl Logs {
    pub(super) fn test(request: &'static str, code: i64) -> Simulation<Self> {
        Simulation::new(Kafka::default()).nodes(1).config(move |_| (request, code))
    }

    fn admit(&self, request: &str) -> Result<()> {
        let (broken, code) = self.broken;
        if request == broken { Err(Error::new(ErrorCode::from(code), "no")) } else { Ok(()) }
    }
}

/// Serves one request, apart from pings.
#[derive(Debug, Default)]
struct Worn {
    has_served: bool,
    waiting: Vec<Reply<()>>,
}

#[maelstrom::node]
impl Worn {
    #[rpc]
    fn ping(&self) {}

    #[rpc]
    fn fail(&mut self) -> Result<()> {
        if std::mem::replace(&mut self.has_served, true) { Err(Error::abort("worn")) } else { Ok(()) }
    }

    #[rpc]
    fn hang(&mut self, ctx: &Context<Self>) -> Later<()> {
        let (reply, later) = ctx.later();
        if std::mem::replace(&mut self.has_served, true) {
            self.waiting.push(reply);
        } else {
            reply.send(());
        }
        later
    }

    #[rpc]
    fn crash(&self) -> Result<()> {
        Err(Error::abort("never"))
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Left(u64);

impl From<Left> for Error {
    fn from(_: Left) -> Self {
        Self::precondition_failed("too few")
    }
}

/// Has between `MIN` and `MAX` items, and one at first.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Shelf<const MIN: u64, const MAX: u64>(u64);

#[maelstrom::node]
impl<const MIN: u64, const MAX: u64> Shelf<MIN, MAX> {
    #[init]
    fn new() -> Self {
        Self(1)
    }

    #[rpc]
    fn put(&mut self) -> Result<()> {
        self.0 = Some(self.0 + 1).filter(|items| *items <= MAX).ok_or_else(|| Error::abort("full"))?;
        Ok(())
    }

    #[rpc]
    fn take(&mut self) -> Result<()> {
        self.0 = self.0.checked_sub(1).filter(|items| *items >= MIN).ok_or_else(|| Error::abort("empty"))?;
        Ok(())
    }

    #[rpc]
    fn take_many(&self) -> Result<(), Left> {
        Err(Left(self.0))
    }
}

#[derive(Debug, Default)]
struct Detailed;

#[maelstrom::node]
impl Detailed {
    #[rpc(typed_error)]
    fn take_many(&self) -> Result<(), Left> {
        Err(Left(7))
    }
}

fn shelf<const MIN: u64, const MAX: u64>() -> Simulation<Shelf<MIN, MAX>> {
    Simulation::<Shelf<MIN, MAX>>::model::<Shelf<0, 2>>()
        .nodes(1)
        .load(|node, random| if random.coin() { node.put().into() } else { node.take().into() })
}

fn worn() -> Simulation<Worn> {
    Simulation::<Worn>::without_model()
        .nodes(1)
        .always_in_cluster("anything goes", |_| true)
        .load(|node, _| node.ping().into())
}

#[track_caller]
fn assert_says<N: Node>(modes: &[Mode], test: &Simulation<N>, expected: Verdict, words: &str) {
    for mode in modes {
        let Outcome { verdict, text } = mode.check(test.clone(), 0);
        assert!(verdict == expected && text.contains(words), "{mode:?} is {verdict}: {text}");
    }
}

#[test]
fn each_type_of_request_of_an_operation_has_to_succeed() {
    assert_says(&Mode::ALL, &Logs::test("", 0), Verdict::Valid, "");

    for request in ["commit_offsets", "list_committed_offsets"] {
        let words = format!("`{request}` succeeded");
        assert_says(&Mode::TIMED, &Logs::test(request, 10), Verdict::Invalid, &words);
        assert_says(&Mode::TIMED, &Logs::test(request, 11), Verdict::Unknown, &words);
    }

    let unlisted = Logs::test("list_committed_offsets", 10);
    assert_says(&[Mode::EveryOrder], &unlisted, Verdict::Unknown, "no `list_committed_offsets` succeeded");
}

#[test]
fn an_error_is_listed_under_its_request() {
    for request in ["commit_offsets", "list_committed_offsets"] {
        let errors = OperationErrors::of(&Logs::test(request, 10).run_seed(0).history);
        assert_eq!(errors.iter().map(|errors| &errors.f).collect::<Vec<_>>(), [request]);
    }
}

#[test]
fn maelstrom_passes_a_node_that_lists_no_offsets() {
    let test = Logs::test("list_committed_offsets", 10);
    let quirks: Vec<_> = test.run_seed(0).differences().iter().map(|it| it.quirk).collect();

    assert_eq!(quirks, [Quirk::UncountedRequests]);
    assert_eq!(test.maelstrom_compat().run().verdict(), Verdict::Valid);
}

#[test]
fn a_request_with_the_name_of_an_operation_of_kafka_counts_like_any_other() {
    let test = worn().load(|node, _| node.crash().into());

    assert_says(&Mode::ALL, &test, Verdict::Unknown, "no `crash` succeeded");
    assert_eq!(OperationErrors::of(&test.run_seed(0).history)[0].f, "crash");
}

#[test]
fn a_request_that_nearly_always_fails_is_a_warning_unless_there_are_faults() {
    let failing = worn().load(|node, _| node.fail().into());
    let hanging = worn().load(|node, _| node.hang().into()).allow_unanswered("hang");

    assert_says(&Mode::TIMED, &failing, Verdict::Valid, "`fail` requests failed or got no reply");
    assert_says(&Mode::TIMED, &hanging, Verdict::Valid, "`hang` requests failed or got no reply");
    assert_eq!(failing.nemesis(Nemesis::pauses()).run_seed(0).all_warnings(), [""; 0]);
}

#[test]
fn a_request_that_never_succeeds_again_is_a_warning_of_a_model_check() {
    let test = worn().load(|node, _| node.fail().into());
    assert_says(&[Mode::EveryOrder], &test, Verdict::Valid, "after one `fail` had succeeded, no other did");
}

#[test]
fn an_error_of_the_model_in_the_wrong_state_is_a_warning() {
    let words =
        |request| format!("`{request}` with the error `abort`, which the model gives only in other states");

    assert_says(&Mode::ALL, &shelf::<1, 2>(), Verdict::Valid, &words("take"));
    assert_says(&Mode::ALL, &shelf::<0, 1>(), Verdict::Valid, &words("put"));
}

#[test]
fn an_error_of_the_model_in_the_right_state_is_no_warning() {
    for mode in Mode::ALL {
        let Outcome { verdict, text } = mode.check(shelf::<0, 2>(), 0);
        assert!(verdict == Verdict::Valid && !text.contains("abort"), "{mode:?} is {verdict}: {text}");
    }
}

#[test]
fn data_that_the_error_of_the_model_lacks_is_a_warning() {
    let test = Simulation::<Detailed>::model::<Shelf<0, 2>>().nodes(1).scenario(async |cluster| {
        cluster.client("n0").take_many().await.expect_err("there are too few");
        Ok(())
    });

    assert_says(&Mode::ALL, &test, Verdict::Valid, "and data that was not compared");
}
