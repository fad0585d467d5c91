//! The arguments and the random numbers of a process.

use super::memory::{Buffer, Memory};
use super::{Host, Outcome};

impl Host {
    pub(super) fn args_sizes_get(
        &self,
        memory: &mut Memory<'_>,
        count_at: u64,
        size_at: u64,
    ) -> Outcome {
        let size = self.arguments.iter().map(|argument| argument.len() as u64 + 1).sum();
        memory.put_u32(count_at, self.arguments.len() as u64)?;
        Ok(memory.put_u32(size_at, size)?)
    }

    pub(super) fn args_get(
        &mut self,
        memory: &mut Memory<'_>,
        list_at: u64,
        mut text_at: u64,
    ) -> Outcome {
        for (index, argument) in (0..).zip(&self.arguments) {
            let length = argument.len() as u64;
            self.work.add(length)?;
            memory.put_u32(list_at + 4 * index, text_at)?;
            memory.put(text_at, argument.as_bytes())?;
            memory.put(text_at + length, &[0])?;
            text_at += length + 1;
        }
        Ok(())
    }

    pub(super) fn random_get(&mut self, memory: &mut Memory<'_>, buffer: Buffer) -> Outcome {
        let bytes = memory.get_mut(buffer.at, buffer.length)?;
        self.work.add(buffer.length)?;
        for chunk in bytes.chunks_mut(8) {
            chunk.copy_from_slice(&self.random.bits().to_le_bytes()[..chunk.len()]);
        }
        Ok(())
    }
}
