//! Tests that an old version runs on the records of a newer one, writes only what it changes, and erases no field. `CASES`
//! sets the number of cases.

use std::{
    collections::{BTreeMap, HashSet},
    time::Duration,
};

use maelstrom::{
    Durable, DurableMap,
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::support::{Machine, disk, refusal};

const IDS: u8 = 6;
const WAYS: u8 = 10;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Id {
    id: u8,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct User {
    visits: u8,
    /// Two equal sets are written in different orders.
    roles: HashSet<u8>,
}

/// A change has to be stored even if this does not see it.
impl PartialEq for User {
    fn eq(&self, other: &Self) -> bool {
        self.roles == other.roles
    }
}

#[derive(Default)]
struct Old {
    users: DurableMap<Id, User>,
    admin: Durable<User>,
}

#[maelstrom::node(atomic, durable(users, admin))]
impl Old {
    #[rpc]
    fn act(&mut self, way: u8, id: Id) {
        match way {
            0 => self.users.retain(|_, _| true),
            1 => self.users.retain(|other, _| *other != id),
            2 => self.users.remove_where(|other, _| *other == id),
            3 => self.users.values_mut().for_each(|user| user.visits += 0),
            4 => _ = self.users.get_mut(&id),
            5 => _ = self.users.entry(id).or_default(),
            6 => self.users.entry(id).or_default().visits ^= 1,
            7 => self.admin.visits += 0,
            8 => self.admin = self.admin.clone(),
            _ => self.admin.visits ^= 1,
        }
    }

    #[message]
    fn visit(&mut self) {
        self.admin.visits += 1;
    }

    /// The administrator has the last id.
    fn visits(&self) -> BTreeMap<u8, u8> {
        self.users.iter().map(|(key, user)| (key.id, user.visits)).chain([(IDS, self.admin.visits)]).collect()
    }
}

/// The newer version has a further field in some keys.
fn newer_place(id: u8) -> String {
    match id {
        IDS => "admin".to_owned(),
        ..3 => format!(r#"$map/"users"/{{"id":{id},"region":1}}"#),
        _ => format!(r#"$map/"users"/{{"id":{id}}}"#),
    }
}

#[test]
fn a_record_stays_as_it_is_until_its_value_changes() {
    let newer_user = |id: u8| {
        let email = id.is_multiple_of(3).then_some("a@example.org");
        json!({"visits": 0, "roles": (0..id % 2 * 5).collect::<Vec<_>>(), "email": email})
    };
    let records: Vec<_> = (0..=IDS).map(|id| json!(["put", newer_place(id), newer_user(id)])).collect();
    let newer = disk(&json!(records).to_string());

    for seed in 0..std::env::var("CASES").map_or(100, |cases| cases.parse().unwrap()) {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut machine = Machine::started::<Old>(&newer);
        let mut unchanged: Vec<_> = (0..=IDS).collect();

        for _ in 0..20 {
            let (way, id) = (rng.random_range(0..WAYS), rng.random_range(0..IDS));
            machine.receive(json!({"type": "act", "way": way, "id": {"id": id}}));

            let changed = match way {
                6 => Some(id),
                9 => Some(IDS),
                _ => None,
            };
            let erased = changed.filter(|id| unchanged.contains(id)).and_then(|id| match id {
                ..3 => Some("key.region"),
                3 | IDS => Some("value.email"),
                _ => None,
            });

            let reply = machine.flush().remove(0);
            let said =
                reply["text"].as_str().and_then(|text| text.split("would erase `").nth(1)?.split('`').next());
            assert_eq!((said, reply["type"] == "act_ok"), (erased, erased.is_none()), "case {seed}: {reply}");

            let visits = machine.node::<Old>().visits();
            assert_eq!(Machine::started::<Old>(&machine.disk).node::<Old>().visits(), visits, "case {seed}");

            unchanged.retain(|id| visits.get(id) == Some(&0));
            for place in unchanged.iter().copied().map(newer_place) {
                assert_eq!(machine.disk.get(&place), newer.get(&place), "case {seed}");
            }
        }
    }
}

#[test]
fn a_map_that_was_one_value_is_not_split_without_its_unknown_members() {
    let with_email = |email| {
        let user = json!({"visits": 1, "roles": [], "email": email});
        disk(&json!([["put", "users", [[{"id": 1}, user]]]]).to_string())
    };

    let text = refusal::<Old>(&with_email(Some("a@example.org")));
    assert!(text.contains("this change would erase `value[][].email`"), "{text}");
    assert_eq!(Machine::started::<Old>(&with_email(None)).node::<Old>().visits()[&1], 1);
}

#[test]
fn a_reliable_message_whose_change_would_erase_a_member_stays_unacknowledged() {
    for (email, next) in [(None, 1), (Some("a@example.org"), 0)] {
        let admin = json!({"visits": 0, "roles": [], "email": email});
        let mut machine = Machine::started::<Old>(&disk(&json!([["put", "admin", admin]]).to_string()));

        let batch = json!({"type": "$reliable", "stream": 1, "first": 0, "messages": [{"type": "visit"}]});
        machine
            .engine
            .receive_str(Duration::ZERO, &json!({"src": "n2", "dest": "n1", "body": batch}).to_string());

        assert_eq!(machine.flush(), [json!({"type": "$reliable_ack", "stream": 1, "next": next})]);
        assert_eq!(machine.node::<Old>().admin.visits, next);
    }
}
