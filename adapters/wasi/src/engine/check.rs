//! Checks that a file is a WASI command that the host can run, and explains what to do if it is not.

use super::fuel::add_checkpoints;
use crate::host::Function;
use wasmi::{Engine, ExternType, FuncType, ImportType, Module, ValType};

/// The module of all imports.
const WASI: &str = "wasi_snapshot_preview1";
const REBUILD: &str = "Build it for WASI preview 1: Go with `GOOS=wasip1 GOARCH=wasm`, \
    Rust with `--target wasm32-wasip1`, C with `--target=wasm32-wasip1`";
const AS_COMMAND: &str = "Build it as a program with a `main` function, for WASI preview 1";

pub(super) fn load(engine: &Engine, bytes: &[u8]) -> Result<Module, String> {
    match bytes {
        [0, b'a', b's', b'm', _, _, 1, 0, ..] => {
            return Err(format!("is a component (WASI preview 2 or later). {REBUILD}"));
        }
        [0, b'a', b's', b'm', ..] => {}
        _ => return Err(format!("is not a WebAssembly module. {REBUILD}")),
    }

    let module = translate(engine, bytes).map_err(|error| {
        format!(
            "is damaged or uses an unsupported feature: {error}. Build it again, with one 32-bit memory \
             and without SIMD, threads, exceptions or a start section"
        )
    })?;

    module.imports().try_for_each(|import| check_import(&import))?;

    // A command exports its entry point and its memory.
    match module.get_export("_start") {
        Some(ExternType::Func(ty)) if ty.params().is_empty() && ty.results().is_empty() => {}
        Some(_) => return Err(format!("exports `_start` with the wrong type. {AS_COMMAND}")),
        None => return Err(format!("does not export the function `_start`. {AS_COMMAND}")),
    }
    match module.get_export("memory") {
        Some(ExternType::Memory(_)) => Ok(module),
        _ => Err(format!("does not export its memory as `memory`. {REBUILD}")),
    }
}

fn translate(engine: &Engine, bytes: &[u8]) -> Result<Module, String> {
    let rewritten = add_checkpoints(bytes).map_err(|error| error.to_string());
    let module =
        rewritten.and_then(|bytes| Module::new(engine, bytes).map_err(|error| error.to_string()));
    // An error in the original module has the right position.
    module.map_err(|error| {
        Module::validate(engine, bytes).map_or_else(|original| original.to_string(), |()| error)
    })
}

fn check_import(import: &ImportType<'_>) -> Result<(), String> {
    let from = import.module().escape_debug();
    let name = import.name().escape_debug();
    let (WASI, ExternType::Func(found)) = (import.module(), import.ty()) else {
        return Err(format!(
            "imports `{name}` from `{from}`, but only the functions of `{WASI}` are available. {REBUILD}"
        ));
    };

    let expected = match Function::named(import.name()) {
        Some(function) => FuncType::new(
            function
                .parameters
                .bytes()
                .map(|letter| if letter == b'i' { ValType::I32 } else { ValType::I64 }),
            if function.returns() { &[ValType::I32][..] } else { &[] }.iter().copied(),
        ),
        // An unknown function only needs to return an error number.
        None => FuncType::new(found.params().iter().copied(), [ValType::I32]),
    };

    if *found == expected {
        return Ok(());
    }
    let found = describe(found);
    let expected = describe(&expected);
    Err(format!("imports `{name}` with the type {found}. Declare it with the type {expected}"))
}

fn describe(ty: &FuncType) -> String {
    let list = |types: &[ValType]| {
        types.iter().map(|ty| format!("{ty:?}").to_lowercase()).collect::<Vec<_>>().join(", ")
    };
    format!("`({}) -> ({})`", list(ty.params()), list(ty.results()))
}
