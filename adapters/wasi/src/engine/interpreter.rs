//! Runs a module in the interpreter wasmi.

use super::fuel::{SLICE, WORK_PER_FUEL, free_instructions};
use super::{Limits, MAX_STACK, MAX_TABLES, Process, Program, end_by, function};
use crate::host::{Arguments, Function, Host, Stop};
use crate::{Clocks, End, Input, Turn};
use sim_core::files::FileSystem;
use wasmi::errors::LimiterError;
use wasmi::{
    Caller, CompilationMode, Config, Engine, Error, Extern, Func, Instance, Memory, Module,
    ResourceLimiter, ResumableCall, ResumableCallHostTrap, Store, Val,
};

/// The maximum number of nested calls.
const DEEPEST: usize = 100_000;

pub(super) fn engine() -> Engine {
    let mut config = Config::default();
    config
        .consume_fuel(true)
        .operator_cost(free_instructions())
        // With lazy translation, errors would appear during a run.
        .compilation_mode(CompilationMode::Eager)
        // A start section cannot wait, and WASI commands have none.
        .allow_start_fn(false)
        .wasm_multi_memory(false)
        .ignore_custom_sections(true)
        .set_max_recursion_depth(DEEPEST)
        .set_max_stack_height(MAX_STACK);
    Engine::new(&config)
}

pub(super) struct Translated(pub Module);

struct State {
    limits: Limits,
    /// The call that has suspended the module.
    call: (&'static Function, Arguments),
}

impl Program for Translated {
    fn start(&self, host: Host) -> Result<Box<dyn Process>, End> {
        let state = State { limits: Limits::default(), call: (Function::UNKNOWN, [0; 9]) };
        let mut store = Store::new(self.0.engine(), state);
        store.limiter(|state| &mut state.limits);
        let imports = self.0.imports().filter_map(|import| {
            let ty = import.ty().func()?.clone();
            let function = function(import.name());
            let suspend = move |caller: Caller<'_, State>, values: &[Val], _: &mut [Val]| {
                Err(suspend(caller, function, values))
            };
            Some(Extern::Func(Func::new(&mut store, ty, suspend)))
        });
        let imports: Vec<_> = imports.collect();
        let instance = Instance::new(&mut store, &self.0, &imports);
        let instance = instance.map_err(|_| store.data().limits.end_at_start())?;
        let main = instance.get_func(&store, "_start").expect("`load` has checked the exports");
        let memory = instance.get_memory(&store, "memory").expect("`load` has checked the exports");
        Ok(Box::new(Interpreted { host, store, main, memory, suspended: None }))
    }
}

/// Leaves the interpreter for each call. A call that must wait then needs nothing special.
fn suspend(mut caller: Caller<'_, State>, function: &'static Function, values: &[Val]) -> Error {
    let mut arguments = Arguments::default();
    for (argument, value) in arguments.iter_mut().zip(values) {
        *argument = match value {
            Val::I32(number) => u64::from(*number as u32),
            Val::I64(number) => *number as u64,
            _ => 0,
        };
    }
    caller.data_mut().call = (function, arguments);
    Error::i32_exit(0)
}

struct Interpreted {
    host: Host,
    store: Store<State>,
    main: Func,
    memory: Memory,
    suspended: Option<ResumableCallHostTrap>,
}

impl Process for Interpreted {
    fn turn(&mut self, clocks: Clocks, input: Input<'_>, files: &mut FileSystem) -> Turn {
        self.host.begin(clocks, input, files);
        let stop = self.run().unwrap_or_else(|error| Stop::End(self.end_after(&error)));
        self.host.finish(stop, files)
    }
}

impl Interpreted {
    fn end_after(&self, error: &Error) -> End {
        match error.as_trap_code() {
            Some(trap) => end_by(trap),
            // wasmi cannot suspend a tail call of `_start`. Only `proc_exit` has the right type for such a call.
            None if error.i32_exit_status().is_some() => {
                End::Exited(self.store.data().call.1[0] as i32)
            }
            None => End::Crashed(error.to_string()),
        }
    }

    /// Runs the module until it waits or ends.
    fn run(&mut self) -> Result<Stop, Error> {
        let mut fuel_left = self.host.max_work() / WORK_PER_FUEL;
        self.store.set_fuel(SLICE)?;

        // Repeat the call of the host in which the module has waited, or else start the module.
        let mut state = match self.suspended.take() {
            Some(suspended) => ResumableCall::HostTrap(suspended),
            None => self.main.call_resumable(&mut self.store, &[], &mut [])?,
        };

        loop {
            state = match state {
                ResumableCall::Finished => return Ok(Stop::End(End::Exited(0))),

                // Give the next slice of fuel, unless the module has used up the work of this turn.
                ResumableCall::OutOfFuel(suspended) => {
                    let fuel = SLICE + suspended.required_fuel();
                    if fuel > fuel_left {
                        return Ok(Stop::End(End::NeverWaits));
                    }
                    fuel_left -= fuel;
                    self.store.set_fuel(fuel)?;
                    suspended.resume(&mut self.store, &mut [])?
                }

                // The module has called the host. If the call must wait, the module stays suspended in it.
                ResumableCall::HostTrap(suspended) => {
                    let (memory, state) = self.memory.data_and_store_mut(&mut self.store);
                    let (function, arguments) = state.call;
                    match self.host.call(function, arguments, memory) {
                        Ok(errno) => {
                            suspended.resume(&mut self.store, &[Val::I32(errno)], &mut [])?
                        }
                        Err(stop) => {
                            self.suspended = Some(suspended);
                            return Ok(stop);
                        }
                    }
                }
            };
        }
    }
}

impl ResourceLimiter for Limits {
    fn memory_growing(
        &mut self,
        _: usize,
        desired: usize,
        declared: Option<usize>,
    ) -> Result<bool, LimiterError> {
        self.allows_memory(desired, declared).ok_or(LimiterError::ResourceLimiterDeniedAllocation)
    }

    fn table_growing(
        &mut self,
        _: usize,
        desired: usize,
        declared: Option<usize>,
    ) -> Result<bool, LimiterError> {
        self.allows_table(desired, declared).ok_or(LimiterError::ResourceLimiterDeniedAllocation)
    }

    fn instances(&self) -> usize {
        1
    }

    fn tables(&self) -> usize {
        MAX_TABLES
    }

    fn memories(&self) -> usize {
        1
    }
}
