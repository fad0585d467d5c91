//! The memory segments of System V. Each is a part of the [shared memory](crate::real::Shared).

use super::{Kernel, Result};
use crate::MAX_MEMORY;
use crate::abi::*;
use crate::real::Memory;

#[derive(Clone)]
pub struct Segment {
    /// None after its removal.
    pub key: Option<key_t>,
    pub size: u64,
    pub mode: u32,
    pub creator: pid_t,
    pub owner: [u32; 2],
}

/// The segments lie before the first mapped file.
pub fn place(id: usize) -> u64 {
    (id as u64 + 1) * MAX_MEMORY
}

impl Kernel {
    pub fn attachments(&self, id: usize) -> u64 {
        let running = self.processes.values().filter(|process| process.status.is_none());
        running
            .flat_map(|process| Memory(process.real).mappings())
            .filter(|mapping| mapping.offset == Some(place(id)))
            .count() as u64
    }

    pub fn segment(&self, id: usize) -> Result<&Segment> {
        self.segments
            .get(id)
            .filter(|segment| segment.key.is_some() || self.attachments(id) > 0)
            .ok_or(EINVAL)
    }
}
