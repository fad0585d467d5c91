//! Open files.

use super::fs::{self, File};
use super::paths::prepare;
use crate::record::{at, note, see, status};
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
    see(a.sync_all().await);
    see(a.sync_data().await);
    status(a.metadata().await);
    see(a.try_clone().await?.flush().await);
    see(a.read(&mut [0]).await);
    see(a.rewind().await);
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
    see(failing().await?.flush().await);
    see(File::create(at("n")).await?.read(&mut [0]).await);
    Ok(())
}

async fn calls_wait_for_a_write() -> Result<()> {
    let mut a = open().await?;
    see(a.write(b"x").await);
    see(a.read_u8().await);
    a.write_all(b"longer").await?;
    note(a.metadata().await?.len());
    see(a.write(b"x").await);
    a.set_len(3).await?;
    see(a.write(b"x").await);
    a.sync_all().await?;
    see(fs::read_to_string(at("f")).await);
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
        see(a.seek(to).await);
    }
    see(a.write(b"x").await);
    see(Pin::new(&mut a).start_seek(SeekFrom::Start(0)));
    see(a.stream_position().await);
    see(fs::read_to_string(at("f")).await);
    Ok(())
}

async fn removed_while_open() -> Result<()> {
    let (mut a, mut b) = (open().await?, File::open(at("d/g")).await?);
    fs::rename(at("d/g"), at("f")).await?;
    fs::remove_file(at("f")).await?;
    see(a.read(&mut [0; 9]).await);
    see(b.read(&mut [0; 9]).await);
    Ok(())
}

async fn append() -> Result<()> {
    prepare().await?;
    let mut a = File::options().append(true).open(at("f")).await?;
    for bytes in ["", "!"] {
        see(a.write(bytes.as_bytes()).await);
        see(a.stream_position().await);
    }
    see(fs::read_to_string(at("f")).await);
    Ok(())
}

async fn lengths_and_clones() -> Result<()> {
    let mut a = open().await?;
    let mut b = a.try_clone().await?;
    a.seek(SeekFrom::End(0)).await?;
    see(a.set_len(2).await);
    see(a.set_len(u64::MAX).await);
    see(File::open(at("f")).await?.set_len(0).await);
    see(b.stream_position().await);
    see(fs::read_to_string(at("f")).await);
    Ok(())
}

async fn large_transfers() -> Result<()> {
    let (mut a, mut bytes) = (open().await?, vec![0; 3 << 20]);
    see(a.write(&bytes).await);
    see(a.write(b"x").await);
    a.rewind().await?;
    see(a.read(&mut bytes).await);
    Ok(())
}

async fn own_buffer_size() -> Result<()> {
    let mut a = open().await?;
    a.set_max_buf_size(3);
    note(a.try_clone().await?.max_buf_size());
    see(a.read(&mut [0; 9]).await);
    see(a.write_vectored(&[IoSlice::new(b"ab"), IoSlice::new(b"cd")]).await);
    a.flush().await?;
    see(fs::read_to_string(at("f")).await);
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
        see(a.write(b"x").await);
        a.flush().await?;
    }
    see(fs::read_to_string(at("f")).await);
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
    see(a.sync_all().await);
    see(a.read(&mut [0]).await);
    Ok(())
}
