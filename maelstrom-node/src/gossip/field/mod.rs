//! [`Gossip`], a field of a node that holds a CRDT and replicates it to the other nodes.
//!
//! The field owns the state, and lends it to the gossiping part for each step. If the state lived in the part's
//! `RefCell`, a handler could not return `&self.seen` without a guard.

pub(crate) mod generated;
pub(crate) mod options;
mod unordered;

use std::{
    any::{Any, type_name},
    cell::OnceCell,
    fmt,
    hash::{Hash, Hasher},
    marker::PhantomData,
    ops::{Deref, DerefMut},
    rc::Rc,
    time::Duration,
};

use maelstrom::{
    Context, NodeId, Part, Result,
    driver_api::steps::{UnstartedGossip, is_converting, note_effect, note_refused_erasure},
};

use self::options::Options;
use crate::gossip::{
    Edit, Merge, Replica,
    gossiper::{FirstEdit, Gossiper, Setup, waiters::Goal},
    merge::{
        delta::{Delta, stable_hasher},
        edit::Place,
    },
    state::OnChange,
};

const OUTLIVES_TASKS: &str = "a field that gossips lives as long as the tasks of its node";

/// A field that holds a CRDT and is replicated by gossip, so that it converges with the same field of the
/// other nodes. The node declares it as `#[maelstrom::node(gossip(field))]`.
///
/// It dereferences to the state. Changes go through [`edit`](Self::edit), or a shorthand such as `insert`, and reach all replicas.
///
/// ```
/// use std::collections::BTreeSet;
///
/// use maelstrom::{Gossip, testing::{TestNode, json}};
///
/// #[derive(Debug, Default)]
/// struct Broadcast { seen: Gossip<BTreeSet<u64>> }
///
/// #[maelstrom::node(gossip(seen))]
/// impl Broadcast {
///     #[rpc]
///     fn broadcast(&mut self, message: u64) { self.seen.insert(message); }
///
///     #[rpc(reply(messages))]
///     fn read(&self) -> &BTreeSet<u64> { &self.seen }
/// }
///
/// let mut node = TestNode::<Broadcast>::new("n1", ["n1", "n2"]);
/// node.request(json!({"type": "broadcast", "message": 7})).unwrap();
/// assert!(node.state().seen.contains(&7));
/// ```
///
/// [Options](maelstrom::annotations::block::node::gossip) follow the field's name, as in `gossip(seen(durable, interval = 50ms))`. They
/// are `interval`, `peers`, `durable`, `on_change`, `same_role`, `timeout`, `message_bytes`, `buffer_bytes` and `rename`. The
/// [module](crate::gossip) describes the protocol and its limits.
///
/// If you write a fingerprint for the model checker, hash the `Gossip` itself and not only its state. Its `Hash` also
/// covers what the peers have acknowledged.
///
/// # Catching up
///
/// A node merges a peer's state only once all of it has arrived. Until then, it buffers that state and up to `buffer_bytes` of the
/// peer's later changes, and may do so for each peer. [`Gossip::is_caught_up`](Self::is_caught_up) can stay false while a peer
/// keeps restarting before it has sent its state.
///
/// # Upgrading gossiped types
///
/// A replica keeps and forwards every change to its gossiped fields, even if it cannot read the change. So you can safely:
///
/// - add a `Gossip` field, a field of a `Merge` struct, an enum variant, or an optional field of a value;
/// - rename a `Gossip` field with `rename = "old"`, or a field of a `Merge` struct with `#[merge(rename = "old")]`.
///
/// With `durable`, the node refuses to start if a field of a `Merge` struct has stored changes but is missing
/// from the program, and the program also adds a field or raises a `version`. That catches a forgotten
/// `rename`. So remove such a field in a release that adds nothing.
///
/// Old nodes don't see the new fields of a value. They do not see a change that uses a new variant, and keep the previous value. When
/// they remove a key from a map, that also removes the data under the key that they cannot read. Changing the type of a value is never
/// compatible.
///
/// **An old node can't overwrite a value with a field that it does not know,** unless that field has its
/// default. Nor can it overwrite a variant that it reads through `#[serde(other)]`. Setting such a
/// [`Register`](crate::gossip::Register) panics, names the field, and changes nothing. To let old nodes go on
/// writing, give a new field a `Register` of its own in a `Merge` struct. A write that a node has not
/// received, or can't read at all, counts as concurrent with the node's own write, so the later of the two
/// wins.
///
/// The same rule applies to a field that a new program has removed. Keep that field as an `Option`, and write
/// `None`. Only a migration, which is a start that raises the node's `version`, may overwrite such values.
///
/// Do not leave a busy cluster half upgraded, because old nodes keep each unreadable change until its key is removed.
#[doc(alias = "CRDT", alias = "anti-entropy")]
// `Merge` is required only where it is used. Here, it would repeat the error for a wrong `T` at each use of the field.
pub struct Gossip<T> {
    /// The CRDT. It is shared with the gossiping part, and released while the part may change it, so the node
    /// reads it without a borrow guard.
    state: OnceCell<Rc<T>>,
    /// The gossiping part. `None` until the node's `#[init]` has returned.
    part: Option<Rc<Part<Gossiper>>>,
    /// A marker that detects a field which is never started. `None` once `part` is set.
    unstarted: Option<Rc<UnstartedGossip>>,
    first_edit: Option<FirstEdit>,
}

/// The target of an edit of a field's whole state, which the gossiping part holds during the edit.
struct Whole<'c, T, G> {
    gossiper: G,
    ctx: &'c Context<Gossiper>,
    state: PhantomData<T>,
}

impl<T: 'static> Gossip<T> {
    /// Creates the field in the node's `#[init]`, with an edit that runs at each start, after any stored state has been loaded.
    ///
    /// ```
    /// # use std::collections::BTreeSet;
    /// # use maelstrom::{Context, Gossip, NodeId, testing::TestNode};
    /// struct Roll { members: Gossip<BTreeSet<NodeId>> }
    ///
    /// #[maelstrom::node(gossip(members))]
    /// impl Roll {
    ///     #[init]
    ///     fn new(ctx: &Context<Self>) -> Self {
    ///         let me = ctx.id().clone();
    ///         Roll { members: Gossip::starting_with(|mut members| { members.apply(me); }) }
    ///     }
    /// }
    ///
    /// assert!(TestNode::<Roll>::new("n1", ["n1"]).state().members.contains("n1"));
    /// ```
    pub fn starting_with(edit: impl FnOnce(Edit<'_, T>) + 'static) -> Self
    where
        T: Merge,
    {
        let first_edit: FirstEdit =
            Box::new(|gossiper, ctx| edit(Edit::new(Whole { gossiper, ctx, state: PhantomData })));

        Self { first_edit: Some(first_edit), ..Self::default() }
    }

    /// Returns an editor, through which the state is changed.
    ///
    /// # Panics
    /// If the field is not declared, or the node's `#[init]` has not returned. A change panics if its delta can't be written as JSON and
    /// read back, as with NaN, or if it would [erase another program's data](Self#upgrading-gossiped-types). It then changes nothing.
    #[track_caller]
    pub fn edit(&mut self) -> Edit<'_, T>
    where
        T: Merge,
    {
        let part = self.lend();
        Edit::new(Whole { gossiper: part.borrow_mut(), ctx: part.ctx(), state: PhantomData })
    }

    /// Sets the peers of this node. If the node has storage, they are kept across restarts.
    ///
    /// # Panics
    /// Unless the field has the option `peers = Peers::Topology`, and as [`edit`](Self::edit) does.
    #[track_caller]
    pub fn set_peers(&mut self, peers: impl IntoIterator<Item = impl Into<NodeId>>) {
        let peers = peers.into_iter().map(Into::into).collect();
        let part = self.part();

        part.borrow_mut().set_peers(part.ctx(), peers);
    }

    /// Waits until `count` replicas, this one included, have every change that this replica has now. With `durable`, they have stored it.
    ///
    /// The future borrows nothing. It waits as long as too few replicas answer, so add a timeout with
    /// [`Context::within`]. Only replicas that this node reaches directly count. From the first call on, the
    /// node keeps links to twice as many replicas as it needs, whatever the option `peers` says. These links
    /// carry changes only while a handler waits, and such changes do not wait for the `interval`.
    ///
    /// # Errors
    /// Error 13 if there are fewer members than `count`, once this replica has caught up. The changes are not undone.
    ///
    /// # Panics
    /// As [`edit`](Self::edit) does.
    #[track_caller]
    pub fn wait_for_replicas(&self, count: usize) -> impl Future<Output = Result<()>> + use<T> {
        let part = self.part();
        let mut gossiper = part.borrow_mut();

        let position = gossiper.memory.state.log.head();
        let done =
            gossiper.wait_for(part.ctx(), Goal::Replicated { position, peers: count.saturating_sub(1) });

        async move { done.await.expect(OUTLIVES_TASKS) }
    }

    /// Returns whether this replica has received, since its start, the states of all members that it can
    /// reach.
    ///
    /// Unreachable members are not waited for, but at least one member has to answer. A node that knows no
    /// other node waits four times the option `timeout`, in case other nodes know it and get in touch. Once
    /// this method has returned true, it keeps returning true.
    ///
    /// # Panics
    /// As [`edit`](Self::edit) does.
    #[track_caller]
    pub fn is_caught_up(&self) -> bool {
        self.part().borrow().memory.catch_up.is_done()
    }

    /// Waits until this replica [has caught up](Self::is_caught_up). The future borrows nothing.
    ///
    /// # Panics
    /// As [`edit`](Self::edit) does.
    #[track_caller]
    pub fn wait_until_caught_up(&self) -> impl Future<Output = ()> + use<T> {
        let part = self.part();
        let done = part.borrow_mut().wait_for(part.ctx(), Goal::CaughtUp);

        async move { done.await.expect(OUTLIVES_TASKS).expect("catching up does not fail") }
    }

    /// Returns the members to which this replica knows no working path. With `Peers::All` and
    /// `Peers::Topology`, these are its own peers whose links are broken. A link also counts as broken if the
    /// peer answers, but keeps restarting or missing changes.
    ///
    /// An idle cluster sends nothing, and so detects no failure. A node is reported about 2.5 times the option `timeout` after the first
    /// change that it misses.
    ///
    /// # Panics
    /// As [`edit`](Self::edit) does.
    #[doc(alias = "unreachable_peers", alias = "suspected_peers")]
    #[track_caller]
    pub fn away_peers(&self) -> Vec<NodeId> {
        self.part().borrow().away_peers()
    }

    /// Tells all replicas that a node has left permanently, so that they stop probing it, also after a
    /// restart.
    ///
    /// That node's changes stay in the state. If it was only cut off, it becomes a member again with its next change or restart, and gets
    /// no changes until then. It may have forgotten this node too. So this node still sends it a greeting after each start and each change,
    /// at most once in 1.5 times the option `timeout`.
    ///
    /// # Panics
    /// As [`edit`](Self::edit) does.
    #[doc(alias = "remove_peer", alias = "decommission")]
    #[track_caller]
    pub fn forget_peer(&mut self, node: impl Into<NodeId>) {
        let part = self.part();
        part.borrow_mut().forget(part.ctx(), node.into());
    }

    /// Creates the gossiping part and moves the state into it. The node starts the part next.
    pub(crate) fn prepare(&mut self, options: Options, on_change: Option<OnChange>)
    where
        T: Merge,
    {
        let view = self.state.take().expect("a field is prepared once");
        let setup = Setup { view, options, on_change, first_edit: self.first_edit.take() };

        self.part = Some(Rc::new(Part::new(setup)));
        self.unstarted = None;
    }

    #[track_caller]
    pub(crate) fn part(&self) -> &Rc<Part<Gossiper>> {
        let Some(part) = &self.part else {
            panic!(
                "this `Gossip<{}>` has not started: declare it with `#[maelstrom::node(gossip(field))]`, never replace it, and \
                 use `Gossip::starting_with` in `#[init]`",
                type_name::<T>()
            )
        };
        part
    }

    /// Returns the gossiping part, after releasing this field's reference to the state so that the part can change it.
    #[track_caller]
    pub(crate) fn lend(&mut self) -> &Rc<Part<Gossiper>> {
        if self.part.is_some() {
            self.state.take();
        }
        self.part()
    }
}

impl<T, G: Deref<Target = Gossiper>> Whole<'_, T, G> {
    /// Panics if a change would erase data that another version has written. Only a migration may do that.
    fn refuse_erasure(&self, delta: &Delta) {
        if let Some((write, path)) = self.gossiper.memory.state.store.erased_path(delta)
            && !is_converting(self.ctx)
        {
            note_refused_erasure(self.ctx, write.0);
            panic!(
                "a change of the gossiped field `{}` would erase `{path}`, which this program does not know: run the program \
                 that has written it, or give the type that field or variant",
                self.gossiper.options.field
            );
        }
    }
}

impl<T: Merge, G: DerefMut<Target = Gossiper>> Place<T> for Whole<'_, T, G> {
    fn get(&self) -> Option<&T> {
        let state: &dyn Any = &**self.gossiper.memory.state.store.view();
        state.downcast_ref()
    }

    fn apply(&mut self, delta: T::Delta) -> bool {
        note_effect(self.ctx);

        // The delta is merged from its JSON form, so this replica gets exactly what the other replicas get.
        let written = Delta::checked(&delta).and_then(|delta| {
            self.refuse_erasure(&delta);
            self.gossiper.write(self.ctx, delta).map_err(|error| error.to_string())
        });

        written.unwrap_or_else(|error| {
            panic!("a change of a `{}` cannot be serialized to JSON and read back: {error}", type_name::<T>())
        })
    }

    fn check_write(&self, delta: T::Delta) {
        if let Ok(delta) = Delta::checked(&delta) {
            self.refuse_erasure(&delta);
        }
    }

    fn replica(&self) -> Replica {
        self.gossiper.memory.me.clone()
    }

    fn is_partial(&self) -> bool {
        self.gossiper.memory.state.store.is_partial()
    }

    fn unix_time(&self) -> Duration {
        self.ctx.unix_time()
    }
}

impl<T: Default> Default for Gossip<T> {
    fn default() -> Self {
        let unstarted = Some(UnstartedGossip::note(type_name::<T>()));
        Self { state: OnceCell::from(Rc::default()), part: None, unstarted, first_edit: None }
    }
}

impl<T: 'static> Deref for Gossip<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.state.get_or_init(|| {
            let state: Rc<dyn Any> = self.part().borrow().memory.state.store.view().clone();
            state.downcast().expect("it is the state that was lent")
        })
    }
}

/// Formats the state. The flag `-` adds a hash of the protocol's own state, by which the model checker
/// distinguishes states.
impl<T: fmt::Debug + 'static> fmt::Debug for Gossip<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state: &T = self;
        let Some(part) = self.part.as_ref().filter(|_| f.sign_minus()) else { return state.fmt(f) };

        // As text, it would take half the time of a model check.
        let mut hasher = stable_hasher();
        part.borrow().memory.hash(&mut hasher);
        (state, hasher.finish()).fmt(f)
    }
}

/// Hashes the state, together with the gossip protocol's own state.
impl<T: Hash + 'static> Hash for Gossip<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        T::hash(self, hasher);

        if let Some(part) = &self.part {
            part.borrow().memory.hash(hasher);
        }
    }
}
