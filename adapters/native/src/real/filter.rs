//! The seccomp filter. It lists the calls that may reach the kernel; each other call stops the thread.
//!
//! It is written by hand because one rule needs the address of the call, which the crates for seccomp do not offer.

use super::addresses::HUGE_PAGE;
use super::sys::STARTING;
use super::vdso;
use libc::*;

/// These change only the memory or the registers of the caller.
pub const OWN_MEMORY: [c_long; 6] =
    [SYS_brk, SYS_munmap, SYS_mprotect, SYS_mremap, SYS_sigaltstack, SYS_arch_prctl];

/// A new mapping may have only these flags. Others name a file, take real memory at once, or get a random address.
const PLAIN_MAPPING: c_int = MAP_ANONYMOUS
    | MAP_PRIVATE
    | MAP_SHARED
    | MAP_FIXED
    | MAP_FIXED_NOREPLACE
    | MAP_NORESERVE
    | MAP_STACK
    | MAP_GROWSDOWN;

/// The offsets in `struct seccomp_data`. An argument stands for its lower half.
const NUMBER: u32 = 0;
const ARCHITECTURE: u32 = 4;
const ADDRESS: u32 = 8;
const fn argument(index: u32) -> u32 {
    16 + 8 * index
}

const X86_64: u32 = 0xc000_003e;

/// The word at an offset, a mask for it, and the value that it must have.
type Condition = (u32, u32, u32);

fn instruction(code: u32, k: u32, skipped_if_false: usize) -> sock_filter {
    sock_filter { code: code as u16, jt: 0, jf: skipped_if_false as u8, k }
}

/// Returns the action if all conditions hold, and otherwise goes on behind the rule.
fn rule(conditions: &[Condition], action: u32) -> Vec<sock_filter> {
    let mut code = Vec::new();
    for (index, &(offset, mask, value)) in conditions.iter().enumerate() {
        let rest = 3 * (conditions.len() - index - 1) + 1;
        code.push(instruction(BPF_LD | BPF_W | BPF_ABS, offset, 0));
        code.push(instruction(BPF_ALU | BPF_AND | BPF_K, mask, 0));
        code.push(instruction(BPF_JMP | BPF_JEQ | BPF_K, value, rest));
    }
    code.push(instruction(BPF_RET | BPF_K, action, 0));
    code
}

/// Builds the instructions of the filter. The first rule that matches a call decides.
pub fn program() -> Vec<sock_filter> {
    // A condition is the offset of a word, a mask, and the value that the masked word must have.
    let is = |offset: u32, value: u32| (offset, u32::MAX, value);
    let call = |number: c_long| is(NUMBER, number as u32);
    let behind_gate = vdso::gate() + 2;

    // A plain mapping is anonymous and has no unusual flags. A small one is shorter than a huge page. An argument has
    // two words, and its upper one lies 4 bytes behind it.
    let other_flags = !PLAIN_MAPPING as u32 | MAP_ANONYMOUS as u32;
    let plain_mapping = [call(SYS_mmap), (argument(3), other_flags, MAP_ANONYMOUS as u32)];
    let is_small = [(argument(1), !(HUGE_PAGE as u32 - 1), 0), is(argument(1) + 4, 0)];

    // These calls reach the real kernel without a stop.
    let mut allowed = Vec::from(OWN_MEMORY.map(|number| vec![call(number)]));
    allowed.extend([
        [plain_mapping, is_small].concat(),
        vec![call(SYS_madvise), is(argument(2), MADV_DONTNEED as u32)],
        // This only asks for a handler. Go does so for each signal.
        vec![call(SYS_rt_sigaction), is(argument(1), 0), is(argument(1) + 4, 0)],
        vec![call(SYS_execve), is(argument(5), STARTING)],
        vec![call(SYS_exit), is(argument(5), STARTING)],
        vec![is(ADDRESS, behind_gate as u32), is(ADDRESS + 4, (behind_gate >> 32) as u32)],
    ]);
    let mut rules =
        Vec::from_iter(allowed.iter().flat_map(|conditions| rule(conditions, SECCOMP_RET_ALLOW)));

    // We choose the address of a large mapping, unless the guest has.
    let has_no_hint = [call(SYS_mmap), is(argument(0), 0), is(argument(0) + 4, 0)];
    rules.extend(rule(&has_no_hint, SECCOMP_RET_TRACE));
    rules.extend(rule(&plain_mapping, SECCOMP_RET_ALLOW));

    // Docker's filter answers this call before a tracer sees it. It must take no time without Docker either.
    rules.extend(rule(&[call(SYS_clone3)], SECCOMP_RET_ERRNO | ENOSYS as u32));

    // Each other call stops the thread.
    rules.extend(rule(&[], SECCOMP_RET_TRACE));

    // Kill a process that makes a call of 32-bit code, because such calls have other numbers.
    let head = [
        instruction(BPF_LD | BPF_W | BPF_ABS, ARCHITECTURE, 0),
        instruction(BPF_JMP | BPF_JEQ | BPF_K, X86_64, rules.len()),
    ];
    [&head[..], &rules, &rule(&[], SECCOMP_RET_KILL_PROCESS)].concat()
}
