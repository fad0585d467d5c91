//! An append-only log in the current directory, with one line of JSON for each record.

use std::io;

use serde::{Serialize, de::DeserializeOwned};
use tokio::fs::{File, OpenOptions};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

pub struct Log {
    file: File,
    no_sync: bool,
}

impl Log {
    /// Opens or creates the log, and returns its records.
    pub async fn open<R: DeserializeOwned>(no_sync: bool) -> io::Result<(Self, Vec<R>)> {
        let mut file =
            OpenOptions::new().read(true).append(true).create(true).open("register.log").await?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes).await?;

        // Each record is synced before the next one is written, so a power loss can tear only the last one.
        // A torn record lacks its newline, or has zeros in it, which are not JSON.
        let (mut records, mut length) = (Vec::new(), 0);
        for line in bytes.split_inclusive(|&byte| byte == b'\n') {
            match serde_json::from_slice(line) {
                Ok(record) if line.ends_with(b"\n") => records.push(record),
                _ => break,
            }
            length += line.len() as u64;
        }
        file.set_len(length).await?;

        // An old log needs both syncs too: the previous process may have been killed just before its own.
        let log = Self { file, no_sync };
        log.sync().await?;
        // The name of a file is safe only after a sync of its directory.
        File::open(".").await?.sync_all().await?;
        Ok((log, records))
    }

    /// Returns when the record is on disk.
    pub async fn append(&mut self, record: &impl Serialize) -> io::Result<()> {
        let mut line = serde_json::to_vec(record)?;
        line.push(b'\n');
        self.file.write_all(&line).await?;
        // tokio writes in the background. `flush` waits for the write and reports its error.
        self.file.flush().await?;
        self.sync().await
    }

    async fn sync(&self) -> io::Result<()> {
        if self.no_sync {
            // Planted bug: the records stay in the cache of the operating system, and a power loss drops them.
            return Ok(());
        }
        self.file.sync_data().await
    }
}
