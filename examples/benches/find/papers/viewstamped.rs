//! Viewstamped Replication: B. Liskov and J. Cowling, "Viewstamped Replication Revisited", 2012, sections 4.1, 4.2 and 5.2.
//!
//! Unlike in the paper, a replica that has missed a view keeps its log until it has the new one.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{Context, Error, NodeId, Result, oneshot};

use super::majority;
use crate::reported::store::{Client, Command, Store, no_leader};

/// The time without a primary after which a replica begins the next view change.
const SILENCE: Duration = Duration::from_millis(400);

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Mistake {
    /// A new primary takes the longest log, and not that of the latest view.
    TakesLongestLog,
    /// A replica that has begun a view change still prepares what the old primary sends.
    PreparesDuringChange,
    /// A replica that has missed the start of a view enters it with its own log.
    KeepsLog,
    /// A late `start_view` replaces the log of a replica that already works in that view.
    StartsTwice,
}

type View = usize;
type Ctx = Context<Replica>;

pub(crate) struct Replica {
    state: RefCell<State>,
}

#[derive(Default)]
struct State {
    mistake: Option<Mistake>,
    view: View,
    /// Whether the view has this replica as its primary. It is for the status, which has no context.
    owns_view: bool,
    /// The last view in which its status was normal.
    last_normal: View,
    log: Vec<Command>,
    /// The number of commands that the store has.
    commit: usize,
    store: Store,
    heard: Duration,
    round: Round,
}

/// What a replica collects in one view.
#[derive(Default)]
struct Round {
    changers: BTreeSet<NodeId>,
    /// The last normal view and the log of each replica that has sent them.
    logs: BTreeMap<NodeId, (View, Vec<Command>)>,
    /// The number of commands that each backup has prepared.
    prepared: BTreeMap<NodeId, usize>,
    clients: BTreeMap<usize, Client>,
}

#[maelstrom::node]
impl Replica {
    #[init]
    fn new(ctx: &Context<Self>, mistake: Option<Mistake>) -> Self {
        let owns_view = primary(ctx, 0) == ctx.id();
        Self { state: RefCell::new(State { mistake, owns_view, ..State::default() }) }
    }

    #[status]
    fn status(&self) -> String {
        let state = self.state.borrow();
        let role = if state.view > state.last_normal {
            format!("changing to view {}, last normal {}", state.view, state.last_normal)
        } else if state.owns_view {
            format!("primary, view {}", state.view)
        } else {
            format!("backup, view {}", state.view)
        };

        format!("{role}, log {}, commit {}", state.log.len(), state.commit)
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>, key: u64) -> Result<u64> {
        self.serve(ctx, Command::Read { key }).await
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, key: u64, value: u64) -> Result<()> {
        self.serve(ctx, Command::Write { key, value }).await.map(drop)
    }

    #[rpc]
    async fn cas(&self, ctx: &Context<Self>, key: u64, from: u64, to: u64) -> Result<()> {
        self.serve(ctx, Command::Cas { key, from, to }).await.map(drop)
    }

    async fn serve(&self, ctx: &Context<Self>, command: Command) -> Result<u64> {
        let (client, answer) = oneshot::channel();
        self.state.borrow_mut().request(ctx, command, client)?;
        answer.await.map_err(|_| Error::timeout("the view has changed"))?
    }

    /// The commands from the place `first` on. Without any, it is the paper's `COMMIT`.
    #[message]
    fn prepare(&self, ctx: &Context<Self>, view: View, first: usize, commands: Vec<Command>, commit: usize) {
        let state = &mut *self.state.borrow_mut();
        let is_excused = view == state.last_normal && state.makes(Mistake::PreparesDuringChange);
        if view < state.view && !is_excused {
            return;
        }

        if view > state.last_normal && state.makes(Mistake::KeepsLog) {
            state.enter(ctx, view);
            state.last_normal = view;
        }
        if view > state.last_normal || first > state.log.len() {
            return ctx.peer(ctx.sender()).get_state(view);
        }

        let known = state.log.len() - first;
        state.log.extend(commands.into_iter().skip(known));
        state.acknowledge(ctx, view, commit);
    }

    #[message]
    fn prepared(&self, ctx: &Context<Self>, view: View, length: usize) {
        let state = &mut *self.state.borrow_mut();
        if view != state.view || !state.is_primary(ctx) {
            return;
        }

        let known = state.round.prepared.entry(ctx.sender().clone()).or_default();
        *known = length.max(*known);

        let holders = 1 + state.round.prepared.values().filter(|other| **other >= length).count();
        if holders >= majority(ctx) {
            state.execute(length);
        }
    }

    #[message]
    fn start_view_change(&self, ctx: &Context<Self>, view: View) {
        let state = &mut *self.state.borrow_mut();
        if !state.joins_change(ctx, view) {
            return;
        }

        let is_new = state.round.changers.insert(ctx.sender().clone());
        if is_new && state.round.changers.len() + 1 == majority(ctx) && primary(ctx, view) != ctx.id() {
            ctx.peer(primary(ctx, view)).do_view_change(view, state.last_normal, state.log.clone());
        }
    }

    #[message]
    fn do_view_change(&self, ctx: &Context<Self>, view: View, last_normal: View, log: Vec<Command>) {
        let state = &mut *self.state.borrow_mut();
        if !state.joins_change(ctx, view) {
            return;
        }

        state.round.logs.insert(ctx.sender().clone(), (last_normal, log));
        if state.round.logs.len() + 1 < majority(ctx) {
            return;
        }

        let own = (state.last_normal, std::mem::take(&mut state.log));
        let logs = std::mem::take(&mut state.round.logs).into_values().chain([own]);
        let best = if state.makes(Mistake::TakesLongestLog) {
            logs.max_by_key(|(_, log)| log.len())
        } else {
            logs.max_by_key(|(view, log)| (*view, log.len()))
        };

        state.log = best.expect("its own log is among them").1;
        state.last_normal = view;
        ctx.peers(ctx.others()).start_view(view, state.log.clone(), state.commit);
    }

    #[message]
    fn start_view(&self, ctx: &Context<Self>, view: View, log: Vec<Command>, commit: usize) {
        let state = &mut *self.state.borrow_mut();
        if view > state.last_normal || state.makes(Mistake::StartsTwice) {
            state.take_log(ctx, view, log, commit);
        }
    }

    #[message]
    fn get_state(&self, ctx: &Context<Self>, view: View) {
        let state = self.state.borrow();
        if view == state.view && state.is_primary(ctx) {
            ctx.peer(ctx.sender()).new_state(view, state.log.clone(), state.commit);
        }
    }

    #[message]
    fn new_state(&self, ctx: &Context<Self>, view: View, log: Vec<Command>, commit: usize) {
        let state = &mut *self.state.borrow_mut();
        if view > state.last_normal || log.len() > state.log.len() {
            state.take_log(ctx, view, log, commit);
        }
    }

    #[every(100ms)]
    fn tick(&self, ctx: &Context<Self>) {
        let state = &mut *self.state.borrow_mut();

        if state.is_primary(ctx) {
            ctx.peers(ctx.others()).prepare(state.view, state.log.len(), Vec::new(), state.commit);
        } else if ctx.now() >= state.heard + SILENCE {
            state.joins_change(ctx, state.view + 1);
        }
    }
}

impl State {
    fn makes(&self, mistake: Mistake) -> bool {
        self.mistake == Some(mistake)
    }

    fn is_primary(&self, ctx: &Ctx) -> bool {
        self.view == self.last_normal && primary(ctx, self.view) == ctx.id()
    }

    fn enter(&mut self, ctx: &Ctx, view: View) {
        self.view = view;
        self.owns_view = primary(ctx, view) == ctx.id();
        self.heard = ctx.now();
        self.round = Round::default();
    }

    /// Begins the change to a view, if that is a later one. Returns whether the change is under way.
    fn joins_change(&mut self, ctx: &Ctx, view: View) -> bool {
        if view > self.view {
            self.enter(ctx, view);
            ctx.peers(ctx.others()).start_view_change(view);
        }
        view == self.view && view > self.last_normal
    }

    fn take_log(&mut self, ctx: &Ctx, view: View, log: Vec<Command>, commit: usize) {
        if view < self.view {
            return;
        }

        self.enter(ctx, view);
        self.last_normal = view;
        self.log = log;
        self.acknowledge(ctx, view, commit);
    }

    fn acknowledge(&mut self, ctx: &Ctx, view: View, commit: usize) {
        if view == self.view {
            self.heard = ctx.now();
        }

        self.execute(commit);
        ctx.peer(ctx.sender()).prepared(view, self.log.len());
    }

    fn request(&mut self, ctx: &Ctx, command: Command, client: Client) -> Result<()> {
        if !self.is_primary(ctx) {
            return Err(no_leader());
        }

        ctx.peers(ctx.others()).prepare(self.view, self.log.len(), vec![command], self.commit);
        self.round.clients.insert(self.log.len(), client);
        self.log.push(command);
        Ok(())
    }

    fn execute(&mut self, commit: usize) {
        while self.commit < commit.min(self.log.len()) {
            let answer = self.store.apply(self.log[self.commit]);
            if let Some(client) = self.round.clients.remove(&self.commit) {
                let _ = client.send(answer);
            }
            self.commit += 1;
        }
    }
}

fn primary(ctx: &Ctx, view: View) -> &NodeId {
    &ctx.node_ids()[view % ctx.node_ids().len()]
}
