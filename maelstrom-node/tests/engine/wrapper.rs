//! Tests of the runtime's support for a node that wraps another node.

use std::{cell::RefCell, rc::Rc, time::Duration};

use maelstrom::{
    Context,
    driver_api::wrapper,
    engine::{Engine, EngineOptions},
    host::{Host, HostOptions},
};

const INIT: &[u8] = br#"{"src":"c1","dest":"n1","body":{"type":"init","node_id":"n1","node_ids":["n1"]}}"#;

#[derive(Default)]
struct Doll;

#[maelstrom::node]
impl Doll {
    #[message]
    fn open(ctx: &Context<Self>) {
        let options = wrapper::inner_options(&wrapper::outer(ctx).unwrap(), 0);
        let mut inner = Engine::<Self>::new((), options);

        inner.receive(Duration::ZERO, INIT);
        inner.receive(Duration::ZERO, br#"{"src":"c1","dest":"n1","body":{"type":"rattle"}}"#);
    }

    #[message]
    fn rattle() {}

    #[rpc(reply(settings))]
    fn settings(ctx: &Context<Self>) -> (bool, Option<Duration>, Option<Duration>) {
        let deployment = wrapper::deployment(&wrapper::outer(ctx).unwrap()).unwrap();
        (deployment.is_embedded, deployment.election_timeout, deployment.startup_wait)
    }
}

#[test]
fn a_host_observes_the_inner_handlers_before_the_outer_one_returns() {
    let names = Rc::new(RefCell::new(Vec::new()));
    let observed = Rc::clone(&names);
    let options =
        EngineOptions::new(0).after_handler(move |name| observed.borrow_mut().push(name.to_string()));

    let mut engine = Engine::<Doll>::new((), options);
    engine.receive(Duration::ZERO, INIT);
    engine.receive(Duration::ZERO, br#"{"src":"c1","dest":"n1","body":{"type":"open"}}"#);

    assert_eq!(names.take(), ["`init`", "`init`", "`rattle`", "`open`"]);
}

#[test]
fn a_hosted_node_learns_that_it_is_embedded_and_the_times_that_were_set() {
    let data = tempfile::tempdir().unwrap();
    let options = || HostOptions::new("n1", data.path());
    let settings = |options| {
        let host = Host::<Doll>::start(options).unwrap();
        host.client()
            .call(async |doll| doll.settings().timeout(Duration::from_secs(120)).await)
            .wait()
            .unwrap()
    };
    assert_eq!(settings(options()), (true, None, None));

    let timeout = Duration::from_millis(2_500);
    let patient = options().election_timeout(timeout).startup_wait(Duration::MAX);
    assert_eq!(settings(patient), (true, Some(timeout), Some(Duration::from_millis(u64::MAX))));
}
