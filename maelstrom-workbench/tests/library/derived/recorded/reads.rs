//! Tests that a golden file detects a read that has lost a condition, and warns of the call sequences that it
//! leaves out.

#![allow(clippy::needless_pass_by_value, reason = "these are handlers")]

use std::{cell::Cell, collections::HashSet};

use maelstrom::{Durable, DurableMap, Error, Result};

use super::{File, panic_of, recording};

#[derive(Clone, Copy, PartialEq)]
enum Condition {
    Receiver,
    Unread,
    Name,
}

thread_local! {
    static LOST: Cell<Option<Condition>> = const { Cell::new(None) };
}

fn passes(condition: Condition, holds: bool) -> bool {
    holds || LOST.get() == Some(condition)
}

#[derive(Default)]
struct Post {
    users: DurableMap<u64, String>,
    /// The receiver of each letter, and whether it is unread.
    letters: DurableMap<u64, (u64, bool)>,
    last: Durable<u64>,
}

#[maelstrom::node(atomic, durable(users, letters, last))]
impl Post {
    #[rpc(reply(user))]
    fn register(&mut self, name: String) -> u64 {
        *self.last += 1;
        self.users.insert(*self.last, name);
        *self.last
    }

    #[rpc(reply(letter))]
    fn send(&mut self, user: u64) -> Result<u64> {
        self.users.get(&user).ok_or(Error::key_does_not_exist("no such user"))?;
        *self.last += 1;
        self.letters.insert(*self.last, (user, true));
        Ok(*self.last)
    }

    #[rpc]
    fn open(&mut self, letter: u64) -> Result<()> {
        self.letters.get_mut(&letter).ok_or(Error::key_does_not_exist("no such letter"))?.1 = false;
        Ok(())
    }

    #[rpc(reply(count))]
    fn unread(&self, user: u64) -> Result<usize> {
        self.users.get(&user).ok_or(Error::key_does_not_exist("no such user"))?;

        let own = self.letters.values().filter(|(to, _)| passes(Condition::Receiver, *to == user));
        Ok(own.filter(|(_, is_unread)| passes(Condition::Unread, *is_unread)).count())
    }

    #[rpc(reply(users))]
    fn find(&self, name: String) -> Vec<u64> {
        self.users.iter().filter(|(_, it)| passes(Condition::Name, **it == name)).map(|(id, _)| *id).collect()
    }
}

#[test]
fn a_read_that_loses_a_condition_fails() {
    let Some(recording) = recording::<Post>(None) else { return };
    assert!(recording.has_passed && !recording.said.contains("warning"), "{}", recording.said);

    let file = File::with(recording.text.as_deref());
    file.check::<Post>();

    for condition in [Condition::Receiver, Condition::Unread, Condition::Name] {
        LOST.set(Some(condition));
        let failure = panic_of(|| file.check::<Post>());
        assert!(failure.contains("Post differs from"), "{failure}");
    }
}

#[derive(Default)]
struct Room {
    members: Durable<HashSet<bool>>,
    visits: Durable<u64>,
}

#[maelstrom::node(atomic, durable(members, visits))]
impl Room {
    #[rpc]
    fn join(&mut self, is_guest: bool) {
        self.members.insert(is_guest);
    }

    #[rpc]
    fn visit(&mut self) {
        *self.visits += 1;
    }
}

#[test]
fn a_random_order_is_a_warning_with_the_handler_and_the_remedy() {
    let Some(recording) = recording::<Room>(None) else { return };
    assert!(recording.has_passed);

    for part in ["in which `join` replies or stores a list in a random order", "`BTreeSet`"] {
        assert!(recording.said.contains(part), "{}", recording.said);
    }
}
