//! Open files.

use super::fs::{self, File};
use super::paths::prepare;
use crate::record::{at, note, observe, status};
use std::io::{IoSlice, Result, SeekFrom};
use std::pin::Pin;
use tokio::io::{AsyncReadExt, AsyncSeek, AsyncSeekExt, AsyncWriteExt};

sequences! {
    flush_reports_a_late_error write_reports_a_late_error file_errors_without_a_kind calls_wait_for_a_write
    dropped_file_is_written seeks removed_while_open append lengths_and_clones large_transfers own_buffer_size
    invalid_options custom_flags other_flags open_directory
}

async fn open() -> Result<File> {
    prepare().await?;
    File::options().read(true).write(true).open(at("f")).await
}

/// A file whose last write fails.
async fn failing() -> Result<File> {
    prepare().await?;
    let mut file = File::open(at("f")).await?;
    file.write_all(b"x").await?;
    Ok(file)
}

async fn flush_reports_a_late_error() -> Result<()> {
    let mut a = failing().await?;
    observe(a.sync_all().await);
    observe(a.sync_data().await);
    status(a.metadata().await);
    observe(a.try_clone().await?.flush().await);
    observe(a.read(&mut [0]).await);
    observe(a.rewind().await);
    note([a.flush().await.is_ok(), a.flush().await.is_ok()]);
    Ok(())
}

async fn write_reports_a_late_error() -> Result<()> {
    let mut a = failing().await?;
    note([a.write(b"x").await.ok(), a.write(b"x").await.ok()]);
    note(a.shutdown().await.is_ok());
    Ok(())
}

async fn file_errors_without_a_kind() -> Result<()> {
    observe(failing().await?.flush().await);
    observe(File::create(at("n")).await?.read(&mut [0]).await);
    Ok(())
}

async fn calls_wait_for_a_write() -> Result<()> {
    let mut a = open().await?;
    observe(a.write(b"x").await);
    observe(a.read_u8().await);
    a.write_all(b"longer").await?;
    note(a.metadata().await?.len());
    observe(a.write(b"x").await);
    a.set_len(3).await?;
    observe(a.write(b"x").await);
    a.sync_all().await?;
    observe(fs::read_to_string(at("f")).await);
    Ok(())
}

async fn dropped_file_is_written() -> Result<()> {
    open().await?.write_all(b"j").await?;
    while fs::read(at("f")).await? != b"jello" {
        tokio::time::sleep(std::time::Duration::from_millis(1)).await;
    }
    Ok(())
}

async fn seeks() -> Result<()> {
    let mut a = open().await?;
    for to in [SeekFrom::Current(-1), SeekFrom::Start(u64::MAX), SeekFrom::End(2)] {
        observe(a.seek(to).await);
    }
    observe(a.write(b"x").await);
    observe(Pin::new(&mut a).start_seek(SeekFrom::Start(0)));
    observe(a.stream_position().await);
    observe(fs::read_to_string(at("f")).await);
    Ok(())
}

async fn removed_while_open() -> Result<()> {
    let (mut a, mut b) = (open().await?, File::open(at("d/g")).await?);
    fs::rename(at("d/g"), at("f")).await?;
    fs::remove_file(at("f")).await?;
    observe(a.read(&mut [0; 9]).await);
    observe(b.read(&mut [0; 9]).await);
    Ok(())
}

async fn append() -> Result<()> {
    prepare().await?;
    let mut a = File::options().append(true).open(at("f")).await?;
    for bytes in ["", "!"] {
        observe(a.write(bytes.as_bytes()).await);
        observe(a.stream_position().await);
    }
    observe(fs::read_to_string(at("f")).await);
    Ok(())
}

async fn lengths_and_clones() -> Result<()> {
    let mut a = open().await?;
    let mut b = a.try_clone().await?;
    a.seek(SeekFrom::End(0)).await?;
    observe(a.set_len(2).await);
    observe(a.set_len(u64::MAX).await);
    observe(File::open(at("f")).await?.set_len(0).await);
    observe(b.stream_position().await);
    observe(fs::read_to_string(at("f")).await);
    Ok(())
}

async fn large_transfers() -> Result<()> {
    let (mut a, mut bytes) = (open().await?, vec![0; 3 << 20]);
    observe(a.write(&bytes).await);
    observe(a.write(b"x").await);
    a.rewind().await?;
    observe(a.read(&mut bytes).await);
    Ok(())
}

async fn own_buffer_size() -> Result<()> {
    let mut a = open().await?;
    a.set_max_buf_size(3);
    note(a.try_clone().await?.max_buf_size());
    observe(a.read(&mut [0; 9]).await);
    observe(a.write_vectored(&[IoSlice::new(b"ab"), IoSlice::new(b"cd")]).await);
    a.flush().await?;
    observe(fs::read_to_string(at("f")).await);
    Ok(())
}

#[allow(clippy::suspicious_open_options, clippy::nonsensical_open_options)] // on purpose
async fn invalid_options() -> Result<()> {
    prepare().await?;
    status(File::options().open(at("f")).await);
    status(File::options().read(true).create(true).open(at("n")).await);
    status(File::options().append(true).truncate(true).open(at("f")).await);
    Ok(())
}

async fn custom_flags() -> Result<()> {
    prepare().await?;
    for flags in [libc::O_SYNC, libc::O_APPEND | libc::O_NOFOLLOW] {
        let mut a =
            File::options().write(true).mode(0o600).custom_flags(flags).open(at("f")).await?;
        observe(a.write(b"x").await);
        a.flush().await?;
    }
    observe(fs::read_to_string(at("f")).await);
    for name in ["f", "d"] {
        status(File::options().read(true).custom_flags(libc::O_DIRECTORY).open(at(name)).await);
    }
    Ok(())
}

async fn other_flags() -> Result<()> {
    prepare().await?;
    status(File::options().read(true).custom_flags(libc::O_PATH).open(at("f")).await);
    Ok(())
}

async fn open_directory() -> Result<()> {
    prepare().await?;
    let mut a = File::open(at("d")).await?;
    observe(a.sync_all().await);
    observe(a.read(&mut [0]).await);
    Ok(())
}
