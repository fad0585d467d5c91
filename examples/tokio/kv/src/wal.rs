//! The write-ahead log: a line for each new value, with a checksum.

use crate::fs::{self, File};
use std::collections::HashMap;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use tokio::io::AsyncWriteExt;

/// The log is rewritten when it has this many lines more than keys.
const OUTDATED_LINES: usize = 100;

/// Mistakes that can be planted, to see that a test finds them.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    Hash,
    serde::Serialize,
    serde::Deserialize,
    schemars::JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Bug {
    SyncNotAwaited,
    WrongFileSynced,
    DirectoryNotSynced,
}

pub struct Wal {
    directory: PathBuf,
    file: File,
    lines: usize,
    values: HashMap<String, String>,
    bug: Option<Bug>,
}

impl Wal {
    /// Reads the log in a directory that exists.
    pub async fn open(directory: &Path, bug: Option<Bug>) -> io::Result<Wal> {
        let bytes = match fs::read(directory.join("wal")).await {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            result => result?,
        };
        // A crash can leave a torn line. No client got an answer for it, or for a later one.
        let values: HashMap<_, _> = bytes.split(|byte| *byte == b'\n').map_while(decode).collect();
        tracing::info!(keys = values.len(), "has read the log");
        // Rewriting removes the torn line, and syncs what a killed process had not synced.
        let file = rewrite(directory, &values, None).await?;
        Ok(Wal { directory: directory.to_owned(), file, lines: values.len(), values, bug })
    }

    pub fn get(&self, key: &str) -> &str {
        self.values.get(key).map_or("", String::as_str)
    }

    /// Returns when the value is on the disk.
    pub async fn set(&mut self, key: String, value: String) -> io::Result<()> {
        self.file.write_all(encode(&key, &value).as_bytes()).await?;
        self.file.flush().await?;
        match self.bug {
            Some(Bug::SyncNotAwaited) => {
                let file = self.file.try_clone().await?;
                tokio::spawn(async move { file.sync_all().await });
            }
            Some(Bug::WrongFileSynced) => File::open(&self.directory).await?.sync_all().await?,
            _ => self.file.sync_all().await?,
        }
        self.values.insert(key, value);
        self.lines += 1;
        if self.lines >= self.values.len() + OUTDATED_LINES {
            tracing::info!(lines = self.lines, "rewrites the log");
            self.file = rewrite(&self.directory, &self.values, self.bug).await?;
            self.lines = self.values.len();
        }
        Ok(())
    }
}

/// Replaces the log atomically by one with these values.
async fn rewrite(
    directory: &Path,
    values: &HashMap<String, String>,
    bug: Option<Bug>,
) -> io::Result<File> {
    let mut file = File::create(directory.join("wal.new")).await?;
    let lines: String = values.iter().map(|(key, value)| encode(key, value)).collect();
    file.write_all(lines.as_bytes()).await?;
    file.flush().await?;
    file.sync_all().await?;
    fs::rename(directory.join("wal.new"), directory.join("wal")).await?;
    if bug != Some(Bug::DirectoryNotSynced) {
        File::open(directory).await?.sync_all().await?;
    }
    Ok(file)
}

fn encode(key: &str, value: &str) -> String {
    let record = serde_json::json!([key, value]).to_string();
    format!("{} {record}\n", crc32fast::hash(record.as_bytes()))
}

fn decode(line: &[u8]) -> Option<(String, String)> {
    let (checksum, record) = str::from_utf8(line).ok()?.split_once(' ')?;
    let is_intact = checksum.parse() == Ok(crc32fast::hash(record.as_bytes()));
    serde_json::from_str(record).ok().filter(|_| is_intact)
}
