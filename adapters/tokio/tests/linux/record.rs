//! Runs sequences, and records what they see.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::time::Duration;
use tokio::time::timeout;

pub type Sequence = (&'static str, fn() -> Pin<Box<dyn Future<Output = io::Result<()>> + Send>>);
pub type Results = BTreeMap<&'static str, String>;

pub const UNFINISHED: &str = "UNFINISHED";

thread_local! {
    static SEEN: RefCell<Vec<String>> = RefCell::default();
    static FOLDER: RefCell<PathBuf> = RefCell::default();
}

/// Lists the sequences of a file. The compiler warns of one that is missing.
macro_rules! sequences {
    ($($name:ident)*) => {
        pub const ALL: &[crate::record::Sequence] = &[$((stringify!($name), || Box::pin($name()))),*];
    };
}

pub async fn record(sequences: &[Sequence], root: &Path) -> Results {
    let mut results = Results::new();
    for (name, sequence) in sequences {
        FOLDER.set(root.join(name));
        match timeout(Duration::from_secs(30), sequence()).await {
            Ok(Ok(())) => {}
            failure => note((UNFINISHED, failure)),
        }
        results.insert(name, SEEN.take().join(", "));
    }
    results
}

/// A path in the folder of the current sequence.
pub fn at(name: impl AsRef<Path>) -> PathBuf {
    FOLDER.with_borrow(|folder| folder.join(name))
}

pub fn note(value: impl Debug) {
    SEEN.with_borrow_mut(|seen| seen.push(format!("{value:?}")));
}

/// Records a value, or the kind of an error.
pub fn observe(result: io::Result<impl Debug>) {
    result.map_or_else(|error| note(error.kind()), note);
}

/// The same without the value.
pub fn status<T>(result: io::Result<T>) {
    observe(result.map(drop));
}

/// Records that a call waits. Use it only if nothing can end the wait.
pub async fn waits<T>(call: impl Future<Output = io::Result<T>>) {
    timeout(Duration::from_millis(20), call)
        .await
        .map_or_else(|_| note(format_args!("waits")), status);
}
