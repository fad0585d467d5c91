//! Open files.

use super::{Metadata, OpenOptions};
use crate::kernel::{self, Handle, Kernel, Ticket};
use std::future::poll_fn;
use std::io::{self, ErrorKind, IoSlice, SeekFrom};
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::task::{Context, Poll, Waker, ready};
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};

/// The maximum number of bytes in one read or write, as in tokio.
const BUFFER: usize = 2 << 20;

/// An open file or directory.
///
/// As in tokio, a write returns at once and runs in the background. Only the next write or `flush` reports its error.
#[derive(Debug)]
pub struct File {
    handle: Arc<Handle>,
    /// The last write, until a call has reported its result.
    last_write: Option<Arc<Ticket>>,
    /// Whether no call has waited for the last write or seek.
    is_busy: AtomicBool,
    has_bad_seek: bool,
    max_buf_size: usize,
}

impl File {
    pub(super) fn new(handle: Arc<Handle>) -> File {
        File {
            handle,
            last_write: None,
            is_busy: false.into(),
            has_bad_seek: false,
            max_buf_size: BUFFER,
        }
    }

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
    ///
    /// It succeeds even if the last write has failed. Call `flush` first to get that error.
    pub async fn sync_all(&self) -> io::Result<()> {
        self.idle().await?;
        let sync = kernel::with(|kernel| {
            let sync = kernel.files.sync(self.handle.id);
            kernel.syncs.entry(sync).or_default();
            sync
        })?;
        poll_fn(|cx| {
            kernel::poll(cx, |kernel, waker| kernel.poll_sync(sync, waker).map_err(|_| io_error()))
        })
        .await
    }

    /// The same as [`sync_all`](File::sync_all).
    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync_all().await
    }

    /// Cuts the file, or extends it with zeros. The position stays.
    pub async fn set_len(&self, size: u64) -> io::Result<()> {
        self.idle().await?;
        if !self.handle.writes {
            return Err(not_open(ErrorKind::InvalidInput, "writing"));
        }
        i64::try_from(size).or(Err(ErrorKind::InvalidInput))?;
        tokio::task::yield_now().await;
        Ok(kernel::with(|kernel| kernel.files.resize(self.handle.id, size))??)
    }

    /// The length and the type.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        self.idle().await?;
        kernel::with(|kernel| Metadata::of(&kernel.files, self.handle.id))
    }

    /// Another handle with the same position.
    pub async fn try_clone(&self) -> io::Result<File> {
        self.idle().await?;
        kernel::with(|kernel| kernel.files.open(self.handle.id))?;
        let mut clone = File::new(self.handle.clone());
        clone.max_buf_size = self.max_buf_size;
        Ok(clone)
    }

    /// The maximum number of bytes in one read or write. The default is 2 MiB.
    pub fn max_buf_size(&self) -> usize {
        self.max_buf_size
    }

    /// Sets [`max_buf_size`](File::max_buf_size). It panics for 0.
    #[track_caller]
    pub fn set_max_buf_size(&mut self, max_buf_size: usize) {
        assert!(max_buf_size > 0, "the buffer of a file needs at least 1 byte");
        self.max_buf_size = max_buf_size;
    }

    async fn idle(&self) -> io::Result<()> {
        poll_fn(|cx| kernel::with(|kernel| self.poll_idle(kernel, cx.waker()))?.map(|_| Ok(())))
            .await
    }

    /// Waits for the last write, and returns its error. The error stays until `poll_result` reports it.
    fn poll_idle(&self, kernel: &mut Kernel, waker: &Waker) -> Poll<Option<ErrorKind>> {
        let error = match &self.last_write {
            Some(ticket) => ready!(kernel.poll_write(ticket, waker)).err(),
            None => None,
        };
        self.is_busy.store(false, Relaxed);
        Poll::Ready(error)
    }

    fn poll_result(&mut self, kernel: &mut Kernel, waker: &Waker) -> Poll<io::Result<()>> {
        let error = ready!(self.poll_idle(kernel, waker));
        self.last_write = None;
        Poll::Ready(match error {
            Some(kind) if !self.handle.writes => Err(not_open(kind, "writing")),
            Some(kind) => Err(kind.into()),
            None => Ok(()),
        })
    }
}

impl Drop for File {
    fn drop(&mut self) {
        let _ = kernel::with(|kernel| kernel.files.close(self.handle.id));
    }
}

fn io_error() -> io::Error {
    io::Error::other("Input/output error")
}

fn not_open(kind: ErrorKind, what: &str) -> io::Error {
    io::Error::new(kind, format!("the file is not open for {what}"))
}

impl AsyncRead for File {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        kernel::poll(cx, |kernel, waker| {
            ready!(self.poll_idle(kernel, waker));
            if buf.remaining() == 0 {
                return Poll::Ready(Ok(()));
            }
            if !self.handle.reads {
                return Poll::Ready(Err(not_open(ErrorKind::Other, "reading")));
            }

            let position =
                usize::try_from(self.handle.position.load(Relaxed)).unwrap_or(usize::MAX);
            let rest = kernel.files.read(self.handle.id)?.get(position..).unwrap_or_default();
            let count = rest.len().min(buf.remaining()).min(self.max_buf_size);
            buf.put_slice(&rest[..count]);
            self.handle.position.fetch_add(count as u64, Relaxed);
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
        self.poll_write_vectored(cx, &[IoSlice::new(buf)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        kernel::poll(cx, |kernel, waker| {
            ready!(self.poll_result(kernel, waker))?;
            let mut bytes = Vec::new();
            for buf in bufs {
                bytes.extend_from_slice(&buf[..buf.len().min(self.max_buf_size - bytes.len())]);
            }
            let count = bytes.len();
            self.last_write = Some(kernel.start_write(self.handle.clone(), bytes));
            (self.is_busy, self.has_bad_seek) = (true.into(), false);
            Poll::Ready(Ok(count))
        })
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        kernel::with(|kernel| self.poll_result(kernel, cx.waker()))?
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_flush(cx)
    }
}

impl AsyncSeek for File {
    fn start_seek(mut self: Pin<&mut Self>, to: SeekFrom) -> io::Result<()> {
        if self.is_busy.swap(true, Relaxed) {
            return Err(io::Error::other("a write or seek is running; wait with `poll_complete`"));
        }

        let Handle { id, position, .. } = &*self.handle;
        let (base, offset) = match to {
            SeekFrom::Start(position) => (position, 0),
            SeekFrom::Current(offset) => (position.load(Relaxed), offset),
            SeekFrom::End(offset) => {
                (kernel::with(|kernel| Metadata::of(&kernel.files, *id))?.len(), offset)
            }
        };

        let target =
            base.checked_add_signed(offset).filter(|target| i64::try_from(*target).is_ok());
        self.has_bad_seek = target.map(|target| position.store(target, Relaxed)).is_none();
        Ok(())
    }

    fn poll_complete(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<u64>> {
        let has_failed = self.has_bad_seek && self.is_busy.load(Relaxed);
        ready!(kernel::with(|kernel| self.poll_idle(kernel, cx.waker()))?);
        let position = self.handle.position.load(Relaxed);
        Poll::Ready(if has_failed { Err(ErrorKind::InvalidInput.into()) } else { Ok(position) })
    }
}
