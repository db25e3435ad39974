//! User profiles, and which users follow each other.

use maelstrom::index::Indexed;

use crate::{
    Conduit, Result,
    api::{Id, Profile, Refusal},
    users::User,
};

#[maelstrom::handlers]
impl Conduit {
    /// Returns what others see of a user.
    #[rpc(typed_error, reply(profile))]
    fn profile(&self, token: Option<&str>, username: &str) -> Result<Profile> {
        Ok(self.profile_of(self.user_id(username)?, self.viewer(token)))
    }

    /// Adds an author to the caller's feed, or removes them.
    #[rpc(typed_error, reply(profile))]
    fn follow(&mut self, token: &str, username: &str, following: bool) -> Result<Profile> {
        let caller = self.caller(token)?;
        let author = self.user_id(username)?;

        if following {
            self.follows.insert((caller, author), ());
        } else {
            self.follows.remove(&(caller, author));
        }
        Ok(self.profile_of(author, Some(caller)))
    }

    pub(crate) fn user_id(&self, username: &str) -> Result<Id> {
        self.users.by(User::username).first(username).copied().ok_or_else(|| Refusal::missing("profile"))
    }

    pub(crate) fn profile_of(&self, id: Id, viewer: Option<Id>) -> Profile {
        let User { username, bio, image, .. } = self.users[&id].clone();
        let following = viewer.is_some_and(|viewer| self.follows.contains_key(&(viewer, id)));

        Profile { username, bio, image, following }
    }
}
