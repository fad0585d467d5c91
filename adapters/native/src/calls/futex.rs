//! futex(2).

mod inheritance;
mod robust;

use super::time::{Unit, absolute};
use crate::abi::*;
use crate::kernel::clock::Deadline;
use crate::kernel::thread::{Futex, State, Wait};
use crate::kernel::{Id, Kernel, Result, require};

pub(super) const ALL_BITS: u32 = u32::MAX;

impl Kernel {
    /// Waits on a futex, or wakes its waiters. `fourth` is the address of a timeout, or a number of threads. `other` is
    /// a second futex. `last` is a set of bits, an expected value or an operation, depending on the command.
    pub(super) fn futex(
        &mut self,
        address: Address,
        operation: c_int,
        value: u32,
        fourth: u64,
        other: Address,
        last: u32,
    ) -> Result {
        let is_wall_clock = operation & FUTEX_CLOCK_REALTIME != 0;
        let command = operation & FUTEX_CMD_MASK;
        let is_private = operation & FUTEX_PRIVATE_FLAG != 0;

        // Check the arguments in the order of Linux.
        let timeout = match command {
            FUTEX_WAIT | FUTEX_WAIT_BITSET | FUTEX_LOCK_PI | FUTEX_LOCK_PI2 => {
                self.timeout(Address(fourth), Unit::Nano)?
            }
            _ => None,
        };
        require(!is_wall_clock || matches!(command, FUTEX_WAIT_BITSET | FUTEX_LOCK_PI2), ENOSYS)?;
        let bits = match command {
            FUTEX_WAIT_BITSET | FUTEX_WAKE_BITSET => last,
            _ => ALL_BITS,
        };
        require(bits != 0, EINVAL)?;
        self.check_futex(address, is_private)?;

        // Linux wakes at least one thread, even if the call asks for none.
        let max = (value as i32).max(1) as usize;
        match command {
            // Only `FUTEX_WAIT_BITSET` has an absolute timeout.
            FUTEX_WAIT | FUTEX_WAIT_BITSET => {
                let deadline = match timeout {
                    Some(time) if command == FUTEX_WAIT_BITSET => absolute(is_wall_clock, time),
                    span => self.clock.after(span),
                };
                let interrupted = if timeout.is_some() { EINTR } else { Error::Restart };
                self.wait_on_futex(address, value, bits, deadline, interrupted)
            }

            FUTEX_WAKE | FUTEX_WAKE_BITSET => Ok(self.wake(address, is_private, bits, max)),

            // Wake some waiters, and move further ones to the other futex.
            FUTEX_REQUEUE | FUTEX_CMP_REQUEUE => {
                let wake_count = value as i32;
                let move_count = fourth as i32;
                require(wake_count >= 0 && move_count >= 0, EINVAL)?;
                self.check_futex(other, is_private)?;
                if command == FUTEX_CMP_REQUEUE {
                    let expected = last;
                    require(self.memory().int(address)? == expected, EAGAIN)?;
                }
                let woken = self.wake(address, is_private, ALL_BITS, wake_count as usize);
                Ok(woken + self.requeue(address, other, is_private, move_count as usize))
            }

            // Change the other futex. Wake its waiters too if its old value meets the condition.
            FUTEX_WAKE_OP => {
                self.check_futex(other, is_private)?;
                let old_value = self.memory().int(other)? as i32;
                let (new_value, meets_condition) = operate(last, old_value)?;
                self.memory().write(other, &new_value.to_le_bytes())?;
                let max_on_other =
                    if meets_condition { (fourth as i32).max(1) as usize } else { 0 };
                let woken = self.wake(address, is_private, ALL_BITS, max);
                Ok(woken + self.wake(other, is_private, ALL_BITS, max_on_other))
            }

            // The timeout of the older command is always a time of the wall clock.
            FUTEX_LOCK_PI | FUTEX_LOCK_PI2 => {
                let deadline = match timeout {
                    Some(time) => absolute(is_wall_clock || command == FUTEX_LOCK_PI, time),
                    None => self.clock.after(None),
                };
                self.lock_with_inheritance(address, deadline)
            }
            FUTEX_TRYLOCK_PI => require(self.try_lock(address)?, EAGAIN).map(|()| 0),
            FUTEX_UNLOCK_PI => self.unlock_with_inheritance(address),

            _ => Err(self.not_simulated(&format!("futex({command})"))),
        }
    }

    /// Waits in the queue of a futex if that still has the expected value. A signal ends the wait with `interrupted`.
    fn wait_on_futex(
        &mut self,
        address: Address,
        expected: u32,
        bits: u32,
        deadline: Deadline,
        interrupted: Error,
    ) -> Result {
        match self.time_left() {
            None => require(self.memory().int(address)? == expected, EAGAIN)?,
            // The call has waited before. The thread was out of the queue, and may have missed its wake-up.
            Some(1..) if self.next_signal(self.current).is_none() => return Ok(0),
            Some(_) => {}
        }

        let futex = Futex { address, bits, stamp: self.stamp() };
        self.wait(Wait::Futex(futex), deadline, Err(ETIMEDOUT), interrupted)
    }

    /// Moves at most `max` waiters of a futex to the end of the queue of another one. Returns their number.
    fn requeue(&mut self, from: Address, to: Address, is_private: bool, max: usize) -> i64 {
        let moved = self.waiters(from, is_private, ALL_BITS, max);
        for id in &moved {
            let stamp = self.stamp();
            if let Some(State::Waits(Wait::Futex(futex))) =
                self.threads.get_mut(id).map(|thread| &mut thread.state)
            {
                futex.address = to;
                futex.stamp = stamp;
            }
        }
        moved.len() as i64
    }

    fn check_futex(&self, address: Address, is_private: bool) -> Result<()> {
        require(address.0.is_multiple_of(4), EINVAL)?;
        if is_private { Ok(()) } else { self.memory().int(address).map(drop) }
    }

    /// The first threads in the queue of a futex.
    fn waiters(&self, address: Address, is_private: bool, bits: u32, max: usize) -> Vec<Id> {
        // Processes that share memory since a fork have it at the same address.
        let is_shared = std::cell::LazyCell::new(|| {
            self.memory()
                .mappings()
                .iter()
                .any(|mapping| mapping.is_shared && mapping.addresses.contains(&address.0))
        });

        let pid = self.pid();
        let mut queue = Vec::new();
        for (id, thread) in &self.threads {
            if let State::Waits(Wait::Futex(futex)) = thread.state
                && futex.address == address
                && futex.bits & bits != 0
                && (thread.pid == pid || !is_private && *is_shared)
            {
                queue.insert(
                    queue.partition_point(|(stamp, _)| *stamp < futex.stamp),
                    (futex.stamp, *id),
                );
            }
        }
        queue.into_iter().take(max).map(|(_, id)| id).collect()
    }

    pub(super) fn wake(
        &mut self,
        address: Address,
        is_private: bool,
        bits: u32,
        max: usize,
    ) -> i64 {
        let woken = self.waiters(address, is_private, bits, max);
        for id in &woken {
            self.threads.entry(*id).and_modify(|thread| thread.state = State::Returns(0));
        }
        woken.len() as i64
    }
}

/// For `FUTEX_WAKE_OP`: the new value, and whether the old one meets the condition.
fn operate(code: u32, old: i32) -> Result<(i32, bool)> {
    let signed = |shift: u32| (code << shift) as i32 >> 20;
    let operation = (code >> 28) as c_int;
    let limit = signed(20);
    let operand =
        if operation & FUTEX_OP_OPARG_SHIFT != 0 { 1 << (signed(8) & 31) } else { signed(8) };
    let new = match operation & 7 {
        FUTEX_OP_SET => operand,
        FUTEX_OP_ADD => old.wrapping_add(operand),
        FUTEX_OP_OR => old | operand,
        FUTEX_OP_ANDN => old & !operand,
        FUTEX_OP_XOR => old ^ operand,
        _ => return Err(ENOSYS),
    };
    let conditions =
        [old == limit, old != limit, old < limit, old <= limit, old > limit, old >= limit];
    Ok((new, *conditions.get(code as usize >> 24 & 15).ok_or(ENOSYS)?))
}
