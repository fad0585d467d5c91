//! The calls that read, write, seek and resize.

use super::descriptors::{APPENDS, MAY_READ, MAY_WRITE, SYNCS, Target};
use super::errno::Errno;
use super::memory::{Buffer, MAX_BUFFERS, Memory};
use super::{Host, Outcome, WAIT};
use sim_core::files::FileId;

/// The work for each buffer of a call.
const BUFFER_WORK: u64 = 50;
/// The work for each change of a file. It limits the changes of one turn, which all go into the trace.
const CHANGE_WORK: u64 = 5000;

impl Host {
    /// Reads at an offset, or else at the position of the descriptor.
    pub(super) fn read(
        &mut self,
        memory: &mut Memory<'_>,
        number: u64,
        list: Buffer,
        offset: Option<u64>,
        count_at: u64,
    ) -> Outcome {
        let buffers = self.buffers(memory, list, count_at)?;
        let descriptor = self.descriptors.get_mut(number)?;
        let blocks = descriptor.blocks();

        let mut count = 0;
        match &mut descriptor.target {
            Target::Directory(_) => return Err(Errno::IsDirectory.into()),
            _ if descriptor.rights & MAY_READ == 0 => return Err(Errno::BadDescriptor.into()),

            // Fill the buffers from the file, one after the other. A read at an offset does not move the position.
            Target::File { id, position } => {
                let file = self.disk.files.read(*id)?;
                let start = offset.unwrap_or(*position).min(file.len() as u64) as usize;
                let mut rest = &file[start..];
                for buffer in buffers {
                    let (part, later) = rest.split_at(rest.len().min(buffer.length as usize));
                    rest = later;
                    memory.put(buffer.at, part)?;
                    count += part.len() as u64;
                }
                if offset.is_none() {
                    *position += count;
                }
            }

            // What remains is the standard input. Without any input, the call waits, unless the descriptor does not
            // block.
            _ if offset.is_some() => return Err(Errno::NotSeekable.into()),
            _ if self.streams.unread() == 0 && buffers.iter().any(|buffer| buffer.length > 0) => {
                return if blocks { WAIT } else { Err(Errno::Again.into()) };
            }
            _ => {
                for buffer in buffers {
                    count += self.streams.read(memory.get_mut(buffer.at, buffer.length)?) as u64;
                }
            }
        }

        self.work.add(count)?;
        Ok(memory.put_u32(count_at, count)?)
    }

    /// Writes at an offset, or else at the position of the descriptor.
    pub(super) fn write(
        &mut self,
        memory: &mut Memory<'_>,
        number: u64,
        list: Buffer,
        offset: Option<u64>,
        count_at: u64,
    ) -> Outcome {
        let buffers = self.buffers(memory, list, count_at)?;
        let count = buffers.iter().map(|buffer| buffer.length).sum();
        let parts = buffers.iter().map(|buffer| memory.get(buffer.at, buffer.length));
        let parts = parts.collect::<Result<Vec<_>, _>>()?;
        let descriptor = self.descriptors.get(number)?;
        let flags = descriptor.flags;

        match descriptor.target {
            _ if descriptor.rights & MAY_WRITE == 0 => return Err(Errno::BadDescriptor.into()),
            Target::Stdin | Target::Directory(_) => return Err(Errno::BadDescriptor.into()),
            _ if count > u32::MAX.into() => return Err(Errno::Invalid.into()),

            // A write at an offset does not move the position. The flags may ask to append, and to sync each write.
            Target::File { .. } if count == 0 => {}
            Target::File { id, position } => {
                let position = if flags & APPENDS != 0 { self.disk.size(id) } else { position };
                self.write_file(id, offset.unwrap_or(position), &parts, count)?;
                if offset.is_none() {
                    self.descriptors.get_mut(number)?.target =
                        Target::File { id, position: position + count };
                }
                if flags & SYNCS != 0 {
                    self.disk.sync(id);
                }
            }

            // The output streams have no offsets.
            _ if offset.is_some() => return Err(Errno::NotSeekable.into()),
            Target::Stdout => parts.iter().try_for_each(|part| self.streams.write_stdout(part))?,
            Target::Stderr => {
                self.work.add(count)?;
                parts.iter().for_each(|part| self.streams.write_stderr(part));
            }
        }

        Ok(memory.put_u32(count_at, count)?)
    }

    /// Checks all addresses of a read or write, before it has any effect.
    fn buffers(
        &mut self,
        memory: &Memory<'_>,
        list: Buffer,
        count_at: u64,
    ) -> Outcome<Vec<Buffer>> {
        // The work comes first, because a bad address at the end of the list takes as long to find.
        self.work.add(list.length.min(MAX_BUFFERS) * BUFFER_WORK)?;
        memory.get(count_at, 4)?;
        Ok(memory.buffers(list)?)
    }

    fn write_file(&mut self, id: FileId, offset: u64, parts: &[&[u8]], count: u64) -> Outcome {
        let growth = self.reserve_length(id, offset.saturating_add(count))?;
        self.work.add(CHANGE_WORK + count)?;
        self.disk.files.write(id, offset, &parts.concat())?;
        self.disk.note_write(id, count.max(growth));
        Ok(())
    }

    pub(super) fn seek(
        &mut self,
        memory: &mut Memory<'_>,
        number: u64,
        distance: i64,
        origin: u64,
        position_at: u64,
    ) -> Outcome {
        let new = match &mut self.descriptors.get_mut(number)?.target {
            Target::File { id, position } => {
                let origins = [0, *position, self.disk.size(*id)];
                let origin = *origins.get(origin as usize).ok_or(Errno::Invalid)? as i64;
                let new = origin.checked_add(distance).and_then(|new| u64::try_from(new).ok());
                *position = new.ok_or(Errno::Invalid)?;
                *position
            }
            // A directory has cookies instead of a position.
            Target::Directory(_) => 0,
            _ => return Err(Errno::NotSeekable.into()),
        };
        Ok(memory.put_u64s(position_at, &[new])?)
    }

    pub(super) fn set_size(&mut self, number: u64, length: u64) -> Outcome {
        self.resize(self.writable_file(number)?, length)
    }

    /// Extends a file to at least this length.
    pub(super) fn allocate(&mut self, number: u64, length: u64) -> Outcome {
        let id = self.writable_file(number)?;
        self.resize(id, length.max(self.disk.size(id)))
    }

    pub(super) fn resize(&mut self, id: FileId, length: u64) -> Outcome {
        let old = self.disk.size(id);
        self.reserve_length(id, length)?;
        self.work.add(CHANGE_WORK)?;
        self.disk.files.resize(id, length)?;
        self.disk.note_write(id, old.abs_diff(length));
        Ok(())
    }

    fn writable_file(&self, number: u64) -> Result<FileId, Errno> {
        let descriptor = self.descriptors.get(number)?;
        match descriptor.target {
            Target::File { id, .. } if descriptor.rights & MAY_WRITE != 0 => Ok(id),
            _ => Err(Errno::Invalid),
        }
    }
}
