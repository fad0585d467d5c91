//! What Linux puts on the stack of a new program: its arguments, its environment, and the auxiliary vector.

use super::memory::{Memory, bytes_of, words};
use crate::abi::*;

/// The most pointers that fit into the 2 MiB for arguments.
const MAX_POINTERS: usize = 1 << 18;

/// The real path of a program lies on its stack. It gets this length, so that no address depends on it.
const REAL_PATH: usize = 1_023;

/// The same path with that length.
pub fn padded(path: &str) -> Option<String> {
    Some("/".repeat(REAL_PATH.checked_sub(path.len())?) + path)
}

pub struct FirstStack {
    memory: Memory,
    /// The addresses at which the arguments start, the environment starts, and that ends.
    pub texts: [u64; 3],
    pub vector_at: u64,
    /// See getauxval(3). Each entry has its key, its value, and the address of the value.
    vector: Vec<[u64; 3]>,
}

impl FirstStack {
    pub fn get(&self, key: u64) -> u64 {
        self.vector.iter().find(|entry| entry[0] == key).map_or(0, |entry| entry[1])
    }

    pub fn entries(&self) -> impl Iterator<Item = (u64, u64)> {
        self.vector.iter().map(|[key, value, _]| (*key, *value))
    }

    /// Replaces the [`padded`] path by the name that the program expects.
    pub fn rename(&self, name: &str) -> Result<(), Error> {
        let mut name = bytes_of(name);
        name.resize(REAL_PATH, 0);
        self.memory.write(Address(self.get(AT_EXECFN)), &name)
    }

    pub fn set(&self, entries: &[(u64, u64)]) -> Result<(), Error> {
        entries.iter().try_for_each(|(key, value)| {
            match self.vector.iter().find(|entry| entry[0] == *key) {
                Some([.., at]) => self.memory.write(Address(*at), &words(&[*value])),
                None => Ok(()),
            }
        })
    }
}

impl Memory {
    /// A list that ends with a null pointer, without that.
    pub fn pointers(self, at: Address) -> Result<Vec<u64>, Error> {
        let mut all = Vec::new();
        let mut bytes = [0; 512];
        while all.len() < MAX_POINTERS {
            let count @ 8.. = self.read_some(at + 8 * all.len() as u64, &mut bytes) else {
                return Err(EFAULT);
            };
            for word in bytes[..count].as_chunks().0 {
                match u64::from_le_bytes(*word) {
                    0 => return Ok(all),
                    pointer => all.push(pointer),
                }
            }
        }
        Err(E2BIG)
    }

    pub fn first_stack(self, stack: u64) -> Result<FirstStack, Error> {
        let [count, arguments] = self.words(Address(stack))?;
        let env = self.pointers(Address(stack + 8 * (count + 2)))?;
        let mut at = stack + 8 * (count + 3 + env.len() as u64);
        let mut first =
            FirstStack { memory: self, texts: [0; 3], vector_at: at, vector: Vec::new() };
        while let [key @ 1..=u64::MAX, value] = self.words(Address(at))? {
            first.vector.push([key, value, at + 8]);
            at += 16;
        }
        let end = first.get(AT_EXECFN);
        first.texts = [arguments, env.first().copied().unwrap_or(end), end];
        Ok(first)
    }
}
