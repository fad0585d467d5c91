//! The places in the code of a guest that can take a breakpoint.

mod functions;

use super::memory::Memory;
use super::spin::notices_step;
use iced_x86::{Decoder, DecoderOptions, Instruction, Mnemonic, OpKind};
use nix::sys::ptrace;
use sim_core::sorted::VecSet;
use std::os::unix::fs::MetadataExt as _;
use std::sync::{Arc, Mutex, PoisonError};

const INT3: u8 = 0xcc;

/// The start of an instruction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Site {
    /// An offset in a file, or an address.
    pub at: u64,
    /// We do not see `munmap`. These bytes show whether the code is still there.
    pub code: [u8; 8],
}

impl Site {
    /// Sets or removes its breakpoint. False if that changes nothing.
    pub fn set(self, memory: Memory, is_on: bool) -> bool {
        let pid = memory.0.pid();
        let at = self.at as ptrace::AddressType;
        let Ok(mut bytes) = ptrace::read(pid, at).map(i64::to_le_bytes) else { return false };
        let fits = bytes.iter().zip(self.code).all(|(now, old)| *now == old || *now == INT3);
        let first = if is_on { INT3 } else { self.code[0] };
        fits && std::mem::replace(&mut bytes[0], first) != first
            && ptrace::write(pid, at, i64::from_le_bytes(bytes)).is_ok()
    }
}

/// The places of a file at which threads can switch.
#[derive(Default)]
pub struct Atomics {
    /// Its atomic instructions, and those behind them, in the order of their offsets.
    pub sites: Vec<Site>,
    /// Whether it seems to have locks in code that cannot take a breakpoint.
    pub is_incomplete: bool,
}

/// Searches a file of the host.
pub fn atomic_sites(path: &str) -> Arc<Atomics> {
    /// The device, the inode and the time of the last change.
    type Version = (u64, u64, i64, i64);
    static KNOWN: Mutex<Vec<(Version, Arc<Atomics>)>> = Mutex::new(Vec::new());

    let Ok(data) = std::fs::metadata(path) else { return Arc::default() };
    let version = (data.dev(), data.ino(), data.ctime(), data.ctime_nsec());
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some((_, sites)) = known.iter().find(|file| file.0 == version) {
        return sites.clone();
    }
    let sites = Arc::new(scan(&std::fs::read(path).unwrap_or_default()));
    known.push((version, sites.clone()));
    sites
}

fn scan(file: &[u8]) -> Atomics {
    let Some(functions::Code { functions, gaps }) = functions::code(file) else {
        return Atomics { sites: Vec::new(), is_incomplete: has_lock(file) };
    };

    let mut offsets = VecSet::new();
    for (start, code) in functions.into_iter().filter(|(_, code)| may_have_atomics(code)) {
        offsets.extend(around(code, is_atomic).into_iter().map(|at| start + at as u64));
    }

    // A gap can have data, which a breakpoint would damage. So take only the instruction with which locks begin, whose
    // bytes are too many to occur by chance.
    let mut is_incomplete = false;
    for (start, code) in gaps.into_iter().filter(|(_, code)| has_lock(code)) {
        let found = around(code, is_lock);
        is_incomplete |= found.is_empty();
        offsets.extend(found.into_iter().map(|at| start + at as u64));
    }

    let site = |at: &u64| Some(Site { at: *at, code: *file[*at as usize..].first_chunk()? });
    let sites = offsets.iter().filter_map(site).filter(|site| !notices_step(&site.code));
    Atomics { sites: sites.collect(), is_incomplete }
}

/// Whether code has the bytes of `lock cmpxchg`.
fn has_lock(code: &[u8]) -> bool {
    memchr::memchr_iter(0xf0, code)
        .any(|at| matches!(code[at + 1..], [0x0f, 0xb1, ..] | [0x40..=0x4f, 0x0f, 0xb1, ..]))
}

fn is_lock(instruction: &Instruction) -> bool {
    instruction.has_lock_prefix() && instruction.mnemonic() == Mnemonic::Cmpxchg
}

fn is_atomic(instruction: &Instruction) -> bool {
    instruction.has_lock_prefix()
        || instruction.mnemonic() == Mnemonic::Xchg && instruction.op0_kind() == OpKind::Memory
}

/// Spares the decoder most functions.
fn may_have_atomics(code: &[u8]) -> bool {
    memchr::memchr3_iter(0xf0, 0x86, 0x87, code).any(|at| {
        let mut rest = &code[at + 1..];
        if code[at] != 0xf0 {
            // After these bytes, it is a part of a jump, `mov` or `lea`, unless a constant ends with them.
            let is_other = matches!(code[..at], [.., 0x0f] | [.., 0x40..=0x4f, 0x89 | 0x8b | 0x8d]);
            return !is_other && matches!(rest, [..0xc0, ..]);
        }
        while let [0x40..=0x4f | 0x64..=0x67, behind @ ..] = rest {
            rest = behind;
        }
        match rest {
            [0x0f, second, ..] => {
                matches!(second, 0xab | 0xb0 | 0xb1 | 0xb3 | 0xba | 0xbb | 0xc0 | 0xc1 | 0xc7)
            }
            [first @ ..0x38, ..0xc0, ..] => first & 6 == 0,
            _ => matches!(rest, [0x80..=0x83 | 0xf6 | 0xf7 | 0xfe | 0xff, ..0xc0, ..]),
        }
    })
}

/// The wanted instructions, and those behind them. Empty if there is data among the code.
fn around(code: &[u8], is_wanted: fn(&Instruction) -> bool) -> Vec<usize> {
    let mut decoder = Decoder::new(64, code, DecoderOptions::NONE);
    let mut found = Vec::new();
    let mut instruction = Instruction::default();
    let mut was_atomic = false;
    while decoder.can_decode() {
        let at = decoder.position();
        decoder.decode_out(&mut instruction);
        if instruction.is_invalid() {
            return Vec::new();
        }
        let is_atomic = is_wanted(&instruction);
        if is_atomic || was_atomic {
            found.push(at);
        }
        was_atomic = is_atomic;
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_atomic_instructions_count() {
        // `mov eax` with a constant that looks like the next one, `lock inc [rax]`, `nop`, `xchg [rdi], eax`,
        // `xchg ecx, ebx` and `ret`
        let code = [0xb8, 0xf0, 0xff, 0, 0, 0xf0, 0xff, 0, 0x90, 0x87, 0x07, 0x87, 0xd9, 0xc3];
        assert_eq!(around(&code, is_atomic), [5, 8, 9, 11]);
        assert_eq!(
            [5..8, 9..11, 11..14].map(|it| may_have_atomics(&code[it])),
            [true, true, false]
        );
        assert!(around(&[&code[..], &[0x06]].concat(), is_atomic).is_empty());
    }

    #[test]
    fn a_damaged_file_causes_no_panic() {
        let mut file = std::fs::read("/proc/self/exe").unwrap();
        assert!(scan(&file).sites.len() > 100 && !scan(&file).is_incomplete);

        // A packed program has no sections.
        assert!(scan(&file[..file.len() / 2]).is_incomplete);

        let mut rng = sim_core::Rng::at(1);
        for _ in 0..300 {
            // The headers of the sections are at the end.
            let at = file.len() - 1 - rng.index(2_500);
            file[at] = rng.bits() as u8;
            functions::code(&file);
        }
    }
}
