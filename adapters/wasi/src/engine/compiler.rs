//! Runs a module as machine code, with wasmtime.
//!
//! A process is a future with a stack of its own. One turn polls it once, on the thread of the caller.

use super::{Limits, MAX_STACK, MAX_TABLES, Process, Program, end_by, function};
use crate::host::{Arguments, Function, Host, Stop};
use crate::{Clocks, End, Input, Turn};
use sim_core::files::FileSystem;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};
use wasmi::TrapCode;
use wasmtime::{
    Caller, Config, Engine, Error, Extern, Func, Instance, Memory, Module, ResourceLimiter, Result,
    Store, Trap, Val,
};

/// The stack for the calls of the host, in bytes.
const HOST_STACK: usize = 1 << 20;
/// With this factor, each turn that the interpreter completes is likely to complete here too.
const FUEL_PER_WORK: u64 = 2;

pub(super) struct Compiled(Module);

impl Compiled {
    pub fn new(bytes: &[u8]) -> Result<Compiled, String> {
        let mut config = Config::new();
        config
            .consume_fuel(true)
            .cranelift_nan_canonicalization(true)
            .wasm_backtrace_max_frames(None)
            .generate_address_map(false)
            .max_wasm_stack(MAX_STACK)
            .async_stack_size(MAX_STACK + HOST_STACK);
        let module = Engine::new(&config).and_then(|engine| Module::new(&engine, bytes));
        module.map(Compiled).map_err(|error| {
            format!("cannot be compiled: {error:#}. Use a build without the feature `wasmtime`")
        })
    }
}

/// The host, which the future and its owner use in alternation.
#[derive(Clone)]
struct SharedHost(Arc<Mutex<Host>>);

impl SharedHost {
    fn lock(&self) -> MutexGuard<'_, Host> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn fuel(&self) -> u64 {
        self.lock().max_work().saturating_mul(FUEL_PER_WORK)
    }
}

struct State {
    host: SharedHost,
    limits: Limits,
    memory: Option<Memory>,
    /// Set if a call has ended the process.
    end: Option<End>,
}

impl Program for Compiled {
    fn start(&self, host: Host) -> Result<Box<dyn Process>, End> {
        let host = SharedHost(Arc::new(Mutex::new(host)));
        let state =
            State { host: host.clone(), limits: Limits::default(), memory: None, end: None };
        let mut store = Store::new(self.0.engine(), state);
        store.limiter(|state| &mut state.limits);
        Ok(Box::new(Running { host, future: Box::pin(run(store, self.0.clone())) }))
    }
}

struct Running {
    host: SharedHost,
    future: Pin<Box<dyn Future<Output = End> + Send>>,
}

impl Process for Running {
    fn turn(&mut self, clocks: Clocks, input: Input<'_>, files: &mut FileSystem) -> Turn {
        self.host.lock().begin(clocks, input, files);
        let stop = match self.future.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Pending => Stop::Wait,
            Poll::Ready(end) => Stop::End(end),
        };
        self.host.lock().finish(stop, files)
    }
}

/// The whole life of a process.
async fn run(mut store: Store<State>, module: Module) -> End {
    let Ok(main) = instantiate(&mut store, &module).await else {
        return store.data().limits.end_at_start();
    };
    let Err(error) = main.call_async(&mut store, &[], &mut []).await else { return End::Exited(0) };
    let state = store.data_mut();
    match (state.end.take(), error.downcast_ref().and_then(trap_code)) {
        (Some(end), _) => end,
        _ if state.limits.is_exceeded => End::OutOfMemory,
        (None, Some(trap)) => end_by(trap),
        (None, None) => End::Crashed(format!("{error:#}")),
    }
}

/// Returns the function `_start`.
async fn instantiate(store: &mut Store<State>, module: &Module) -> Result<Func> {
    let mut imports = Vec::new();
    for import in module.imports() {
        let ty = import.ty().unwrap_func().clone();
        let function = function(import.name());
        let func = Func::new_async(&mut *store, ty, move |caller, values, results| {
            Box::new(call(caller, function, values, results))
        });
        imports.push(Extern::Func(func));
    }
    store.set_fuel(u64::MAX)?;
    let instance = Instance::new_async(&mut *store, module, &imports).await?;
    store.set_fuel(store.data().host.fuel())?;
    store.data_mut().memory = instance.get_memory(&mut *store, "memory");
    Ok(instance.get_func(store, "_start").expect("`load` has checked the exports"))
}

/// Calls a function of the host for the module. A call that must wait is repeated in the next turn.
async fn call(
    mut caller: Caller<'_, State>,
    function: &'static Function,
    values: &[Val],
    results: &mut [Val],
) -> Result<()> {
    // The host takes each argument as an unsigned 64-bit number.
    let mut arguments = Arguments::default();
    for (argument, value) in arguments.iter_mut().zip(values) {
        *argument = match value {
            Val::I32(number) => u64::from(*number as u32),
            Val::I64(number) => *number as u64,
            _ => 0,
        };
    }

    let memory = caller.data().memory.expect("`load` has checked the exports");
    loop {
        let (bytes, state) = memory.data_and_store_mut(&mut caller);
        let outcome = state.host.lock().call(function, arguments, bytes);
        match outcome {
            Ok(errno) => {
                results.fill(Val::I32(errno));
                return Ok(());
            }
            // Only an error unwinds the module. The state keeps the real reason.
            Err(Stop::End(end)) => {
                state.end = Some(end);
                return Err(Error::msg("the process has ended"));
            }
            // Each turn starts with new fuel.
            Err(Stop::Wait) => {
                next_turn().await;
                caller.set_fuel(caller.data().host.fuel())?;
            }
        }
    }
}

fn next_turn() -> impl Future<Output = ()> {
    let mut has_waited = false;
    std::future::poll_fn(move |_| match std::mem::replace(&mut has_waited, true) {
        true => Poll::Ready(()),
        false => Poll::Pending,
    })
}

fn trap_code(trap: &Trap) -> Option<TrapCode> {
    Some(match trap {
        Trap::BadConversionToInteger => TrapCode::BadConversionToInteger,
        Trap::BadSignature => TrapCode::BadSignature,
        Trap::IndirectCallToNull => TrapCode::IndirectCallToNull,
        Trap::IntegerDivisionByZero => TrapCode::IntegerDivisionByZero,
        Trap::IntegerOverflow => TrapCode::IntegerOverflow,
        Trap::MemoryOutOfBounds => TrapCode::MemoryOutOfBounds,
        Trap::OutOfFuel => TrapCode::OutOfFuel,
        Trap::StackOverflow => TrapCode::StackOverflow,
        Trap::TableOutOfBounds => TrapCode::TableOutOfBounds,
        Trap::UnreachableCodeReached => TrapCode::UnreachableCodeReached,
        _ => return None,
    })
}

impl ResourceLimiter for Limits {
    fn memory_growing(
        &mut self,
        _: usize,
        desired: usize,
        declared: Option<usize>,
    ) -> Result<bool> {
        self.allows_memory(desired, declared).ok_or_else(|| Error::msg("the memory is too large"))
    }

    fn table_growing(&mut self, _: usize, desired: usize, declared: Option<usize>) -> Result<bool> {
        self.allows_table(desired, declared).ok_or_else(|| Error::msg("a table is too large"))
    }

    fn tables(&self) -> usize {
        MAX_TABLES
    }
}
