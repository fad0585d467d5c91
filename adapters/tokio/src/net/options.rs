//! The options of sockets, with the defaults and limits of Linux.
//! Many are only stored: the network has no routers, and TCP has fixed timers and a fixed window.

use sockets::ports::Usage;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The size of the receive buffer of a UDP socket, and the largest size that a socket can ask for.
pub(super) const BUFFER: u32 = 212_992;

#[derive(Clone, Copy, Debug)]
pub(super) struct Options {
    /// The port is 0 until the socket is bound.
    pub local: SocketAddr,
    pub nodelay: bool,
    pub quickack: bool,
    pub keepalive: bool,
    pub reuseaddr: bool,
    pub reuseport: bool,
    pub broadcast: bool,
    pub multicast_loop_v4: bool,
    pub multicast_loop_v6: bool,
    pub multicast_ttl_v4: u32,
    pub ttl: u32,
    pub tos_v4: u32,
    pub tclass_v6: u32,
    pub send_buffer_size: u32,
    pub recv_buffer_size: u32,
    pub linger: Option<Duration>,
    pub device: Option<&'static str>,
}

impl Options {
    pub(crate) fn new(local: SocketAddr) -> Options {
        Options {
            local,
            nodelay: false,
            quickack: true,
            keepalive: false,
            reuseaddr: false,
            reuseport: false,
            broadcast: false,
            multicast_loop_v4: true,
            multicast_loop_v6: true,
            multicast_ttl_v4: 1,
            ttl: 64,
            tos_v4: 0,
            tclass_v6: 0,
            send_buffer_size: 16_384,
            recv_buffer_size: 131_072,
            linger: None,
            device: None,
        }
    }

    pub(crate) fn usage(&self, listens: bool) -> Usage {
        let binding = super::address::binding(self.local);
        Usage { binding, reuses_address: self.reuseaddr, reuses_port: self.reuseport, listens }
    }
}

/// A value that methods change through `&self`. Sockets are `Sync`, so a `Cell` is not enough.
#[derive(Debug)]
pub(super) struct Locked<T>(Box<Mutex<T>>);

impl<T: Copy> Locked<T> {
    pub(crate) fn new(value: T) -> Locked<T> {
        Locked(Box::new(Mutex::new(value)))
    }
    pub(crate) fn get(&self) -> T {
        *self.lock()
    }
    pub(crate) fn lock(&self) -> MutexGuard<'_, T> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A value from `min` to 255. Linux takes -1 for the default.
pub(super) fn byte(value: u32, min: u32, default: u32) -> io::Result<u32> {
    match value {
        u32::MAX => Ok(default),
        ..=255 if value >= min => Ok(value),
        _ => Err(io::Error::new(ErrorKind::InvalidInput, format!("{value} is not in {min}..=255"))),
    }
}

pub(super) fn device(name: Option<&[u8]>) -> io::Result<Option<&'static str>> {
    match name.unwrap_or_default() {
        b"" => Ok(None),
        b"lo" => Ok(Some("lo")),
        b"eth0" => Ok(Some("eth0")),
        _ => Err(io::Error::other("the interface is unknown; a machine has `lo` and `eth0`")),
    }
}

/// The methods that read and set an option, for a socket with the field `options`.
macro_rules! option {
    ($get:ident, $set:ident, $about:literal) => {
        option!($get, $set, $about, |on: bool| on);
    };
    ($get:ident, $set:ident, $about:literal, |$value:ident: $type:ty| $stored:expr) => {
        #[doc = concat!("The value of [`", stringify!($set), "`](Self::", stringify!($set), ").")]
        pub fn $get(&self) -> io::Result<$type> {
            Ok(self.options.get().$get)
        }
        #[doc = $about]
        pub fn $set(&self, $value: $type) -> io::Result<()> {
            self.options.lock().$get = $stored;
            Ok(())
        }
    };
    (nodelay) => {
        option!(nodelay, set_nodelay, "Has no effect: each write leaves at once.");
    };
    (ttl) => {
        option!(ttl, set_ttl, "Has no effect: there are no routers.", |ttl: u32| {
            super::options::byte(ttl, 1, 64)?
        });
    };
    (linger) => {
        option!(
            linger,
            set_linger,
            "With less than a second, a drop resets the connection. Other values have no effect.",
            |time: Option<Duration>| time.map(|time| Duration::from_secs(time.as_secs()))
        );
        /// Lets a drop reset the connection.
        pub fn set_zero_linger(&self) -> io::Result<()> {
            self.set_linger(Some(Duration::ZERO))
        }
    };
    (traffic_class: $mask:literal) => {
        option!(tos_v4, set_tos_v4, "Has no effect.", |tos: u32| tos & $mask);
        option!(tclass_v6, set_tclass_v6, "Has no effect.", |class: u32| super::options::byte(
            class, 0, 0
        )? & $mask);
        /// The older name of [`tos_v4`](Self::tos_v4).
        pub fn tos(&self) -> io::Result<u32> {
            self.tos_v4()
        }
        /// The older name of [`set_tos_v4`](Self::set_tos_v4).
        pub fn set_tos(&self, tos: u32) -> io::Result<()> {
            self.set_tos_v4(tos)
        }
    };
    (device) => {
        /// The value of [`bind_device`](Self::bind_device).
        pub fn device(&self) -> io::Result<Option<Vec<u8>>> {
            Ok(self.options.get().device.map(Vec::from))
        }
        /// Accepts `lo` and `eth0`, and has no effect.
        pub fn bind_device(&self, interface: Option<&[u8]>) -> io::Result<()> {
            self.options.lock().device = super::options::device(interface)?;
            Ok(())
        }
    };
}
pub(super) use option;
