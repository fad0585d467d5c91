//! The program `splitbrain`. Its code is in `cli/`.

use std::process::ExitCode;

fn main() -> ExitCode {
    splitbrain::main(splitbrain::all())
}
