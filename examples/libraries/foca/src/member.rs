//! The node. Each handler passes one input to the library, which calls back to send, to set timers and to notify.

use std::{borrow::Borrow, collections::BTreeSet, fmt, mem, num::NonZeroU32, time::Duration};

use maelstrom::{Bytes, Context, Error, NodeId, Result, rand::RngExt};

use super::{
    Notification, Rng, SeedableRng,
    foca::{Codec, Config, Foca, Header, Message, NoCustomBroadcast, PostcardCodec, Runtime, Timer},
};
use crate::{Id, Identities};

/// A member with the library's configuration for a local network.
pub struct Member {
    foca: Foca<Id, PostcardCodec, Rng, NoCustomBroadcast>,
    seen: Seen,
    /// How many `TurnUndead` it sent in the last full second.
    turn_undead_per_s: u32,
}

/// What the library has told and sent since the node started.
#[derive(Debug, Default)]
struct Seen {
    /// The nodes that were ever up.
    met: BTreeSet<NodeId>,
    declared_down: BTreeSet<Id>,
    standing: Standing,
    /// How many `TurnUndead` it has sent in this second.
    turn_undead: u32,
}

/// What the library knows of the node's own identity.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Standing {
    /// No active member is known to have accepted it.
    #[default]
    Joining,
    Active,
    /// The member was declared down, and can't renew its identity.
    Defunct,
}

#[maelstrom::node]
impl Member {
    #[init]
    fn new(ctx: &Context<Self>, identities: Identities) -> Result<Self> {
        let starts = ctx.storage().get("starts")?.unwrap_or(0) + 1;
        ctx.storage().put("starts", &starts)?;
        let id = Id::new(ctx.id(), starts, identities)?;

        let size =
            u32::try_from(ctx.node_ids().len()).and_then(NonZeroU32::try_from).map_err(Error::crash)?;
        let rng = Rng::seed_from_u64(ctx.rng().random());
        let foca = Foca::new(id, Config::new_lan(size), rng, PostcardCodec);
        Ok(Self { foca, seen: Seen::default(), turn_undead_per_s: 0 })
    }

    /// Joining is up to the application. The library talks only to members that it knows, and only while it is active.
    #[every(1s, jitter = 200ms)]
    fn join(&mut self, ctx: &Context<Self>) -> Result<()> {
        if self.is_defunct() {
            return Ok(());
        }

        for other in ctx.others() {
            if self.seen.standing == Standing::Joining || !self.seen.met.contains(other) {
                let host = Host { ctx, seen: &mut self.seen };
                self.foca.announce(Id::any_of(other)?, host).map_err(Error::crash)?;
            }
        }
        Ok(())
    }

    #[message]
    fn swim(&mut self, ctx: &Context<Self>, _kind: &str, packet: Bytes) -> Result<()> {
        self.foca.handle_data(&packet, Host { ctx, seen: &mut self.seen }).map_err(Error::crash)
    }

    #[event]
    fn timer(&mut self, ctx: &Context<Self>, timer: Timer<Id>) -> Result<()> {
        self.foca.handle_timer(timer, Host { ctx, seen: &mut self.seen }).map_err(Error::crash)
    }

    #[every(1s)]
    fn measure(&mut self) {
        self.turn_undead_per_s = mem::take(&mut self.seen.turn_undead);
    }

    #[status]
    fn status(&self) -> String {
        format!("{:?} as {:?}, sees {}", self.seen.standing, self.id(), self.foca.num_members())
    }
}

/// What tests look at.
impl Member {
    /// Returns the present identity.
    pub fn id(&self) -> Id {
        *self.foca.identity()
    }

    /// Whether it believes that it was declared down, and can't rejoin.
    pub fn is_defunct(&self) -> bool {
        self.seen.standing == Standing::Defunct
    }

    /// Returns the identities that it takes for active, with its own.
    pub fn view(&self) -> BTreeSet<Id> {
        self.foca.iter_members().map(|member| *member.id()).chain([self.id()]).collect()
    }

    /// Whether it has considered this identity down at any time since it started.
    pub fn has_declared_down(&self, id: Id) -> bool {
        self.seen.declared_down.contains(&id)
    }

    /// Returns how often in the last full second it told a member that it is down.
    pub fn turn_undead_per_s(&self) -> u32 {
        self.turn_undead_per_s
    }
}

/// What the library calls back during one input.
struct Host<'a> {
    ctx: &'a Context<Member>,
    seen: &'a mut Seen,
}

impl Runtime<Id> for Host<'_> {
    fn submit_after(&mut self, timer: Timer<Id>, delay: Duration) {
        self.ctx.after(delay, MemberEvent::Timer { timer });
    }

    fn send_to(&mut self, to: Id, data: &[u8]) {
        let header: Header<Id> = PostcardCodec.decode_header(data).expect("the library has encoded it");
        if header.message == Message::TurnUndead {
            self.seen.turn_undead += 1;
        }

        let Header { src, src_incarnation, message, .. } = header;
        let kind: String = format!("{message:?}").chars().take_while(char::is_ascii_alphabetic).collect();
        let packet =
            Bytes::new(data).described(format_args!("{src:?} to {to:?}, incarnation {src_incarnation}"));
        self.ctx.peer(to.node()).swim(&kind, packet);
    }

    /// Old versions pass identities by value, and new ones by reference. They also have fewer notifications.
    #[allow(unreachable_patterns, clippy::match_wildcard_for_single_variants)]
    fn notify(&mut self, notification: Notification<'_>) {
        maelstrom::log!(self.ctx, "{notification:?}");

        match notification {
            Notification::MemberUp(id) => _ = self.seen.met.insert(id.node()),
            Notification::MemberDown(id) => _ = self.seen.declared_down.insert(*Borrow::<Id>::borrow(&id)),
            Notification::Idle | Notification::Rejoin(_) => self.seen.standing = Standing::Joining,
            Notification::Active => self.seen.standing = Standing::Active,
            Notification::Defunct => self.seen.standing = Standing::Defunct,
            _ => {}
        }
    }
}

/// For reports. It marks its omissions, or the model checker would merge states that differ within the library.
impl fmt::Debug for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Member")
            .field("id", &self.id())
            .field("view", &self.view())
            .field("declared_down", &self.seen.declared_down)
            .field("standing", &self.seen.standing)
            .field("turn_undead_per_s", &self.turn_undead_per_s)
            .finish_non_exhaustive()
    }
}
