//! One service, as a bare node or as three members, so that a test can demand the same of both.

use maelstrom::{
    Node,
    rand::{SeedableRng, rngs::ChaCha8Rng},
};
use serde_json::{Value, json};

use crate::{
    nodes::Config,
    rig::{Rig, THREE},
};

/// The receiver of the service's own messages. The test answers for it.
pub(crate) const WORKER: &str = "worker0";

pub(crate) struct Service {
    pub(crate) rig: Rig,
    pub(crate) rng: ChaCha8Rng,
    pub(crate) is_replicated: bool,
}

impl Service {
    /// Returns a bare and a replicated service for each seed.
    pub(crate) fn cases<S: Node<Config: Config>>(count: u64) -> impl Iterator<Item = Self> {
        let count = std::env::var("CASES").map_or(count, |cases| cases.parse().unwrap());

        (0..2 * count).map(|case| Self::new::<S>(case / 2, case % 2 == 1))
    }

    pub(crate) fn new<S: Node<Config: Config>>(seed: u64, is_replicated: bool) -> Self {
        println!("seed {seed}, replicated: {is_replicated}");

        let mut rig = Rig::with_seed::<S>(&[], seed);
        rig.holds = Box::new(|message| {
            let is_pushed = message["dest"] == "c1" && message["body"]["in_reply_to"].is_null();
            is_pushed || message["dest"] == WORKER
        });

        let mut service = Self { rig, rng: ChaCha8Rng::seed_from_u64(seed), is_replicated };
        service.restart::<S>();
        service
    }

    /// Kills all nodes, and starts this program on their disks.
    pub(crate) fn restart<S: Node<Config: Config>>(&mut self) {
        for name in THREE {
            self.rig.kill(name);
        }

        if self.is_replicated {
            for name in THREE {
                self.rig.start::<S>(name, &THREE);
            }
        } else {
            let reply = self.rig.try_start::<S>("n0", &["n0"]);
            assert_eq!(reply["type"], "init_ok", "{reply}");
        }
        self.rig.run(3_000);
    }

    pub(crate) fn send(&mut self, request: Value) -> u64 {
        let id = self.rig.send("c1", "n0", request);

        self.rig.run(1);
        id
    }

    pub(crate) fn call(&mut self, request: Value) -> Value {
        self.rig.call("n0", request)
    }

    /// Answers the service's requests until it makes no more. Returns the bodies of all that it has sent, except for replies.
    pub(crate) fn answer_with(&mut self, answer: impl Fn(&Value) -> Value) -> Vec<Value> {
        let mut bodies = Vec::new();

        while let Some(mut message) = self.rig.held.pop() {
            let body = message["body"].take();

            if body["msg_id"].is_u64() {
                let mut reply = answer(&body);
                reply["in_reply_to"] = body["msg_id"].clone();

                self.rig
                    .in_flight
                    .push_back(json!({"src": message["dest"], "dest": message["src"], "body": reply}));
                self.rig.run(1);
            }
            bodies.push(body);
        }
        bodies
    }
}
