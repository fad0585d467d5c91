//! Proves that a loop without calls only waits for another thread.
//!
//! A tick interrupts such a loop at a random point. We then step through it. If its registers and all memory repeat, it
//! cannot end by itself. We move it to a fixed point of the loop, so that the moment of the tick leaves no trace.

use super::memory::Memory;
use super::tracee::{Registers, Stop, Tracee};
use crate::abi::Address;
use iced_x86::{Decoder, Mnemonic, OpKind};
use libc::{SIGSTOP, SIGTRAP};
use nix::sys::ptrace::{self, regset::NT_PRFPREG};
use sim_core::drive::replay::Fold;
use sim_core::sorted::VecMap;
use std::hash::{Hash as _, Hasher as _};
use std::os::unix::fs::FileExt as _;

/// The most instructions of a loop.
const LONGEST: usize = 1_500;
/// The flags that instructions set, without those of the debugger.
const RESULT_FLAGS: u64 = 0xcd5;
const PAGE: u64 = 4096;

/// A loop, as the hashes of the registers at each of its instructions. It starts at the least one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Spin(Vec<u64>);

impl Spin {
    pub fn length(&self) -> usize {
        self.0.len()
    }
}

/// Takes about this many steps through a thread that is stopped at a signal. If it spins, it then stops at the start
/// of the loop.
///
/// `known` is the loop in which it was before. Other threads have changed the memory since, but if the same registers
/// follow each other again, the costly comparison of all memory is not repeated.
///
/// # Errors
///
/// The stop at which it is stopped instead, if that is not one of a step.
pub fn find_spin(tracee: Tracee, steps: usize, known: Option<&Spin>) -> Result<Option<Spin>, Stop> {
    // Step until the registers repeat. The states since their first occurrence are the loop.
    let mut seen = vec![state(tracee).ok_or(Stop::Dying)?];
    let start = loop {
        let Some(next) = step(tracee)? else { return Ok(None) };
        if seen.len() > steps.min(LONGEST) {
            return Ok(None);
        }
        match seen.iter().position(|earlier| *earlier == next) {
            Some(start) => break start,
            None => seen.push(next),
        }
    };

    // Go on to the least state, which does not depend on where the tick has interrupted the loop.
    let mut states = seen.split_off(start);
    let min = (0..states.len()).min_by_key(|index| states[*index]).unwrap_or(0);
    if !follows(tracee, &states[1..=min])? {
        return Ok(None);
    }
    states.rotate_left(min);
    let spin = Spin(states);
    if known == Some(&spin) {
        return Ok(Some(spin));
    }

    let is_endless = round_changes_nothing(tracee, &spin)?;
    Ok(if is_endless { Some(spin) } else { None })
}

/// Runs the thread through its loop again, and returns whether that has changed nothing.
fn round_changes_nothing(tracee: Tracee, spin: &Spin) -> Result<bool, Stop> {
    // Most loops only read, and a look at all memory of a database takes a good part of a second. So run a second
    // round, which compares the memory, only if the loop may write.
    let Spin(states) = spin;
    for with_memory in [false, true] {
        let before = whole_state(tracee, with_memory);
        let mut writes = false;
        for expected in states[1..].iter().chain(&states[..1]) {
            writes |= may_write(tracee);
            if step(tracee)? != Some(*expected) {
                return Ok(false);
            }
        }
        if with_memory || !writes {
            return Ok(before.is_some() && whole_state(tracee, with_memory) == before);
        }
    }
    Ok(false)
}

/// Whether the next instruction may change other memory than the top of the stack.
fn may_write(tracee: Tracee) -> bool {
    let (Some(registers), mut code) = (tracee.registers(), [0; 15]) else { return true };
    Memory(tracee).read_some(Address(registers.rip), &mut code);
    let next = Decoder::new(64, &code, 0).decode();
    let only_reads = matches!(next.mnemonic(), Mnemonic::Cmp | Mnemonic::Test | Mnemonic::Nop);
    // The first operand is the destination. Without any, its kind is that of a register.
    next.is_invalid()
        || !only_reads && !matches!(next.op0_kind(), OpKind::Register | OpKind::NearBranch64)
}

/// Whether its next steps lead to these states.
fn follows(tracee: Tracee, states: &[u64]) -> Result<bool, Stop> {
    for expected in states {
        if step(tracee)? != Some(*expected) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Whether code starts with `pushf`, `popf`, `int3` or `syscall`.
pub(super) fn notices_step(code: &[u8]) -> bool {
    matches!(code, [0x9c | 0x9d | 0xcc, ..] | [0x0f, 0x05, ..])
}

/// The registers after one more instruction, if that is an ordinary one.
pub fn step_over(tracee: Tracee) -> Option<Registers> {
    advance(tracee).ok()?.then(|| tracee.registers())?
}

/// For a loop whose state does not repeat: its least address in its outermost function. Only addresses that it passes
/// again and again count, so that the moment of the tick does not matter.
pub fn head_of_loop(tracee: Tracee) -> Option<u64> {
    const LOOKS: u64 = 4;
    const STEPS: usize = 5_000;
    // For each address: in how many looks in a row it was seen, and with which highest stack pointer.
    let mut seen = VecMap::<u64, (u64, u64)>::new();
    for look in 0..LOOKS {
        for _ in 0..STEPS {
            let Registers { rip, rsp, .. } = step_over(tracee)?;
            let (looks, stack) = seen.entry(rip).or_default();
            (*looks, *stack) = (*looks + u64::from(*looks == look), rsp.max(*stack));
        }
    }
    let steady = seen.iter().filter(|(_, (looks, _))| *looks == LOOKS);
    steady.min_by_key(|(_, (_, stack))| !stack).map(|(at, _)| *at)
}

/// The state after one more instruction. None if that instruction would notice the step.
fn step(tracee: Tracee) -> Result<Option<u64>, Stop> {
    Ok(if advance(tracee)? { state(tracee) } else { None })
}

fn advance(tracee: Tracee) -> Result<bool, Stop> {
    let mut code = [0; 2];
    Memory(tracee).read_some(Address(tracee.registers().ok_or(Stop::Dying)?.rip), &mut code);
    if notices_step(&code) {
        return Ok(false);
    }
    loop {
        match tracee.step() {
            Stop::Signal(SIGTRAP) => return Ok(true),
            Stop::Signal(SIGSTOP) => {}
            other => return Err(other),
        }
    }
}

/// A hash of the registers, and of the top of the stack, where code without optimisation keeps its variables.
fn state(tracee: Tracee) -> Option<u64> {
    let all = tracee.registers()?;
    let Registers { rip, rsp, rbp, rax, rbx, rcx, rdx, rsi, rdi, eflags, .. } = all;
    let Registers { r8, r9, r10, r11, r12, r13, r14, r15, .. } = all;
    let mut hash = Fold::default();
    let mut stack = [0; 256];
    [rip, rsp, rbp, rax, rbx, rcx, rdx, rsi, rdi, eflags & RESULT_FLAGS].hash(&mut hash);
    [r8, r9, r10, r11, r12, r13, r14, r15].hash(&mut hash);
    Memory(tracee).read_some(Address(rsp), &mut stack);
    hash.write(&stack);
    Some(hash.finish())
}

/// A hash of the registers for numbers, and of all writable pages that are in use.
fn whole_state(tracee: Tracee, with_memory: bool) -> Option<u64> {
    /// The pages whose entries in proc_pid_pagemap(5) are read together.
    const BATCH: u64 = 4096;

    let memory = Memory(tracee);
    let mut hash = Fold::default();
    let numbers = ptrace::getregset::<NT_PRFPREG>(tracee.pid()).ok()?;
    (numbers.st_space, numbers.xmm_space).hash(&mut hash);
    if !with_memory {
        return Some(hash.finish());
    }

    let entries = std::fs::File::open(format!("/proc/{}/pagemap", tracee.0)).ok()?;
    let mut batch = vec![0; 8 * BATCH as usize];
    let mut page = vec![0; PAGE as usize];
    for mapping in memory.mappings().iter().filter(|mapping| mapping.is_writable) {
        let pages = mapping.addresses.start / PAGE..mapping.addresses.end / PAGE;
        for first in pages.clone().step_by(BATCH as usize) {
            let batch = &mut batch[..8 * BATCH.min(pages.end - first) as usize];
            entries.read_exact_at(batch, 8 * first).ok()?;
            let is_used = |(_, entry): &(u64, &[u8])| entry[7] & 0xc0 != 0;
            for (number, _) in (first..).zip(batch.chunks(8)).filter(is_used) {
                let count = memory.read_some(Address(number * PAGE), &mut page);
                hash.write_long(&page[..count]);
            }
        }
    }
    Some(hash.finish())
}
