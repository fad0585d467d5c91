//! Open files.

use super::{Metadata, on};
use crate::kernel;
use sim_core::files::{self, FileId, FileSystem};
use std::future::poll_fn;
use std::io::{self, ErrorKind, SeekFrom};
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};

/// How to open a file.
#[derive(Clone, Debug, Default)]
pub struct OpenOptions {
    read: bool,
    write: bool,
    append: bool,
    truncate: bool,
    create: bool,
    create_new: bool,
}

macro_rules! switches {
    ($($name:ident: $about:literal),*) => {$(
        #[doc = $about]
        pub fn $name(&mut self, $name: bool) -> &mut OpenOptions {
            self.$name = $name;
            self
        }
    )*};
}

impl OpenOptions {
    /// Options that allow nothing.
    pub fn new() -> OpenOptions {
        OpenOptions::default()
    }

    switches! {
        read: "Allows reading.",
        write: "Allows writing.",
        append: "Allows writing, always at the end.",
        truncate: "Empties the file.",
        create: "Creates the file if it is missing.",
        create_new: "Creates the file, and fails if it exists."
    }

    fn writes(&self) -> bool {
        self.write || self.append
    }

    /// Opens a file, or a directory for reading.
    pub async fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        let open = |files: &mut FileSystem, path: &str| {
            self.find(files, path).inspect(|id| files.open(*id))
        };
        Ok(File { id: on(path, open).await?, options: self.clone(), position: Arc::default() })
    }

    fn find(&self, files: &mut FileSystem, path: &str) -> files::Result<FileId> {
        let changes = self.truncate || self.create || self.create_new;
        let is_valid = match self.writes() {
            true => !(self.append && self.truncate) || self.create_new,
            false => self.read && !changes,
        };
        match files.find(path) {
            _ if !is_valid => Err(ErrorKind::InvalidInput),
            _ if self.create_new => files.create(path),
            Err(ErrorKind::NotFound) if self.create => files.create(path),
            Ok(id) if self.writes() && files.is_directory(id) => Err(ErrorKind::IsADirectory),
            Ok(id) if self.truncate => files.resize(id, 0).map(|()| id),
            found => found,
        }
    }
}

/// An open file or directory.
#[derive(Debug)]
pub struct File {
    id: FileId,
    options: OpenOptions,
    /// Clones share it.
    position: Arc<AtomicU64>,
}

impl File {
    /// Opens a file or a directory for reading.
    pub async fn open(path: impl AsRef<Path>) -> io::Result<File> {
        File::options().read(true).open(path).await
    }

    /// Creates or empties a file, and opens it for writing.
    pub async fn create(path: impl AsRef<Path>) -> io::Result<File> {
        File::options().write(true).create(true).truncate(true).open(path).await
    }

    /// Creates a file that must not exist, and opens it for reading and writing.
    pub async fn create_new<P: AsRef<Path>>(path: P) -> io::Result<File> {
        File::options().read(true).write(true).create_new(true).open(path).await
    }

    /// The same as [`OpenOptions::new`].
    pub fn options() -> OpenOptions {
        OpenOptions::new()
    }

    /// Waits until the earlier writes to this file, or the names in this directory, are on the disk.
    pub async fn sync_all(&self) -> io::Result<()> {
        let sync = kernel::with(|kernel| {
            let sync = kernel.files.sync(self.id);
            kernel.syncs.entry(sync).or_default();
            sync
        })?;
        poll_fn(|cx| {
            kernel::poll(cx, |kernel, waker| match kernel.syncs.get_mut(&sync) {
                Some(waiters) => waiters.wait(waker),
                None => Poll::Ready(Ok(())),
            })
        })
        .await
    }

    /// The same as [`sync_all`](File::sync_all).
    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync_all().await
    }

    /// Cuts the file, or extends it with zeros. The position stays.
    pub async fn set_len(&self, size: u64) -> io::Result<()> {
        allowed(self.options.writes(), "writing")?;
        tokio::task::yield_now().await;
        Ok(kernel::with(|kernel| kernel.files.resize(self.id, size))??)
    }

    /// The length and the type.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        kernel::with(|kernel| Metadata::of(&kernel.files, self.id))
    }

    /// Another handle with the same position.
    pub async fn try_clone(&self) -> io::Result<File> {
        kernel::with(|kernel| kernel.files.open(self.id))?;
        Ok(File { id: self.id, options: self.options.clone(), position: self.position.clone() })
    }
}

impl Drop for File {
    fn drop(&mut self) {
        let _ = kernel::with(|kernel| kernel.files.close(self.id));
    }
}

fn allowed(is_allowed: bool, what: &str) -> io::Result<()> {
    if is_allowed {
        Ok(())
    } else {
        Err(io::Error::other(format!("the file is not open for {what}")))
    }
}

impl AsyncRead for File {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        allowed(self.options.read, "reading")?;
        kernel::poll(cx, |kernel, _| {
            let position = usize::try_from(self.position.load(Relaxed)).unwrap_or(usize::MAX);
            let rest = kernel.files.read(self.id)?.get(position..).unwrap_or_default();
            let count = rest.len().min(buf.remaining());
            buf.put_slice(&rest[..count]);
            self.position.fetch_add(count as u64, Relaxed);
            Poll::Ready(Ok(()))
        })
    }
}

impl AsyncWrite for File {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        allowed(self.options.writes(), "writing")?;
        kernel::poll(cx, |kernel, _| {
            let end = kernel.files.read(self.id)?.len() as u64;
            let offset = if self.options.append { end } else { self.position.load(Relaxed) };
            kernel.files.write(self.id, offset, buf)?;
            self.position.store(offset + buf.len() as u64, Relaxed);
            Poll::Ready(Ok(buf.len()))
        })
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

impl AsyncSeek for File {
    fn start_seek(self: Pin<&mut Self>, to: SeekFrom) -> io::Result<()> {
        let (base, offset) = match to {
            SeekFrom::Start(position) => (position, 0),
            SeekFrom::Current(offset) => (self.position.load(Relaxed), offset),
            SeekFrom::End(offset) => {
                (kernel::with(|kernel| Metadata::of(&kernel.files, self.id))?.len(), offset)
            }
        };
        self.position
            .store(base.checked_add_signed(offset).ok_or(ErrorKind::InvalidInput)?, Relaxed);
        Ok(())
    }

    fn poll_complete(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<u64>> {
        Poll::Ready(Ok(self.position.load(Relaxed)))
    }
}
