//! What all engines have in common: their interface, their limits, and the names of their traps.

mod check;
#[cfg(feature = "wasmtime")]
mod compiler;
mod fuel;
mod interpreter;

use crate::host::{Function, Host};
use crate::{Clocks, End, Engine, Input, MAX_MEMORY, Turn};
use sim_core::files::FileSystem;
use wasmi::TrapCode;

const MAX_TABLES: usize = 16;
const MAX_TABLE_ENTRIES: usize = 1 << 20;
/// The maximum size of the module's call stack, in bytes.
const MAX_STACK: usize = 32 << 20;

/// A module that an engine has translated.
pub(crate) trait Program: Send + Sync {
    fn start(&self, host: Host) -> Result<Box<dyn Process>, End>;
}

/// A running module with its host. It gets no turn after its end.
pub(crate) trait Process: Send {
    fn turn(&mut self, clocks: Clocks, input: Input<'_>, files: &mut FileSystem) -> Turn;
}

pub(crate) fn load(bytes: &[u8], engine: Engine) -> Result<Box<dyn Program>, String> {
    // The interpreter checks each module, so that all engines accept the same modules and give the same errors.
    let module = check::load(&interpreter::engine(), bytes)?;
    Ok(match engine {
        Engine::Wasmi => Box::new(interpreter::Translated(module)),
        #[cfg(feature = "wasmtime")]
        Engine::Wasmtime => Box::new(compiler::Compiled::new(bytes)?),
    })
}

fn function(name: &str) -> &'static Function {
    Function::named(name).unwrap_or(Function::UNKNOWN)
}

/// Decides whether a memory or a table may grow.
#[derive(Default)]
struct Limits {
    is_exceeded: bool,
}

impl Limits {
    fn allows_memory(&mut self, desired: usize, declared: Option<usize>) -> Option<bool> {
        self.allows(desired, declared.map_or(1 << 32, |max| max as u64), MAX_MEMORY)
    }

    fn allows_table(&mut self, desired: usize, declared: Option<usize>) -> Option<bool> {
        let declared = declared.map_or(u32::MAX.into(), |max| max as u64);
        self.allows(desired, declared, MAX_TABLE_ENTRIES as u64)
    }

    /// Above the maximum that the module declares, growth fails and the module continues. Above our limit, the result
    /// is None, and the module ends.
    fn allows(&mut self, desired: usize, declared: u64, limit: u64) -> Option<bool> {
        let is_possible = desired as u64 <= declared;
        self.is_exceeded = is_possible && desired as u64 > limit;
        (!self.is_exceeded).then_some(is_possible)
    }

    /// How a process ends if its memory and tables cannot be set up.
    fn end_at_start(&self) -> End {
        match self.is_exceeded {
            true => End::OutOfMemory,
            false => End::Crashed("its memory or its tables cannot be set up".into()),
        }
    }
}

/// How a trap ends a process, in the same words for all engines.
fn end_by(trap: TrapCode) -> End {
    let reason = match trap {
        TrapCode::OutOfFuel => return End::NeverWaits,
        TrapCode::GrowthOperationLimited | TrapCode::OutOfSystemMemory => return End::OutOfMemory,
        TrapCode::UnreachableCodeReached => "unreachable code was reached",
        TrapCode::MemoryOutOfBounds => "out of bounds memory access",
        TrapCode::TableOutOfBounds => "out of bounds table access",
        TrapCode::IndirectCallToNull => "call of a null pointer",
        TrapCode::IntegerDivisionByZero => "integer divide by zero",
        TrapCode::IntegerOverflow => "integer overflow",
        TrapCode::BadConversionToInteger => "invalid conversion to integer",
        TrapCode::StackOverflow => "stack overflow",
        TrapCode::BadSignature => "call of a function with the wrong type",
    };
    End::Crashed(reason.into())
}
