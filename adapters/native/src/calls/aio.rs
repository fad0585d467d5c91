//! Linux AIO; see io_submit(2).

use super::time::Unit;
use super::transfer::Buffers::{List, One};
use crate::abi::*;
use crate::kernel::aio::{Context, Request};
use crate::kernel::descriptor::Object;
use crate::kernel::thread::{State, Wait};
use crate::kernel::{Kernel, Result, require};
use crate::real::words;
use std::ops::RangeInclusive;

/// The values of `IOCB_CMD_*`, and `IOCB_FLAG_RESFD`.
const READ: u16 = 0;
const WRITE: u16 = 1;
const SYNC: u16 = 2;
const SYNC_DATA: u16 = 3;
const READ_LIST: u16 = 7;
const WRITE_LIST: u16 = 8;
const HAS_COUNTER: u32 = 1;

/// The default of `aio-max-nr`.
const MAX_EVENTS: u32 = 65_536;
/// The events that fit into the first page of Linux's ring.
const MIN_EVENTS: u32 = 126;
const PAGE: u64 = 4_096;

impl Kernel {
    fn context(&mut self, id: u64) -> Result<&mut Context> {
        self.process().contexts.get_mut(&id).ok_or(EINVAL)
    }

    pub(super) fn io_setup(&mut self, capacity: u32, at: Address) -> Result {
        require(self.memory().words(at)? == [0] && capacity > 0, EINVAL)?;
        require(capacity <= MAX_EVENTS, EAGAIN)?;
        // libaio looks for a ring at this address, and makes a call if it finds zeros.
        let id = self.map_zeros(None, PAGE)?;
        let capacity = capacity.max(MIN_EVENTS) as usize;
        self.process().contexts.insert(id, Context { capacity, requests: Vec::new() });
        self.memory().write(at, &words(&[id])).map(|()| 0)
    }

    pub(super) fn io_destroy(&mut self, id: u64) -> Result {
        self.process().contexts.remove(&id).ok_or(EINVAL)?;
        self.wake_waiters();
        self.execute(SYS_munmap, [id, PAGE, 0, 0, 0, 0])
    }

    pub(super) fn io_submit(&mut self, id: u64, count: i64, list: Address) -> Result {
        self.context(id).and(require(count >= 0, EINVAL))?;
        for submitted in 0..count {
            if let Err(error) = self
                .memory()
                .words(list + 8 * submitted as u64)
                .and_then(|[at]| self.submit(id, at))
            {
                return if submitted == 0 { Err(error) } else { Ok(submitted) };
            }
        }
        Ok(count)
    }

    /// Executes the request whose control block is at this address, and queues its event.
    fn submit(&mut self, id: u64, address: u64) -> Result<()> {
        // Check the context, the file, and the `eventfd` that announces the end of the request.
        let block = self.memory().read_struct::<ControlBlock>(Address(address))?;
        let context = self.context(id)?;
        require(context.requests.len() < context.capacity, EAGAIN)?;
        let fd = field!(block, ControlBlock.fd);
        require(self.open_file(fd)?.file().is_some(), EINVAL)?;
        let mut counter = None;
        if field!(block, ControlBlock.flags) & HAS_COUNTER != 0 {
            let open_file = self.open_file(field!(block, ControlBlock.counter))?;
            require(matches!(open_file.object, Object::Counter(_)), EINVAL)?;
            counter = Some(open_file.id);
        }

        // Execute the request at once, as the ordinary call would.
        let at = field!(block, ControlBlock.buffer);
        let length = field!(block, ControlBlock.length);
        let offset = Some(field!(block, ControlBlock.offset));
        let flags = field!(block, ControlBlock.transfer_flags) & !RWF_NOWAIT;
        let result = match field!(block, ControlBlock.command) {
            READ => self.read(fd, One(at, length), offset),
            READ_LIST => self.read(fd, List(at, length), offset),
            WRITE => self.write(fd, One(at, length), offset, flags),
            WRITE_LIST => self.write(fd, List(at, length), offset, flags),
            SYNC => self.fsync(fd),
            SYNC_DATA => self.fdatasync(fd),
            _ => return Err(EINVAL),
        };

        // If the call has started a sync, let the request wait for it in the place of the thread.
        let state_after_call = std::mem::replace(&mut self.thread().state, State::Calls);
        let (result, sync) = if let State::Waits(Wait::Syncs(syncs, result)) = state_after_call {
            (result, syncs.first().copied())
        } else {
            match result {
                Ok(count) => (count, None),
                // Most errors become the result of the request, and do not fail `io_submit`.
                Err(Error::Number(errno)) if errno != libc::EBADF => ((-errno).into(), None),
                Err(error) => return Err(error),
            }
        };

        // Queue the request. If it waits for no sync, it has ended already, so announce that.
        let data = field!(block, ControlBlock.data);
        self.context(id)?.requests.push(Request { data, address, result, sync, counter });
        if sync.is_none() {
            self.announce_event(counter);
        }
        Ok(())
    }

    pub(super) fn io_getevents(
        &mut self,
        id: u64,
        wanted: RangeInclusive<i64>,
        at: Address,
        timeout: Address,
    ) -> Result {
        require(*wanted.start() >= 0 && !wanted.is_empty(), EINVAL)?;
        let timeout = self.timeout(timeout, Unit::Nano)?;

        let ended =
            self.context(id)?.requests.iter().filter(|request| request.sync.is_none()).count()
                as i64;
        if ended < *wanted.start() {
            self.wait(Wait::Change, self.clock.after(timeout), Ok(()), EINTR)?;
        }

        let count = ended.min(*wanted.end());
        let events = self
            .context(id)?
            .requests
            .extract_if(.., |request| request.sync.is_none())
            .take(count as usize);
        let bytes = words(&Vec::from_iter(
            events.flat_map(|request| [request.data, request.address, request.result as u64, 0]),
        ));
        self.memory().write(at, &bytes).map(|()| count)
    }
}
