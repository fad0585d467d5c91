//! Checked access to the memory of a module. Numbers in it are little-endian.

use super::errno::Errno;

/// The maximum number of buffers in one read or write, as in Linux.
pub(super) const MAX_BUFFERS: u64 = 1024;

pub(super) struct Memory<'a>(pub &'a mut [u8]);

/// A part of the memory, as the module names it.
#[derive(Clone, Copy)]
pub(super) struct Buffer {
    pub at: u64,
    pub length: u64,
}

impl Memory<'_> {
    pub(crate) fn get(&self, at: u64, length: u64) -> Result<&[u8], Errno> {
        Ok(&self.0[self.range(at, length)?])
    }

    pub(crate) fn get_mut(&mut self, at: u64, length: u64) -> Result<&mut [u8], Errno> {
        let range = self.range(at, length)?;
        Ok(&mut self.0[range])
    }

    /// Reads a number of `width` bytes, at most 8.
    pub(crate) fn number(&self, at: u64, width: usize) -> Result<u64, Errno> {
        let mut bytes = [0; 8];
        bytes[..width].copy_from_slice(self.get(at, width as u64)?);
        Ok(u64::from_le_bytes(bytes))
    }

    pub(crate) fn put(&mut self, at: u64, bytes: &[u8]) -> Result<(), Errno> {
        self.get_mut(at, bytes.len() as u64)?.copy_from_slice(bytes);
        Ok(())
    }

    /// Writes a size or an address.
    pub(crate) fn put_u32(&mut self, at: u64, number: u64) -> Result<(), Errno> {
        self.put(at, &(number as u32).to_le_bytes())
    }

    /// Writes a structure whose fields are all aligned to 8 bytes.
    pub(crate) fn put_u64s(&mut self, at: u64, numbers: &[u64]) -> Result<(), Errno> {
        let indices = self.get_mut(at, 8 * numbers.len() as u64)?.chunks_exact_mut(8);
        indices
            .zip(numbers)
            .for_each(|(index, number)| index.copy_from_slice(&number.to_le_bytes()));
        Ok(())
    }

    /// Reads a list of `iovec`, and checks each of them.
    pub(crate) fn buffers(&self, list: Buffer) -> Result<Vec<Buffer>, Errno> {
        if list.length > MAX_BUFFERS {
            return Err(Errno::Invalid);
        }
        let buffer = |entry| {
            let at = self.number(entry, 4)?;
            let length = self.number(entry + 4, 4)?;
            self.range(at, length).map(|_| Buffer { at, length })
        };
        (0..list.length).map(|index| buffer(list.at + 8 * index)).collect()
    }

    fn range(&self, at: u64, length: u64) -> Result<std::ops::Range<usize>, Errno> {
        match at.checked_add(length) {
            Some(end) if end <= self.0.len() as u64 => Ok(at as usize..end as usize),
            _ => Err(Errno::BadAddress),
        }
    }
}
