//! What the engines for whole programs have in common.

/// The clocks of a machine, in nanoseconds.
#[derive(Clone, Copy, Debug)]
pub struct Clocks {
    /// The monotonic clock. It can be 0.
    pub now: u64,
    /// The time since 1970. It can jump.
    pub wall: u64,
}

/// How a process ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum End {
    /// It exited with this code.
    Exited(i32),
    /// It was stopped, for a reason such as "integer divide by zero".
    Crashed(String),
    /// It did not wait within the limit of one turn.
    NeverWaits,
    /// It needed more than its limit of memory.
    OutOfMemory,
    /// It wrote more than its limit of output.
    TooMuchOutput,
}
