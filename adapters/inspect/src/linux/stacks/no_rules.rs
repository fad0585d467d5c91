//! Finds the caller of a function that has no rules for unwinding, as those of musl.
//!
//! It follows the instructions, and adds up what they do to the stack pointer: from the start of the function if a
//! symbol shows that, and otherwise up to a `ret`. A search of the stack for return addresses would also find old ones.

use iced_x86::{Decoder, DecoderOptions, Instruction, Mnemonic, OpKind, Register};
use std::collections::BTreeSet;

/// The most instructions that one search reads.
const MAX_STEPS: usize = 4_000;

/// Where a frame has the values of its caller, as offsets from its stack pointer.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Layout {
    pub return_address: i64,
    pub frame_pointer: Option<i64>,
}

/// A point on the way through a function. Its offsets count from the stack pointer at the start of the way.
#[derive(Clone, Copy)]
struct Point {
    address: u64,
    stack_pointer: i64,
    /// Where `rbp` was pushed and not yet popped, and from where it was popped without such a push.
    pushed: Option<i64>,
    popped: Option<i64>,
}

impl Point {
    /// Applies an instruction. None if its effect on the stack pointer is no constant.
    fn pass(mut self, instruction: &Instruction) -> Option<Point> {
        let register =
            (instruction.op0_kind() == OpKind::Register).then(|| instruction.op0_register());
        let constant = || instruction.try_immediate(1).ok().map(|value| value as i64);
        match (instruction.mnemonic(), register) {
            (Mnemonic::Push, _) => {
                self.stack_pointer -= 8;
                if register == Some(Register::RBP) {
                    self.pushed.get_or_insert(self.stack_pointer);
                }
            }
            (Mnemonic::Pop, _) => {
                if register == Some(Register::RBP) && self.pushed.take().is_none() {
                    self.popped = Some(self.stack_pointer);
                }
                self.stack_pointer += 8;
            }
            (Mnemonic::Add, Some(Register::RSP)) => self.stack_pointer += constant()?,
            (Mnemonic::Sub, Some(Register::RSP)) => self.stack_pointer -= constant()?,
            (Mnemonic::Leave, _) | (_, Some(Register::RSP)) => return None,
            _ => {}
        }
        self.address = instruction.next_ip();
        Some(self)
    }
}

/// Gives the bytes from an address on.
pub(crate) type Code<'a> = &'a dyn Fn(u64) -> Option<&'a [u8]>;

/// Follows all branches from an address, and returns the point before the first instruction that is the goal.
fn search(code: Code<'_>, start: u64, is_goal: &dyn Fn(&Instruction) -> bool) -> Option<Point> {
    let mut open = vec![Point { address: start, stack_pointer: 0, pushed: None, popped: None }];
    let mut seen = BTreeSet::new();
    while let Some(point) = open.pop().filter(|_| seen.len() < MAX_STEPS) {
        let Some(bytes) = code(point.address).filter(|_| seen.insert(point.address)) else {
            continue;
        };
        let instruction = Decoder::with_ip(64, bytes, point.address, DecoderOptions::NONE).decode();
        if is_goal(&instruction) {
            return Some(point);
        }

        let Some(next) = point.pass(&instruction) else { continue };
        let mnemonic = instruction.mnemonic();
        if instruction.op0_kind() == OpKind::NearBranch64 && mnemonic != Mnemonic::Call {
            open.push(Point { address: instruction.near_branch64(), ..next });
        }
        let ends = [Mnemonic::Jmp, Mnemonic::Ret, Mnemonic::Hlt, Mnemonic::Ud2, Mnemonic::INVALID];
        if !ends.contains(&mnemonic) {
            open.push(next);
        }
    }
    None
}

/// The layout at the instruction that contains `address`, in a function that starts at `start`.
pub(crate) fn from_start(code: Code<'_>, start: u64, address: u64) -> Option<Layout> {
    let Point { stack_pointer, pushed, .. } =
        search(code, start, &|it| (it.ip()..it.next_ip()).contains(&address))?;
    let frame_pointer = pushed.map(|offset| offset - stack_pointer);
    Some(Layout { return_address: -stack_pointer, frame_pointer })
}

/// The layout before the instruction at `address`, in a function that returns.
pub(crate) fn from_end(code: Code<'_>, address: u64) -> Option<Layout> {
    let end = search(code, address, &|it| it.mnemonic() == Mnemonic::Ret)?;
    (end.stack_pointer >= 0)
        .then_some(Layout { return_address: end.stack_pointer, frame_pointer: end.popped })
}
