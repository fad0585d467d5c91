//! The program `splitbrain`. Its code is in `cli/`.

use std::process::ExitCode;

#[cfg(feature = "mimalloc")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    splitbrain::main(splitbrain::all())
}
