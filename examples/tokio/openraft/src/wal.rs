//! The write-ahead log: one file for votes, entries and snapshots. Runs are short, so it is never compacted.

use crate::types::{Entry, LogId, SnapshotMeta, Vote};
use serde::{Deserialize, Serialize};
use splitbrain::tokio::fs::{self, File};
use std::io;
use std::sync::Arc;
use tokio::io::AsyncWriteExt;
use tokio::sync::Mutex;

pub const PATH: &str = "wal";

#[derive(Serialize, Deserialize)]
pub enum Record {
    Vote(Vote),
    Entry(Entry),
    /// Removes the entries from this index on.
    Truncate(u64),
    /// Removes the entries up to this one.
    Purge(LogId),
    Commit(Option<LogId>),
    Snapshot(SnapshotMeta, Vec<u8>),
}

#[derive(Clone)]
pub struct Wal(Arc<Mutex<File>>);

impl Wal {
    /// Opens or creates the file, and returns its records.
    pub async fn open() -> io::Result<(Wal, Vec<Record>)> {
        let file = File::options().create(true).append(true).open(PATH).await?;
        let (records, length) = decode(&fs::read(PATH).await?);
        // A crash can leave a torn record. Neither it nor a later one was acknowledged.
        file.set_len(length as u64).await?;
        // A killed process leaves writes that are visible, but not on the disk yet.
        file.sync_all().await?;
        File::open(".").await?.sync_all().await?;
        Ok((Wal(Arc::new(Mutex::new(file))), records))
    }

    /// Appends records. With `sync`, it returns when they and all earlier ones are on the disk.
    pub async fn append(&self, records: &[Record], sync: bool) -> io::Result<()> {
        let bytes: Vec<u8> = records.iter().flat_map(encode).collect();
        let mut file = self.0.lock().await;
        file.write_all(&bytes).await?;
        file.flush().await?;
        if sync { file.sync_all().await } else { Ok(()) }
    }
}

/// The length, the checksum, and the record.
fn encode(record: &Record) -> Vec<u8> {
    let body = postcard::to_stdvec(record).expect("records can be serialized");
    let (length, checksum) = (body.len() as u32, crc32fast::hash(&body));
    [&length.to_be_bytes()[..], &checksum.to_be_bytes(), &body].concat()
}

/// The records before the first damaged one, and their length in bytes.
pub fn decode(bytes: &[u8]) -> (Vec<Record>, usize) {
    let (mut records, mut rest) = (Vec::new(), bytes);
    while let Some((record, after)) = decode_first(rest) {
        records.push(record);
        rest = after;
    }
    (records, bytes.len() - rest.len())
}

fn decode_first(bytes: &[u8]) -> Option<(Record, &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    let (checksum, rest) = rest.split_first_chunk()?;
    let (body, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
    if crc32fast::hash(body) != u32::from_be_bytes(*checksum) {
        return None;
    }
    // Zeros pass as an empty body with a correct checksum, but no record is empty.
    Some((postcard::from_bytes(body).ok()?, rest))
}
