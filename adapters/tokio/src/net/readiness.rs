//! The readiness of sockets. As in tokio, a socket stays ready after an event until an operation would block.

use crate::kernel::{self, Kernel, Waiters};
use std::io::{self, ErrorKind};
use std::task::{Context, Poll};
use tokio::io::{Interest, Ready};

pub(super) struct State<'a> {
    /// For reading, and for writing.
    pub waiters: [&'a mut Waiters; 2],
    pub is_closed: [bool; 2],
    pub has_error: bool,
}

impl State<'_> {
    fn ready(&self, interest: Interest) -> Ready {
        let when = |is, ready| if is { ready } else { Ready::EMPTY };
        let side = |side: usize, open, closed| {
            when(self.waiters[side].is_ready, open) | when(self.is_closed[side], open | closed)
        };
        when(interest.is_readable(), side(0, Ready::READABLE, Ready::READ_CLOSED))
            | when(interest.is_writable(), side(1, Ready::WRITABLE, Ready::WRITE_CLOSED))
            | when(interest.is_error() && self.has_error, Ready::ERROR)
    }
}

pub(super) trait Source {
    fn state<R>(&self, kernel: &mut Kernel, look: impl FnOnce(State<'_>) -> R) -> io::Result<R>;

    fn poll_ready(&self, cx: &mut Context<'_>, interest: Interest) -> Poll<io::Result<Ready>> {
        kernel::poll(cx, |kernel, waker| {
            self.state(kernel, |state| {
                let ready = state.ready(interest);
                if !ready.is_empty() {
                    return Poll::Ready(Ok(ready));
                }
                let [readers, writers] = state.waiters;
                if interest.is_readable() || interest.is_error() {
                    readers.watch(waker);
                }
                if interest.is_writable() {
                    writers.watch(waker);
                }
                Poll::Pending
            })?
        })
    }

    fn if_ready<R>(
        &self,
        interest: Interest,
        operation: impl FnOnce() -> io::Result<R>,
    ) -> io::Result<R> {
        if kernel::with(|kernel| self.state(kernel, |state| state.ready(interest)))??.is_empty() {
            return Err(ErrorKind::WouldBlock.into());
        }
        let result = operation();
        if result.as_ref().is_err_and(|error| error.kind() == ErrorKind::WouldBlock) {
            let clear = |State { waiters: [readers, writers], .. }: State<'_>| {
                readers.is_ready &= !interest.is_readable();
                writers.is_ready &= !interest.is_writable();
            };
            kernel::with(|kernel| self.state(kernel, clear))??;
        }
        result
    }
}

/// The public methods of a [`Source`].
macro_rules! readiness {
    ($poll_readable:ident, $poll_writable:ident) => {
        /// Waits until one of these states is reached. An operation can still fail with `WouldBlock`.
        pub async fn ready(&self, interest: Interest) -> io::Result<Ready> {
            poll_fn(|cx| self.poll_ready(cx, interest)).await
        }

        /// Waits until it is [`ready`](Self::ready) for reading.
        pub async fn readable(&self) -> io::Result<()> {
            poll_fn(|cx| self.$poll_readable(cx)).await
        }

        /// Waits until it is [`ready`](Self::ready) for writing.
        pub async fn writable(&self) -> io::Result<()> {
            poll_fn(|cx| self.$poll_writable(cx)).await
        }

        /// Polls for [`readable`](Self::readable).
        pub fn $poll_readable(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
            self.poll_ready(cx, Interest::READABLE).map_ok(drop)
        }

        /// Polls for [`writable`](Self::writable).
        pub fn $poll_writable(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
            self.poll_ready(cx, Interest::WRITABLE).map_ok(drop)
        }

        /// Calls `f` if the socket is ready. If `f` fails with `WouldBlock`, the readiness ends.
        pub fn try_io<R>(
            &self,
            interest: Interest,
            f: impl FnOnce() -> io::Result<R>,
        ) -> io::Result<R> {
            self.if_ready(interest, f)
        }

        /// Calls `f` each time that the socket is ready, until its result is not `WouldBlock`.
        pub async fn async_io<R>(
            &self,
            interest: Interest,
            mut f: impl FnMut() -> io::Result<R>,
        ) -> io::Result<R> {
            loop {
                self.ready(interest).await?;
                match self.if_ready(interest, &mut f) {
                    Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                    result => return result,
                }
            }
        }
    };
}
pub(super) use readiness;
