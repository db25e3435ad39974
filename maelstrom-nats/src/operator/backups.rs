//! Takes a backup from the leader, and loads one into a new cluster.

use std::path::Path;

use maelstrom::{Error, NodeId, Result};
use maelstrom_admin::{BackupChunk, BeginBackup, BootstrapOptions, LoadBackup, ReadBackup};
use serde_json::value::{RawValue, to_raw_value};

use super::{
    Operator, RETRY_TIMEOUT,
    backup_file::{Header, Reader, Summary, Writer},
};
use crate::report::unix_millis;

/// A chunk of a restoration ends after this many bytes.
const CHUNK_BYTES: usize = 256 << 10;

impl Operator {
    /// The file has all writes that were acknowledged before the call. It appears whole, or not at all.
    pub(crate) async fn backup(&self, path: &Path) -> Result<Summary> {
        Writer::check_is_free(path)?;
        let mut known_leader = Some(self.leader().await?);

        // A failover costs the chunks so far, since another member has no copy of that moment.
        self.retry(RETRY_TIMEOUT, async || {
            let leader = match known_leader.take() {
                Some(leader) => leader.node,
                None => self.leader().await?.node,
            };
            let begun = self.call(&leader, &BeginBackup {}).await?;
            let mut file = Writer::create(path, &Header::new(self.subjects.service(), begun.generation))?;

            for number in 0..begun.chunks {
                let chunk = self.call(&leader, &ReadBackup { backup: begun.backup, number }).await?;
                let records: Vec<&RawValue> = serde_json::from_str(chunk.records.get())?;

                records.into_iter().try_for_each(|record| file.add(record))?;
            }
            file.finish()
        })
        .await
    }

    /// Bootstraps a cluster with the data of a file, or goes on with an interrupted restoration of the same file.
    pub(crate) async fn restore(&self, path: &Path) -> Result<(Summary, Vec<NodeId>)> {
        let (header, summary) = Reader::verify(path)?;
        // Chunks are known by their numbers, so their size belongs to the name.
        let backup = format!("{}-{}-{CHUNK_BYTES}", summary.crc32, summary.records);

        let roll = self.retry(RETRY_TIMEOUT, async || self.call_the_roll().await).await?;
        let awaited = roll.0.iter().find_map(|report| report.in_cluster()?.awaited_backup.as_ref());

        if awaited != Some(&backup) {
            // The clock orders two restorations of one file.
            let generation = unix_millis().max(header.generation.saturating_add(1));
            self.bootstrap(&BootstrapOptions { generation, origin: None, backup: Some(backup.clone()) })
                .await?;
        }

        let loaded = self.load(path, &backup, &summary).await;
        loaded
            .map_err(|error| error.context("the restoration is incomplete; repeat the command to go on"))?;
        Ok((summary, self.members_once_serving().await?))
    }

    async fn load(&self, path: &Path, backup: &str, verified: &Summary) -> Result<()> {
        let (_, mut file) = Reader::open(path)?;
        let mut leader = self.leader().await?.node;

        for number in 0.. {
            let (records, end) = file.next_chunk(CHUNK_BYTES)?;
            if end.as_ref().is_some_and(|summary| summary != verified) {
                return Err(Error::abort(format_args!("{} has changed meanwhile", path.display())));
            }

            let records = to_raw_value(&records)?;
            let chunk = BackupChunk { backup: backup.to_owned(), number, records, is_last: end.is_some() };
            let request = LoadBackup { chunk };

            self.retry(RETRY_TIMEOUT, async || {
                let reply = self.call(&leader, &request).await;
                if reply.is_err() {
                    leader = self.leader().await?.node;
                }
                reply
            })
            .await?;

            if end.is_some() {
                break;
            }
        }
        Ok(())
    }
}
