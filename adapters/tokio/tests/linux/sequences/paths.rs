//! Paths, names and directories.

use super::fs::{self, DirBuilder, File};
use crate::record::{at, note, observe, status};
use std::ffi::OsStr;
use std::future::poll_fn;
use std::io::Result;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

sequences! {
    look canonicalize write create_new create_dir create_dir_all remove_file remove_dir remove_dir_all rename copy
    hard_link long_names not_utf8 empty_path entry_after_changes inodes builder
}

const NAMES: [&str; 17] = [
    "f", "f/", "f/.", "f/x", "f/../f", "d", "d/", "d/g", "d/x", "d/../f", "e", "e/.", "n", "n/",
    "n/x", "n/../f", "a\0b",
];

/// Creates the files `f` and `d/g`, and the empty directory `e`.
pub async fn prepare() -> Result<()> {
    fs::create_dir_all(at("d")).await?;
    fs::create_dir(at("e")).await?;
    fs::write(at("f"), "hello").await?;
    fs::write(at("d/g"), "g").await
}

/// Undoes all changes, and returns the path of a name.
async fn fresh(name: &str) -> Result<PathBuf> {
    let _ = fs::remove_dir_all(at("")).await;
    prepare().await?;
    note(name);
    Ok(at(name))
}

fn pairs() -> impl Iterator<Item = (&'static str, &'static str)> {
    NAMES.into_iter().flat_map(|name| [("f", name), ("d", name), (name, "m")]).chain([("d/g", "d")])
}

async fn look() -> Result<()> {
    for name in NAMES {
        let path = fresh(name).await?;
        observe(fs::read_to_string(&path).await);
        status(fs::read_dir(&path).await);
        observe(fs::try_exists(&path).await);
        observe(fs::symlink_metadata(&path).await.map(|it| (it.is_dir(), it.is_symlink())));
    }
    Ok(())
}

async fn canonicalize() -> Result<()> {
    for name in NAMES {
        let path = fresh(name).await?;
        let root = fs::canonicalize(at("")).await?;
        observe(fs::canonicalize(path).await.map(|it| it.strip_prefix(root).map(PathBuf::from)));
    }
    Ok(())
}

async fn write() -> Result<()> {
    for name in NAMES {
        let path = fresh(name).await?;
        observe(fs::write(path, "x").await);
    }
    Ok(())
}

async fn create_new() -> Result<()> {
    for name in NAMES {
        let path = fresh(name).await?;
        status(File::create_new(path).await);
    }
    Ok(())
}

async fn create_dir() -> Result<()> {
    for name in NAMES {
        let path = fresh(name).await?;
        observe(fs::create_dir(path).await);
    }
    Ok(())
}

async fn create_dir_all() -> Result<()> {
    for name in NAMES {
        let path = fresh(name).await?;
        observe(fs::create_dir_all(path).await);
    }
    Ok(())
}

async fn remove_file() -> Result<()> {
    for name in NAMES {
        let path = fresh(name).await?;
        observe(fs::remove_file(path).await);
    }
    Ok(())
}

async fn remove_dir() -> Result<()> {
    for name in NAMES {
        let path = fresh(name).await?;
        observe(fs::remove_dir(path).await);
    }
    Ok(())
}

async fn remove_dir_all() -> Result<()> {
    for name in NAMES {
        let path = fresh(name).await?;
        observe(fs::remove_dir_all(path).await);
    }
    Ok(())
}

async fn rename() -> Result<()> {
    for (from, to) in pairs() {
        let (from, to) = (fresh(from).await?, at(to));
        observe(fs::rename(from, &to).await);
        observe(fs::read_to_string(to).await);
    }
    Ok(())
}

async fn copy() -> Result<()> {
    for (from, to) in pairs() {
        let (from, to) = (fresh(from).await?, at(to));
        observe(fs::copy(from, &to).await);
        observe(fs::read_to_string(to).await);
    }
    Ok(())
}

async fn hard_link() -> Result<()> {
    for (from, to) in pairs() {
        let (from, to) = (fresh(from).await?, at(to));
        observe(fs::hard_link(from, &to).await);
        observe(fs::read_to_string(to).await);
    }
    Ok(())
}

async fn long_names() -> Result<()> {
    prepare().await?;
    for name in ["a".repeat(255), "a".repeat(256), "./".repeat(2_048) + "a"] {
        observe(fs::write(at(name), "x").await);
    }
    Ok(())
}

async fn not_utf8() -> Result<()> {
    prepare().await?;
    let name = |byte| at("e").join(OsStr::from_bytes(&[byte]));
    fs::write(name(0xff), [0xff]).await?;
    observe(fs::try_exists(name(0xfe)).await);
    observe(fs::read_to_string(name(0xff)).await);
    note(fs::read_dir(at("e")).await?.next_entry().await?.map(|it| it.file_name()));
    Ok(())
}

async fn empty_path() -> Result<()> {
    observe(fs::read("").await);
    observe(fs::write("", "x").await);
    observe(fs::create_dir("").await);
    observe(fs::create_dir_all("").await);
    Ok(())
}

async fn entry_after_changes() -> Result<()> {
    prepare().await?;
    let entry = fs::read_dir(at("d")).await?.next_entry().await?.unwrap();
    fs::rename(at("d"), at("n")).await?;
    fs::write(at("n/g"), "longer").await?;
    note(entry.metadata().await?.len());
    fs::remove_file(at("n/g")).await?;
    status(entry.metadata().await);
    Ok(())
}

async fn inodes() -> Result<()> {
    prepare().await?;
    fs::hard_link(at("f"), at("n")).await?;
    let (mut entries, mut numbers) =
        (fs::read_dir(at("")).await?, std::collections::BTreeSet::new());
    while let Some(entry) = poll_fn(|cx| entries.poll_next_entry(cx)).await? {
        numbers.insert(entry.ino());
    }
    note(numbers.len());
    Ok(())
}

async fn builder() -> Result<()> {
    prepare().await?;
    for recursive in [false, true, true, false] {
        observe(DirBuilder::new().recursive(recursive).mode(0o700).create(at("n/x")).await);
    }
    Ok(())
}
