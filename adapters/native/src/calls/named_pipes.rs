//! How a named pipe is opened; see fifo(7).

use crate::abi::*;
use crate::kernel::clock::Deadline;
use crate::kernel::descriptor::Object;
use crate::kernel::pipe::{Name, PIPE_CAPACITY, Pipe, Stream};
use crate::kernel::thread::Wait;
use crate::kernel::{Kernel, Result, require};
use sim_core::files::FileId;
use std::cell::RefCell;
use std::rc::Rc;

impl Kernel {
    /// Opens an end of a named pipe. Without `O_NONBLOCK`, the call waits until the other end is open.
    pub(super) fn open_named_pipe(&mut self, file: FileId, flags: c_int) -> Result<Fd> {
        self.check_channel(file)?;

        // All ends share one pipe. Its name counts the ends of both kinds.
        let pipe = self.pipe_of(file).unwrap_or_else(|| Pipe::new(PIPE_CAPACITY, false));
        let unused = Name { file, open: [0; 2], opened: [0; 2] };
        let name = *pipe.borrow_mut().name.get_or_insert(unused);
        let [open_readers, _] = name.open;
        let [readers_so_far, writers_so_far] = name.opened;

        // A writer that does not wait needs a reader.
        let access = flags & O_ACCMODE;
        let waits = flags & O_NONBLOCK == 0;
        if access == O_WRONLY && !waits {
            require(open_readers > 0, ENXIO)?;
        }

        // Open this end at once, because it counts as open while it waits.
        let reads = if access == O_WRONLY { None } else { Some(pipe.clone()) };
        let writes = if access == O_RDONLY { None } else { Some(pipe.clone()) };
        let stream = Stream { reads, writes };
        stream.count_ends(1);
        self.wake_waiters();
        let fd = self.open(Object::Stream(stream), flags)?;
        if !waits || !pipe.borrow().is_closed {
            return Ok(fd);
        }

        // Wait for the next opening of the other end. The call is then tried again, so keep the number of that opening
        // in the upper half of the thread's progress, and the descriptor in the lower half.
        let others_so_far = if access == O_RDONLY { writers_so_far } else { readers_so_far };
        let awaited = u64::from(others_so_far) + 1;
        self.thread().progress = awaited << 32 | fd.0 as u64;
        self.await_other_end()
    }

    /// Returns the pipe of a named pipe, if a process has one of its ends open.
    fn pipe_of(&self, file: FileId) -> Option<Rc<RefCell<Pipe>>> {
        for descriptor in self.processes.values().flat_map(|process| process.descriptors.values()) {
            if let Object::Stream(stream) = &descriptor.open_file.object
                && let Some(pipe) = stream.pipe()
                && pipe.borrow().name.is_some_and(|name| name.file == file)
            {
                return Some(pipe.clone());
            }
        }
        None
    }

    /// The other end may be closed again before this thread runs. So its progress has the number of that end.
    pub(super) fn await_other_end(&mut self) -> Result<Fd> {
        let awaited = self.thread().progress >> 32;
        let fd = Fd(self.thread().progress as c_int);
        let open_file = self.open_file(fd)?;
        let Object::Stream(stream) = &open_file.object else { return Err(EBADF) };
        let name = stream.pipe().and_then(|pipe| pipe.borrow().name).ok_or(EBADF)?;
        if u64::from(name.opened[usize::from(open_file.can_read())]) >= awaited {
            return Ok(fd);
        }
        drop(open_file);
        let result = self.wait(Wait::Change, Deadline::Never, Ok(fd), Error::Restart);
        if result == Err(Error::Restart) {
            self.close(fd)?;
        }
        result
    }
}
