//! openraft's log storage: the vote, the entries and the commit index, in memory and in the write-ahead log.

use crate::options::Options;
use crate::types::{Entry, LogId, SnapshotMeta, Stored, Types, Vote};
use crate::wal::{Record, Wal};
use openraft::storage::{LogFlushed, RaftLogStorage};
use openraft::{LogState, RaftLogReader, StorageIOError};
use splitbrain::prelude::Fact;
use splitbrain::tokio::claim;
use std::collections::BTreeMap;
use std::io;
use std::ops::RangeBounds;
use tokio::sync::watch;

/// The result of all records so far.
#[derive(Default)]
struct Content {
    vote: Option<Vote>,
    entries: BTreeMap<u64, Entry>,
    purged: Option<LogId>,
    committed: Option<LogId>,
    snapshot: Option<(SnapshotMeta, Vec<u8>)>,
}

impl Content {
    fn add(&mut self, record: Record) {
        match record {
            Record::Vote(vote) => self.vote = Some(vote),
            Record::Entry(entry) => drop(self.entries.insert(entry.log_id.index, entry)),
            Record::Truncate(from) => drop(self.entries.split_off(&from)),
            Record::Purge(last) => {
                self.entries = self.entries.split_off(&(last.index + 1));
                self.purged = Some(last);
            }
            Record::Commit(last) => self.committed = last,
            // The node can install a newer snapshot while it still builds its own.
            Record::Snapshot(meta, _) if meta.last_log_id < self.end_of_snapshot() => {}
            Record::Snapshot(meta, data) => self.snapshot = Some((meta, data)),
        }
    }

    fn end_of_snapshot(&self) -> Option<LogId> {
        self.snapshot.as_ref()?.0.last_log_id
    }
}

#[derive(Clone)]
pub struct LogStore {
    content: watch::Sender<Content>,
    wal: Wal,
    options: Options,
}

impl LogStore {
    pub async fn open(options: Options) -> io::Result<LogStore> {
        let (wal, records) = Wal::open().await?;
        let mut content = Content::default();
        records.into_iter().for_each(|record| content.add(record));
        Ok(LogStore { content: watch::Sender::new(content), wal, options })
    }

    pub fn snapshot(&self) -> Option<(SnapshotMeta, Vec<u8>)> {
        self.content.borrow().snapshot.clone()
    }

    pub async fn save_snapshot(&self, meta: SnapshotMeta, data: Vec<u8>) -> Stored<()> {
        self.write(vec![Record::Snapshot(meta, data)], true).await
    }

    async fn write(&self, records: Vec<Record>, sync: bool) -> Stored<()> {
        self.wal.append(&records, sync).await.map_err(|error| StorageIOError::write(&error))?;
        self.content.send_modify(|content| records.into_iter().for_each(|one| content.add(one)));
        Ok(())
    }
}

impl RaftLogReader<Types> for LogStore {
    async fn try_get_log_entries<R>(&mut self, range: R) -> Stored<Vec<Entry>>
    where
        R: RangeBounds<u64> + Send,
    {
        Ok(self.content.borrow().entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }
}

impl RaftLogStorage<Types> for LogStore {
    type LogReader = LogStore;

    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        let content = self.content.borrow();
        let last = content.entries.values().next_back().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: content.purged, last_log_id: last.or(content.purged) })
    }

    async fn get_log_reader(&mut self) -> LogStore {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Stored<()> {
        self.write(vec![Record::Vote(*vote)], !self.options.vote_not_synced).await
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote>> {
        Ok(self.content.borrow().vote)
    }

    /// A restarted leader continues without an election. Without its commit index, it could serve stale reads.
    async fn save_committed(&mut self, last: Option<LogId>) -> Stored<()> {
        self.write(vec![Record::Commit(last)], true).await
    }

    async fn read_committed(&mut self) -> Stored<Option<LogId>> {
        Ok(self.content.borrow().committed)
    }

    /// openraft 0.9 waits for the callback before it does anything else. A sync in the background would gain nothing.
    async fn append<I>(&mut self, entries: I, callback: LogFlushed<Types>) -> Stored<()>
    where
        I: IntoIterator<Item = Entry, IntoIter: Send> + Send,
    {
        let records = entries.into_iter().map(Record::Entry).collect();
        self.write(records, !self.options.log_not_synced).await?;
        callback.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, from: LogId) -> Stored<()> {
        claim(Fact::Truncates { slot: from.index });
        self.write(vec![Record::Truncate(from.index)], true).await
    }

    async fn purge(&mut self, last: LogId) -> Stored<()> {
        // openraft purges while another task still installs the snapshot. A crash then could lose both.
        if !self.options.purge_at_once {
            let is_covered = |content: &Content| content.end_of_snapshot() >= Some(last);
            self.content.subscribe().wait_for(is_covered).await.expect("`self` is a sender");
        }
        claim(Fact::Compacts { slot: last.index });
        self.write(vec![Record::Purge(last)], true).await
    }
}
