//! The instructions that read the real world without a call: `rdtsc`, `rdrand` and `rdseed`.
//!
//! The kernel can trap only the first. The C++ library uses the other two for `std::random_device`, so we replace them
//! in its code by an invalid instruction. In other code, data that looks the same would be damaged.

use super::Kernel;
use super::thread::State;
use crate::abi::*;
use crate::real::Registers;

/// The second byte of `rdrand` and `rdseed`, and that of `ud0`, which takes its place.
const RANDOM: u8 = 0xc7;
const INVALID: u8 = 0xff;
/// The flags of a result, and the one among them that reports success.
const FLAGS: u64 = 0x8d5;
const CARRY: u64 = 1;

/// A thread polls if it runs `rdtsc` this often in a row at one place. In other loops, only one in many counts.
const SAME_READS: u64 = 64;
const OTHER_READS: u64 = 1_000;

#[derive(Clone, Default)]
pub struct CounterReads {
    /// The instruction and the stack pointer of the last one.
    place: [u64; 2],
    at_this_place: u64,
    all: u64,
}

/// Whether code starts with `rdrand` or `rdseed`, and soon tests its success.
fn is_random(code: &[u8]) -> bool {
    let tests_carry =
        |pair: &[u8]| matches!(pair, [0x72 | 0x73, _] | [0x0f, 0x42 | 0x43 | 0x82 | 0x83 | 0x92]);
    // With 0 or 0xff in the fourth byte, these are the bytes of an offset.
    matches!(code, [0x0f, RANDOM, 0xf0..=0xff, 1..=0xfe, ..])
        && code[3..].windows(2).take(8).any(tests_carry)
}

fn register(registers: &mut Registers, number: u8) -> &mut u64 {
    let Registers {
        rax,
        rcx,
        rdx,
        rbx,
        rsp,
        rbp,
        rsi,
        rdi,
        r8,
        r9,
        r10,
        r11,
        r12,
        r13,
        r14,
        r15,
        ..
    } = registers;
    let all = [rax, rcx, rdx, rbx, rsp, rbp, rsi, rdi, r8, r9, r10, r11, r12, r13, r14, r15];
    all.into_iter().nth(usize::from(number % 16)).expect("there are 16")
}

impl Kernel {
    /// Called for the code of each library that a guest maps.
    pub fn trap_random_instructions(&mut self, library: &str, address: Address, length: u64) {
        if library.contains("/libstdc++.so") {
            let mut code = vec![0; length.min(16 << 20) as usize];
            self.memory().read_some(address, &mut code);
            for place in (0..code.len()).filter(|place| is_random(&code[*place..])) {
                self.memory().patch(address + place as u64 + 1, INVALID);
            }
        }
    }

    /// After `rdtsc`. MySQL takes random numbers from it all the time, and must not rest after each.
    pub(super) fn polls_counter(&mut self) -> bool {
        let thread = self.thread();
        let reads = &mut thread.counter_reads;
        let place = [thread.registers.rip, thread.registers.rsp];
        let at_this_place = if reads.place == place { reads.at_this_place + 1 } else { 0 };
        *reads = CounterReads { place, at_this_place, all: reads.all + 1 };
        at_this_place >= SAME_READS || reads.all.is_multiple_of(OTHER_READS)
    }

    /// Executes the instruction behind this signal if it is `rdtsc`, `rdrand` or `rdseed`, and returns whether it was.
    pub(super) fn emulate(&mut self, signal: c_int) -> bool {
        let mut registers = self.thread().registers;
        let mut code = [0; 4];
        let now = self.clock.now;
        self.memory().read_some(Address(registers.rip), &mut code);

        // Split off a REX prefix, which selects 64 bits, or one of the registers from `r8` on.
        let has_prefix = code[0] >> 4 == 4;
        let prefix = if has_prefix { code[0] } else { 0 };
        let prefix_length = usize::from(has_prefix);
        match (signal, &code[prefix_length..][..3]) {
            // Answer `rdtsc` and `rdtscp` with the time in nanoseconds. `rdtscp` also gives the processor's number.
            (SIGSEGV, [0x0f, 0x31, _] | [0x0f, 0x01, 0xf9]) if !has_prefix => {
                registers.rax = now & 0xffff_ffff;
                registers.rdx = now >> 32;
                let is_rdtscp = code[1] == 0x01;
                if is_rdtscp {
                    registers.rcx = 0;
                }
                registers.rip += if is_rdtscp { 3 } else { 2 };
            }

            // Answer a replaced `rdrand` or `rdseed` from the seed. The carry flag reports its success.
            (SIGILL, [0x0f, INVALID, operand @ 0xf0..=0xff]) => {
                let has_64_bits = prefix & 8 != 0;
                let unused_bits = if has_64_bits { 0 } else { 32 };
                let register_number = (operand & 7) | ((prefix & 1) << 3);
                *register(&mut registers, register_number) = self.entropy.bits() >> unused_bits;
                registers.eflags = (registers.eflags & !FLAGS) | CARRY;
                registers.rip += 3 + prefix_length as u64;
            }
            _ => return false,
        }

        let thread = self.thread();
        thread.registers = registers;
        thread.state = State::Ready;
        true
    }
}
