//! open(2).

use crate::abi::*;
use crate::kernel::descriptor::{NamedFile, Object, OpenLower, Source};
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

    /// Opens the file at a path, and creates or empties it if the flags say so.
    pub(super) fn openat(
        &mut self,
        base: Fd,
        path_at: Address,
        flags: c_int,
        mode: mode_t,
    ) -> Result<Fd> {
        // With `O_PATH`, Linux ignores most other flags.
        let flags = match flags & O_PATH {
            0 => flags | LARGE_FILE,
            _ => flags & (O_PATH | O_CLOEXEC | O_DIRECTORY | O_NOFOLLOW),
        };
        let has = |flag: c_int| flags & flag == flag;

        // An earlier attempt of this call has opened a named pipe already.
        if self.thread().progress > 0 {
            return self.await_other_end();
        }

        // Refuse `O_TMPFILE`. Programs then create a file with a name.
        require(!has(O_TMPFILE), EOPNOTSUPP)?;
        require(!has(O_CREAT | O_DIRECTORY), EINVAL)?;

        // Find the file. Without a free descriptor, the call must fail before it changes anything.
        let follows = !has(O_NOFOLLOW) && !has(O_CREAT | O_EXCL);
        let mut found = self.find(base, path_at, follows)?;
        self.look_at(&found.path);
        let fd = self.free_descriptor(0)?;
        self.prepare_to_open(&mut found, flags)?;

        // Create or open the file. A named pipe, and a path that means a descriptor, are opened in their own ways.
        let is_emptied = has(O_TRUNC) && matches!(found.entry, Some(Entry::Disk(_)));
        let source = match found.entry {
            None if !has(O_CREAT) => return Err(ENOENT),
            None if found.has_slash => return Err(EISDIR),
            None => Source::Disk(self.create(&found.path, false, mode)?),
            Some(Entry::Disk(id)) if self.kind_of(id) == S_IFIFO && !has(O_PATH) => {
                return self.open_named_pipe(id, flags & !ONLY_AT_OPEN);
            }
            // A file without a name is opened anew, so it gets a position of its own.
            Some(Entry::Descriptor(open_file)) => match open_file.file() {
                Some(NamedFile { source: Source::Disk(id), path, .. }) => {
                    found.path.clone_from(path);
                    self.open_entry(Entry::Disk(*id), path, flags)?
                }
                _ => return Ok(self.install(fd, open_file, has(O_CLOEXEC))),
            },
            Some(entry) => self.open_entry(entry, &found.path, flags)?,
        };

        // Install the descriptor, and notify the watchers of the file.
        let file = NamedFile::new(source, found.path);
        let fd = self.open(Object::File(file), flags & !ONLY_AT_OPEN)?;
        let open_file = self.any_open_file(fd)?;
        self.notify_open_file(&open_file, IN_OPEN);
        if is_emptied {
            self.notify_open_file(&open_file, IN_MODIFY);
        }
        Ok(fd)
    }

    /// Checks that the flags of `open` fit what it has found. A lower file (one of the host or the image) that will
    /// change is copied to the disk.
    fn prepare_to_open(&mut self, found: &mut Found, flags: c_int) -> Result<()> {
        let has = |flag: c_int| flags & flag == flag;
        let writes = flags & O_ACCMODE != O_RDONLY;
        if writes && !has(O_CREAT | O_EXCL) {
            self.check_permission(&found.path)?;
        }

        // Make sure that a new file, a change, or the state of a named pipe goes to the disk. Nothing else can take it.
        match &found.entry {
            None if has(O_CREAT) && !found.has_slash => self.check_changeable(found)?,
            _ if has(O_CREAT | O_EXCL) || has(O_DIRECTORY) => {}
            Some(Entry::Lower(file)) if file.is(S_IFIFO) => self.copy_up(found)?,
            Some(Entry::Lower(file)) if file.is(S_IFDIR) => {}
            Some(Entry::Lower(_) | Entry::Text(_)) if writes || has(O_TRUNC) => {
                self.copy_up(found)?
            }
            _ => {}
        }

        // A real run of the program may have left a file in /tmp. Ignore it, so that the call creates a new one.
        let may_create = found.is_on_disk && writes && has(O_CREAT);
        if may_create && matches!(&found.entry, Some(Entry::Lower(file)) if file.is(S_IFREG)) {
            found.entry = None;
        }

        // Check the flags against an existing entry. A directory can only be opened for reading.
        let Some(entry) = &found.entry else { return Ok(()) };
        require(!has(O_CREAT | O_EXCL), EEXIST)?;
        if self.is_directory(entry) {
            require(!writes && !has(O_CREAT) && !has(O_TRUNC), EISDIR)
        } else {
            require(!has(O_DIRECTORY), ENOTDIR)
        }
    }

    /// Opens an existing entry, and returns where its content comes from.
    fn open_entry(&mut self, entry: Entry, path: &str, flags: c_int) -> Result<Source> {
        let has = |flag: c_int| flags & flag == flag;
        let writes = flags & O_ACCMODE != O_RDONLY;
        Ok(match entry {
            // A link is only found here if the call must not follow it. The caller has handled descriptors.
            Entry::Link(_) | Entry::Descriptor(_) => return Err(ELOOP),
            Entry::Disk(id) if self.link_target(id).is_some() => return Err(ELOOP),

            Entry::Disk(id) if self.kind_of(id) == S_IFSOCK && !has(O_PATH) => return Err(ENXIO),
            Entry::Disk(id) => {
                if has(O_TRUNC) {
                    self.resize_file(id, 0)?;
                }
                Source::Disk(id)
            }
            Entry::Device(device) => Source::Device(device),
            Entry::Directory => Source::Directory,

            // Drop what is written to `/proc/PID/comm`. The C library names another thread so; it keeps its old name.
            Entry::Text(_)
                if writes && self.process_at(path).is_some_and(|(.., name)| name == "comm") =>
            {
                Source::Device(Device::Null)
            }

            // What was not copied to the disk cannot change.
            Entry::Lower(_) | Entry::Text(_) if writes || has(O_TRUNC) => {
                return Err(self.read_only(path));
            }
            Entry::Text(text) => Source::Text(text),
            Entry::Lower(file) => {
                let mut content = None;
                if file.is(S_IFREG) {
                    content = Some(std::fs::File::open(&file.data.target).map_err(host_error)?);
                    self.note_use(&file);
                }
                Source::Lower(OpenLower { file, content }.into())
            }
        })
    }
}
