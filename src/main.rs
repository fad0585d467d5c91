//! The program `splitbrain`. Its code is in `cli/`.
//!
//! It uses the allocator of the system. mimalloc saves little time, and doubles the memory of a million nodes.

use std::process::ExitCode;

fn main() -> ExitCode {
    splitbrain::main(splitbrain::all())
}
