//! open(2).

use crate::kernel::descriptor::{Object, OpenFile, Source};
use crate::kernel::paths::{Entry, Found, host_error};
use crate::kernel::{Kernel, Result, require};
use libc::*;

/// The C library calls it 0, but Linux sets this flag for each file.
const LARGE_FILE: c_int = 0o100_000;
/// The flags that only `open` itself looks at.
const ONLY_AT_OPEN: c_int = O_CREAT | O_EXCL | O_NOCTTY | O_TRUNC;

impl Kernel {
    pub(super) fn openat(&mut self, base: u64, path_at: u64, flags: c_int, mode: u64) -> Result {
        let flags = match flags & O_PATH {
            0 => flags | LARGE_FILE,
            _ => flags & (O_PATH | O_CLOEXEC | O_DIRECTORY | O_NOFOLLOW),
        };
        let has = |flag: c_int| flags & flag == flag;
        // Programs then create a file with a name.
        require(!has(O_TMPFILE), EOPNOTSUPP)?;
        require(!has(O_CREAT | O_DIRECTORY), EINVAL)?;
        let follows = !has(O_NOFOLLOW) && !has(O_CREAT | O_EXCL);
        let Found { path, mut entry, is_on_disk, has_slash, .. } =
            self.find(base, path_at, follows)?;
        self.free_descriptor(0)?;
        let writes = flags & O_ACCMODE != O_RDONLY;
        // A real run of the program may have left a file in /tmp.
        entry.take_if(|it| {
            is_on_disk
                && writes
                && has(O_CREAT)
                && matches!(it, Entry::Host(data) if data.is_file())
        });
        if let Some(entry) = &entry {
            require(!has(O_CREAT | O_EXCL), EEXIST)?;
            match self.is_directory(entry) {
                true => require(!writes && !has(O_CREAT) && !has(O_TRUNC), EISDIR)?,
                false => require(!has(O_DIRECTORY), ENOTDIR)?,
            }
        }
        let source = match entry {
            None if !has(O_CREAT) => return Err(ENOENT),
            None if has_slash => return Err(EISDIR),
            None if is_on_disk => Source::Disk(self.create(&path, false, mode)?),
            None => return Err(self.read_only(&path)),
            Some(Entry::Disk(id)) if has(O_TRUNC) => {
                self.resize_file(id, 0).map(|_| Source::Disk(id))?
            }
            Some(Entry::Disk(id)) => Source::Disk(id),
            Some(Entry::Device(device)) => Source::Device(device),
            Some(Entry::Directory) => Source::Directory,
            Some(Entry::Link(_)) => return Err(ELOOP),
            Some(Entry::Descriptor(fd)) => return self.dup(fd, 0, has(O_CLOEXEC)),
            Some(Entry::Host(_) | Entry::Text(_)) if writes || has(O_TRUNC) => {
                return Err(self.read_only(&path));
            }
            Some(Entry::Text(text)) => Source::Text(text),
            Some(Entry::Host(data)) => {
                let file = std::fs::File::open(&path).map_err(host_error)?;
                self.host_files.extend(data.is_file().then(|| path.clone()));
                Source::Host(file)
            }
        };
        let file = OpenFile { source, path, position: 0.into(), listing: Vec::new().into() };
        self.open(Object::File(file), flags & !ONLY_AT_OPEN)
    }
}
