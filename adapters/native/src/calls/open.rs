//! open(2).

use crate::abi::*;
use crate::kernel::descriptor::{NamedFile, Object, Source};
use crate::kernel::paths::{Entry, Found, SHARED_MEMORY, host_error};
use crate::kernel::pseudo_files::Device;
use crate::kernel::{Kernel, Result, require};

/// The C library calls it 0, but Linux sets this flag for each file.
const LARGE_FILE: c_int = 0o100_000;
/// The flags that only `open` itself looks at.
const ONLY_AT_OPEN: c_int = O_CREAT | O_EXCL | O_NOCTTY | O_TRUNC;

impl Kernel {
    /// It is a file of `/dev/shm` without a name.
    pub(super) fn memfd_create(&mut self, name_at: Address, flags: u32) -> Result<Fd> {
        require(flags & !(MFD_CLOEXEC | MFD_ALLOW_SEALING) == 0, EINVAL)?;
        self.memory().path(name_at)?;
        let path = format!("{SHARED_MEMORY}/memfd:{}", self.stamp());
        let file = NamedFile::new(Source::Disk(self.create(&path, false, 0o777)?), path.clone());
        let fd = self.open(
            Object::File(file),
            O_RDWR | if flags & MFD_CLOEXEC != 0 { O_CLOEXEC } else { 0 },
        );
        self.files.remove(&path).map_err(|error| self.disk_error(error)).and(fd)
    }

    pub(super) fn openat(
        &mut self,
        base: Fd,
        path_at: Address,
        flags: c_int,
        mode: mode_t,
    ) -> Result<Fd> {
        let flags = match flags & O_PATH {
            0 => flags | LARGE_FILE,
            _ => flags & (O_PATH | O_CLOEXEC | O_DIRECTORY | O_NOFOLLOW),
        };
        if self.thread().progress > 0 {
            return self.await_other_end();
        }
        let has = |flag: c_int| flags & flag == flag;
        // Programs then create a file with a name.
        require(!has(O_TMPFILE), EOPNOTSUPP)?;
        require(!has(O_CREAT | O_DIRECTORY), EINVAL)?;
        let follows = !has(O_NOFOLLOW) && !has(O_CREAT | O_EXCL);
        let mut found = self.find(base, path_at, follows)?;
        self.look_at(&found.path);
        let fd = self.free_descriptor(0)?;
        let writes = flags & O_ACCMODE != O_RDONLY;
        if writes && !has(O_CREAT | O_EXCL) {
            self.check_permission(&found.path)?;
        }
        match &found.entry {
            None if has(O_CREAT) && !found.has_slash => self.check_changeable(&found)?,
            _ if has(O_CREAT | O_EXCL) || has(O_DIRECTORY) => {}
            Some(Entry::Lower(file)) if file.is(S_IFIFO) => self.copy_up(&mut found)?,
            Some(Entry::Lower(file)) if file.is(S_IFDIR) => {}
            Some(Entry::Lower(_) | Entry::Text(_)) if writes || has(O_TRUNC) => {
                self.copy_up(&mut found)?
            }
            _ => {}
        }
        let Found { path, mut entry, is_on_disk, has_slash, .. } = found;
        // A real run of the program may have left a file in /tmp.
        entry.take_if(|it| {
            is_on_disk
                && writes
                && has(O_CREAT)
                && matches!(it, Entry::Lower(file) if file.is(S_IFREG))
        });
        if let Some(entry) = &entry {
            require(!has(O_CREAT | O_EXCL), EEXIST)?;
            match self.is_directory(entry) {
                true => require(!writes && !has(O_CREAT) && !has(O_TRUNC), EISDIR)?,
                false => require(!has(O_DIRECTORY), ENOTDIR)?,
            }
        }
        let is_emptied = has(O_TRUNC) && matches!(entry, Some(Entry::Disk(_)));
        let source = match entry {
            None if !has(O_CREAT) => return Err(ENOENT),
            None if has_slash => return Err(EISDIR),
            None => Source::Disk(self.create(&path, false, mode)?),
            Some(Entry::Disk(id)) if self.link_target(id).is_some() => return Err(ELOOP),
            Some(Entry::Disk(id)) if self.kind_of(id) == S_IFSOCK && !has(O_PATH) => {
                return Err(ENXIO);
            }
            Some(Entry::Disk(id)) if self.kind_of(id) == S_IFIFO && !has(O_PATH) => {
                return self.open_named_pipe(id, flags & !ONLY_AT_OPEN);
            }
            Some(Entry::Disk(id)) if has(O_TRUNC) => {
                self.resize_file(id, 0)?;
                Source::Disk(id)
            }
            Some(Entry::Disk(id)) => Source::Disk(id),
            Some(Entry::Device(device)) => Source::Device(device),
            Some(Entry::Directory) => Source::Directory,
            Some(Entry::Link(_)) => return Err(ELOOP),
            Some(Entry::Descriptor(open_file)) => {
                return Ok(self.install(fd, open_file, has(O_CLOEXEC)));
            }
            // The C library names another thread in this way. The thread keeps its old name.
            Some(Entry::Text(_))
                if writes && self.process_at(&path).is_some_and(|it| it.2 == "comm") =>
            {
                Source::Device(Device::Null)
            }
            Some(Entry::Lower(_) | Entry::Text(_)) if writes || has(O_TRUNC) => {
                return Err(self.read_only(&path));
            }
            Some(Entry::Text(text)) => Source::Text(text),
            Some(Entry::Lower(file)) => {
                let real = file.is(S_IFREG).then_some(&file.data.target);
                let content = real.map(std::fs::File::open).transpose().map_err(host_error)?;
                if content.is_some() {
                    self.note_use(&file);
                }
                Source::Lower((file, content).into())
            }
        };
        let file = NamedFile::new(source, path);
        let fd = self.open(Object::File(file), flags & !ONLY_AT_OPEN)?;
        let open_file = self.any_open_file(fd)?;
        self.notify_open_file(&open_file, IN_OPEN);
        if is_emptied {
            self.notify_open_file(&open_file, IN_MODIFY);
        }
        Ok(fd)
    }
}
