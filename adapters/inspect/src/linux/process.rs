//! The mappings and the libraries of a process.

use libc::{AT_BASE, AT_ENTRY, AT_PHDR, AT_PHNUM, PT_DYNAMIC, PT_INTERP, PT_PHDR};
use native::probe::{Address, Inside, Memory};
use object::elf::DT_DEBUG;
use std::ops::Range;

/// No list in the memory of a program is followed further than this.
const LONGEST: u64 = 2_000;

pub(crate) struct Process {
    pub id: i32,
    pub memory: Memory,
    /// As the process sees it.
    pub executable: String,
    /// The keys and values of its auxiliary vector, with the zeros at its end.
    pub vector: Vec<[u64; 2]>,
    pub mappings: Vec<Mapping>,
}

/// A line of proc_pid_maps(5).
pub(crate) struct Mapping {
    pub addresses: Range<u64>,
    /// Such as `r-xp`.
    pub access: String,
    pub offset: u64,
    pub source: Source,
}

pub(crate) enum Source {
    /// Its pages are zero until they are used.
    Anonymous,
    /// A file of the host, by its real path.
    File(String),
    /// Anonymous memory that it shares with its relatives.
    Shared,
    /// A file of the simulated disk.
    Memory,
}

impl Mapping {
    fn parse(line: &str) -> Option<Mapping> {
        let number = |digits: &str| u64::from_str_radix(digits, 16).ok();
        let mut fields = line.split_whitespace();
        let (start, end) = fields.next()?.split_once('-')?;
        let source = match line.find('/') {
            // The real clock is in these.
            None if line.contains("[v") => return None,
            None => Source::Anonymous,
            Some(_) if line.ends_with("/dev/zero (deleted)") => Source::Shared,
            Some(_) if line.ends_with("(deleted)") => Source::Memory,
            Some(at) => Source::File(line[at..].into()),
        };
        let access = fields.next()?.into();
        let offset = number(fields.next()?)?;
        Some(Mapping { addresses: number(start)?..number(end)?, access, offset, source })
    }

    pub(crate) fn file(&self) -> Option<&str> {
        if let Source::File(path) = &self.source { Some(path) } else { None }
    }
}

impl Process {
    pub(crate) fn of(machine: Inside<'_>, thread: i32) -> Process {
        let (id, real, _) = machine.thread(thread);
        let memory = Memory(real);
        let maps = std::fs::read(format!("/proc/{}/maps", real.0)).unwrap_or_default();
        Process {
            id,
            memory,
            executable: machine.executable(id).into(),
            vector: pairs(memory, machine.vector(id)).chain([[0; 2]]).collect(),
            mappings: String::from_utf8_lossy(&maps).lines().filter_map(Mapping::parse).collect(),
        }
    }

    pub(crate) fn mapping_at(&self, address: u64) -> Option<&Mapping> {
        self.mappings.iter().find(|mapping| mapping.addresses.contains(&address))
    }

    fn auxiliary(&self, key: u64) -> u64 {
        self.vector.iter().find(|pair| pair[0] == key).map_or(0, |pair| pair[1])
    }

    /// The real path of its program. None if that lies on the simulated disk.
    pub(crate) fn program(&self) -> Option<&str> {
        self.mapping_at(self.auxiliary(AT_ENTRY))?.file()
    }

    /// The address of the segment of its program that has this type.
    fn segment(&self, kind: u32) -> Option<Address> {
        let table = self.auxiliary(AT_PHDR);
        let headers = self
            .memory
            .word_list(Address(table), 7 * self.auxiliary(AT_PHNUM).min(LONGEST) as usize)
            .ok()?;
        let planned = |kind: u32| {
            headers.chunks(7).find(|header| header[0] as u32 == kind).map(|header| header[2])
        };
        Some(Address(table.wrapping_sub(planned(PT_PHDR)?).wrapping_add(planned(kind)?)))
    }

    /// The first entry of the loader's list; see `struct r_debug` in link.h.
    fn link_map(&self) -> Option<u64> {
        let [_, debug] = pairs(self.memory, self.segment(PT_DYNAMIC)?)
            .find(|pair| pair[0] == DT_DEBUG as u64)?;
        self.memory.words(Address(debug)).ok().map(|[_, first]| first)
    }

    /// Its loader and its libraries: the path by which it knows each, and the real one.
    pub(crate) fn libraries(&self) -> Vec<(String, &str)> {
        let mut indices =
            Vec::from_iter(self.segment(PT_INTERP).map(|name| (name, self.auxiliary(AT_BASE))));
        let mut entry = self.link_map().unwrap_or(0);
        while indices.len() < LONGEST as usize
            && let Ok([_, name, dynamic, next]) = self.memory.words(Address(entry))
        {
            indices.push((Address(name), dynamic));
            entry = next;
        }
        let library =
            |(name, inside)| Some((self.memory.path(name).ok()?, self.mapping_at(inside)?.file()?));
        indices.into_iter().filter_map(library).filter(|(name, _)| !name.is_empty()).collect()
    }
}

/// Keys with their values, up to the key 0.
fn pairs(memory: Memory, start: Address) -> impl Iterator<Item = [u64; 2]> {
    (0..LONGEST)
        .map_while(move |index| memory.words(start + 16 * index).ok().filter(|[key, _]| *key != 0))
}

pub(crate) fn bytes(words: &[u64]) -> Vec<u8> {
    words.iter().flat_map(|word| word.to_le_bytes()).collect()
}
