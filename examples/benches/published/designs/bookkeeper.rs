//! A log of BookKeeper ledgers, with two writers, three bookies and a metadata store. The write quorum is 3, and the ack quorum 2.
//!
//! **The bug:** only the first request of a recovery fences the ledger. A bookie that has missed it can deny having an entry, and
//! then accept that entry from the old writer. So the ledger is closed below an acknowledged entry. See J. Vanlightly,
//! issue 2614 of apache/bookkeeper.
//!
//! **The fix:** the reads of a recovery fence, too.

use std::{collections::BTreeSet, mem};

use maelstrom::{Context, Durable, DurableMap, Error, Handle, Result};
use maelstrom_workbench::{ClusterView, Simulation, nemesis::Nemesis};

use super::Variant;

/// Any two of the three bookies, so all quorums intersect.
const QUORUM: usize = 2;
const METADATA: &str = "metadata0";

type LedgerId = usize;
type EntryId = u64;

/// The metadata store, which stands for ZooKeeper.
#[derive(Debug, Default, Hash)]
struct Metadata {
    /// The length of each closed ledger. The next ledger is open.
    closed: Durable<Vec<u64>>,
}

#[maelstrom::node(not_atomic, durable(closed))]
impl Metadata {
    /// Returns the ledger that is open.
    #[rpc(reply(ledger))]
    fn open_ledger(&self) -> LedgerId {
        self.closed.len()
    }

    /// Closes a ledger, and gives the next one to the caller.
    #[rpc]
    fn close(&mut self, ledger: LedgerId, length: u64) -> Result<()> {
        if ledger != self.closed.len() {
            return Err(Error::abort("it is closed already"));
        }

        self.closed.push(length);
        Ok(())
    }
}

/// A storage server.
#[derive(Debug, Default, Hash)]
struct Bookie {
    /// The value of each entry, and the number of entries that its writer had confirmed.
    entries: DurableMap<(LedgerId, EntryId), (u64, u64)>,
    /// The ledgers to which only a recovery may add.
    fenced: Durable<BTreeSet<LedgerId>>,
}

#[maelstrom::node(not_atomic, durable(entries, fenced))]
impl Bookie {
    #[rpc]
    fn add(
        &mut self,
        ledger: LedgerId,
        entry: EntryId,
        value: u64,
        confirmed: u64,
        recovery: bool,
    ) -> Result<()> {
        if self.fenced.contains(&ledger) && !recovery {
            return Err(Error::abort("the ledger is fenced"));
        }

        self.entries.insert((ledger, entry), (value, confirmed));
        Ok(())
    }

    /// Fences a ledger, and returns how many of its entries are known to be confirmed.
    #[rpc(reply(confirmed))]
    fn fence(&mut self, ledger: LedgerId) -> u64 {
        self.fenced.insert(ledger);

        let entries = self.entries.range((ledger, 0)..(ledger + 1, 0));
        entries.map(|(_, (_, confirmed))| *confirmed).max().unwrap_or(0)
    }

    #[rpc(reply(value))]
    fn read(&mut self, ledger: LedgerId, entry: EntryId, fence: bool) -> Option<u64> {
        if fence {
            self.fenced.insert(ledger);
        }
        self.entries.get(&(ledger, entry)).map(|(value, _)| *value)
    }
}

/// BookKeeper's client, which appends to its own ledger, or takes the log over from the other writer.
#[derive(Debug, Default, Hash)]
pub(crate) struct Writer {
    variant: Variant,
    /// Tells a restart from the first start.
    started: Durable<bool>,
    /// Whether it believes that it owns `ledger`.
    owns: bool,
    /// Whether an append or a recovery is running.
    busy: bool,
    ledger: LedgerId,
    /// The number of entries of `ledger` that an ack quorum has stored.
    confirmed: u64,
}

#[maelstrom::node(not_atomic, durable(started))]
impl Writer {
    #[init]
    fn new(variant: Variant) -> Self {
        Self { variant, ..Self::default() }
    }

    /// The first ledger belongs to n0, until a restart makes it forget what it has written.
    #[loaded]
    fn start(&mut self, ctx: &Context<Self>) {
        self.owns = ctx.id() == "n0" && !*self.started;
        *self.started = true;
    }

    #[status]
    fn status(&self) -> String {
        if self.owns { format!("writes ledger {}", self.ledger) } else { "idle".into() }
    }

    #[rpc(reply(ledger, entry))]
    async fn append(node: &Handle<Self>, ctx: &Context<Self>, value: u64) -> Result<(LedgerId, EntryId)> {
        let (ledger, entry) = node.with(Self::begin_append)?;

        // Appends do not overlap, so all earlier entries are confirmed.
        let confirmed = entry;
        let bookies = ctx.peers_as::<Bookie>(ctx.nodes_of("bookie"));
        let is_stored = bookies.add(ledger, entry, value, confirmed, false).quorum(QUORUM).await.is_ok();

        node.with(|writer| writer.end_append(is_stored))?;
        Ok((ledger, entry))
    }

    /// Recovers and closes the open ledger, and so becomes the owner of the next one.
    #[rpc]
    async fn take_over(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        let was_busy = node.with(|writer| mem::replace(&mut writer.busy, true));
        if was_busy {
            return Err(Error::temporarily_unavailable("busy"));
        }

        let variant = node.with(|writer| writer.variant);
        let closed = Self::recover(ctx, variant).await;
        node.with(|writer| writer.end_recovery(closed))
    }

    /// Fences the open ledger, finds its end, and closes it there. Returns that ledger.
    async fn recover(ctx: &Context<Self>, variant: Variant) -> Result<LedgerId> {
        let bookies = || ctx.peers_as::<Bookie>(ctx.nodes_of("bookie"));
        let ledger = ctx.peer_as::<Metadata>(METADATA).open_ledger().await?;

        let replies = bookies().fence(ledger).quorum(QUORUM).await?;
        let confirmed = replies.into_iter().map(|(_, confirmed)| confirmed).max().unwrap_or(0);

        // BUG: unless the reads fence, a bookie that has missed the `fence` can deny an entry and accept it later.
        let reads_fence = variant == Variant::Fixed;

        // One copy recovers an entry. A quorum of denials shows that it has no ack quorum.
        let mut length = confirmed;
        loop {
            let replies = bookies().read(ledger, length, reads_fence).quorum(QUORUM).await?;
            let Some(value) = replies.into_iter().find_map(|(_, value)| value) else { break };

            bookies().add(ledger, length, value, confirmed, true).quorum(QUORUM).await?;
            length += 1;
        }

        ctx.peer_as::<Metadata>(METADATA).close(ledger, length).await?;
        Ok(ledger)
    }

    /// Returns where the next entry goes.
    fn begin_append(&mut self) -> Result<(LedgerId, EntryId)> {
        if !self.owns || self.busy {
            return Err(Error::temporarily_unavailable("busy, or without a ledger"));
        }

        self.busy = true;
        Ok((self.ledger, self.confirmed))
    }

    /// Without an ack quorum, the writer gives up its ledger: only a recovery can settle whether the entry exists.
    fn end_append(&mut self, is_stored: bool) -> Result<()> {
        self.busy = false;
        self.owns = is_stored;
        if !is_stored {
            return Err(Error::crash("no ack quorum"));
        }

        self.confirmed += 1;
        Ok(())
    }

    fn end_recovery(&mut self, closed: Result<LedgerId>) -> Result<()> {
        self.busy = false;
        self.owns = closed.is_ok();
        let closed = closed.map_err(|_| Error::crash("the recovery failed"))?;

        self.ledger = closed + 1;
        self.confirmed = 0;
        Ok(())
    }
}

/// Returns the test: both writers append, and now and then take the log over.
pub(crate) fn cluster(variant: Variant) -> Simulation<Writer> {
    Simulation::<Writer>::without_model()
        .nodes(2)
        .config(move |_| variant)
        .role::<Bookie>("bookie", 3)
        .role::<Metadata>("metadata", 1)
        .load(|writer, random| match random.below(4) {
            0 => writer.take_over().into(),
            _ => writer.append(random.below(1000)).into(),
        })
        .always_in_cluster("a closed ledger has each confirmed entry", has_each_confirmed_entry)
        .nemesis(Nemesis::partitions())
        .survives([
            Nemesis::kills(),
            Nemesis::pauses(),
            Nemesis::loss(),
            Nemesis::duplication(),
            Nemesis::reordering(),
        ])
}

fn has_each_confirmed_entry(cluster: ClusterView<'_>) -> bool {
    cluster.states::<Metadata>().all(|(_, metadata)| {
        cluster.states::<Writer>().all(|(_, writer)| {
            let closed_length = metadata.closed.get(writer.ledger);
            closed_length.is_none_or(|length| writer.confirmed <= *length)
        })
    })
}
