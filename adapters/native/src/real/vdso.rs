//! Our own vDSO: the smallest shared object in which the C libraries and Go find the clock functions.
//!
//! The kernel's vDSO would read the real clock. Without any, each look at the clock would be a system call, and runs
//! would take more than twice as long.

use super::memory::words;
use super::shared::VDSO;
use super::sys::splitbrain_guest_code as CODE;

/// The places of the parts in the page.
const SEGMENTS: u64 = 0x40;
const DYNAMIC: u64 = 0x100;
const HASH: u64 = 0x1c0;
const VERSIONS: u64 = 0x1f0;
const SYMBOLS: u64 = 0x200;
const DEFINITIONS: u64 = 0x280;
const NAMES: u64 = 0x300;
const TEXT: u64 = 0x400;

const FUNCTIONS: [&str; 4] =
    ["__vdso_clock_gettime", "__vdso_gettimeofday", "__vdso_time", "__vdso_getcpu"];

/// The place of the gate (0), or of a function (from 1).
fn place(index: usize) -> u64 {
    TEXT + u64::from(u16::from_le_bytes([CODE[4 * index], CODE[4 * index + 1]]))
}

/// The address of the `syscall` instruction through which we let a guest make a real call.
pub fn gate() -> u64 {
    VDSO + place(0)
}

/// Builds the page of the vDSO, in the format of elf(5).
pub fn image() -> Vec<u8> {
    let mut page = vec![0; 4096];
    let mut put = |at: u64, bytes: &[u8]| page[at as usize..][..bytes.len()].copy_from_slice(bytes);
    let halves =
        |values: &[u16]| Vec::from_iter(values.iter().flat_map(|value| value.to_le_bytes()));
    let ints = |values: &[u32]| Vec::from_iter(values.iter().flat_map(|value| value.to_le_bytes()));

    // Write the header of a shared object (3) for x86-64 (62), with the place and the sizes of its tables.
    put(0, b"\x7fELF\x02\x01\x01");
    put(16, &halves(&[3, 62, 1]));
    put(32, &words(&[SEGMENTS]));
    put(52, &halves(&[64, 56, 2, 64]));

    // Write two segments: the whole page, and the dynamic section. Each starts with its type and its access.
    let executable_load = 1 | 5 << 32;
    let readable_dynamic = 2 | 4 << 32;
    put(SEGMENTS, &words(&[executable_load, 0, 0, 0, 4096, 4096, 4096]));
    put(SEGMENTS + 56, &words(&[readable_dynamic, DYNAMIC, DYNAMIC, DYNAMIC, 160, 160, 8]));

    // Write the dynamic section, which has the place of each table.
    let dynamic = [
        [4, HASH],                  // DT_HASH
        [5, NAMES],                 // DT_STRTAB
        [6, SYMBOLS],               // DT_SYMTAB
        [10, TEXT - NAMES],         // DT_STRSZ: the size of the names
        [11, 24],                   // DT_SYMENT: the size of a symbol
        [14, 1],                    // DT_SONAME: the name of the object
        [0x6fff_fff0, VERSIONS],    // DT_VERSYM
        [0x6fff_fffc, DEFINITIONS], // DT_VERDEF
        [0x6fff_fffd, 2],           // DT_VERDEFNUM: the number of definitions
    ];
    put(DYNAMIC, &words(dynamic.as_flattened()));

    // Write a hash table of one bucket, with a chain through all symbols.
    put(HASH, &ints(&[1, 5, 1, 0, 2, 3, 4, 0]));

    // Go crashes without versions. The first definition is the object, and the second is LINUX_2.6 with its hash.
    put(VERSIONS, &halves(&[0, 2, 2, 2, 2]));
    put(DEFINITIONS, &ints(&[0x1_0001, 0x1_0001, 0, 20, 28, 1, 0]));
    put(DEFINITIONS + 28, &ints(&[1, 0x1_0002, 0x3ae_75f6, 20, 0, 17, 0]));

    // Add a symbol and a name for each function, and then their code.
    let mut names = b"\0linux-vdso.so.1\0LINUX_2.6\0".to_vec();
    for (index, name) in (1..).zip(FUNCTIONS) {
        let global_function = 0x12 << 32 | 1 << 48;
        let symbol = [names.len() as u64 | global_function, place(index), 8];
        put(SYMBOLS + 24 * index as u64, &words(&symbol));
        names.extend(name.bytes().chain([0]));
    }
    put(NAMES, &names);
    put(TEXT, &CODE);
    page
}
