//! How a named pipe is opened; see fifo(7).

use crate::abi::*;
use crate::kernel::clock::Deadline;
use crate::kernel::descriptor::Object;
use crate::kernel::pipe::{Name, PIPE_CAPACITY, Pipe, Stream};
use crate::kernel::thread::Wait;
use crate::kernel::{Kernel, Result, require};
use sim_core::files::FileId;

impl Kernel {
    /// Opens an end of a named pipe. Without `O_NONBLOCK`, the call waits until the other end is open.
    pub(super) fn open_named_pipe(&mut self, file: FileId, flags: c_int) -> Result<Fd> {
        self.check_channel(file)?;

        // All ends share one pipe, so look for one that is open already.
        let mut descriptors =
            self.processes.values().flat_map(|process| process.descriptors.values());
        let known = descriptors.find_map(|descriptor| {
            let Object::Stream(stream) = &descriptor.open_file.object else { return None };
            stream
                .pipe()
                .filter(|pipe| pipe.borrow().name.is_some_and(|name| name.file == file))
                .cloned()
        });
        let pipe = known.unwrap_or_else(|| Pipe::new(PIPE_CAPACITY, false));
        let name =
            *pipe.borrow_mut().name.get_or_insert(Name { file, open: [0; 2], opened: [0; 2] });

        // A writer that does not wait needs a reader.
        let access = flags & O_ACCMODE;
        let waits = flags & O_NONBLOCK == 0;
        require(access != O_WRONLY || waits || name.open[0] > 0, ENXIO)?;
        let [reads, writes] =
            [O_WRONLY, O_RDONLY].map(|only| (access != only).then(|| pipe.clone()));
        let stream = Stream { reads, writes };
        stream.count_ends(1);
        self.wake_waiters();

        // An end counts while it waits, so it gets its descriptor now.
        let fd = self.open(Object::Stream(stream), flags)?;
        if !waits || !pipe.borrow().is_closed {
            return Ok(fd);
        }

        // The next attempt of this call needs the descriptor, and the number of the opening that it waits for.
        self.thread().progress =
            (u64::from(name.opened[usize::from(access == O_RDONLY)]) + 1) << 32 | fd.0 as u64;
        self.await_other_end()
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
