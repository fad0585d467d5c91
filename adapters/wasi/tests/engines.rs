//! Runs small modules on each engine that is built, and checks that all engines give the same turns.

use sim_core::Rng;
use sim_core::files::FileSystem;
use wasi_host::{Clocks, End, Engine, Input, MAX_OUTPUT, MAX_WORK, Module, Turn};

const ENGINES: &[Engine] = &[
    Engine::Wasmi,
    #[cfg(feature = "wasmtime")]
    Engine::Wasmtime,
];
const START: Clocks = Clocks { now: 0, wall: 0 };

fn on_all_engines<T: PartialEq>(text: &str, run: impl Fn(Module) -> T) -> T {
    let bytes = wat::parse_str(text).unwrap();
    let mut results = ENGINES.iter().map(|it| run(Module::load_with(&bytes, *it).unwrap()));
    let first = results.next().unwrap();
    assert!(results.all(|other| other == first), "the engines differ for {text:.2000}");
    first
}

fn module(items: &str, main: &str) -> String {
    format!(
        r#"(module
            (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
            (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
            {items}
            (memory (export "memory") 1)
            (func (export "_start") (local $n i32) {main}))"#
    )
}

fn first_turn(text: &str, max_work: u64) -> Turn {
    on_all_engines(text, |module| {
        let mut instance = module.with_max_work(max_work).start(&[], 0);
        let turn = instance.turn(START, Input::Time, &mut FileSystem::default());
        let again = instance.turn(START, Input::Line("late"), &mut FileSystem::default());
        assert_eq!(again, Turn { end: turn.end.clone(), ..Turn::default() });
        turn
    })
}

fn end_of(items: &str, main: &str) -> End {
    first_turn(&module(items, main), MAX_WORK).end.unwrap()
}

#[test]
fn threads_can_share_a_module() {
    fn is_shared<T: Send + Sync>() {}
    is_shared::<Module>();
}

#[test]
fn a_node_reads_syncs_sleeps_and_answers() {
    for seed in 0..3 {
        let (turns, log) = on_all_engines(include_str!("modules/node.wat"), |module| {
            let (mut node, mut files) = (module.start(&[], seed), FileSystem::default());
            let (mut rng, mut now) = (Rng::named(seed, 0), 0);
            let mut turns = vec![node.turn(START, Input::Time, &mut files)];
            for line in ["one", "two"] {
                now += 1000 + rng.below(1000);
                turns.push(node.turn(
                    Clocks { now, wall: rng.bits() },
                    Input::Line(line),
                    &mut files,
                ));
                let sync = files.clone().sync(files.find("/").unwrap()) - 1;
                turns.push(node.turn(Clocks { now, wall: 0 }, Input::Synced(sync), &mut files));
                now += 1_000_000;
                assert_eq!(turns.last().unwrap().wake, Some(now));
                turns.push(node.turn(Clocks { now, wall: rng.bits() }, Input::Time, &mut files));
            }
            (turns, files.read(files.find("log").unwrap()).unwrap().to_vec())
        });
        let output: Vec<_> = turns.iter().map(|it| str::from_utf8(&it.stdout).unwrap()).collect();
        assert_eq!(output, ["", "", "", "one\n", "", "", "two\n"]);
        assert_eq!(log, b"one\ntwo\n");
        assert_eq!(
            turns[3].stderr[16..],
            0x7ff8_0000_0000_0000_u64.to_le_bytes(),
            "a canonical NaN"
        );
    }
}

#[test]
fn a_process_exits_with_its_code() {
    assert_eq!(end_of("", ""), End::Exited(0));
    assert_eq!(end_of("", "(call $exit (i32.const -3)) unreachable"), End::Exited(-3));
    assert_eq!(end_of("", "(return_call $exit (i32.const 4))"), End::Exited(4));
    let unknown = r#"(import "wasi_snapshot_preview1" "new" (func $new (param f32) (result i32)))"#;
    assert_eq!(end_of(unknown, "(call $exit (call $new (f32.const 1)))"), End::Exited(52));
}

#[test]
fn a_trap_is_a_crash() {
    for (main, reason) in [
        ("unreachable", "unreachable code was reached"),
        ("(drop (i32.div_u (i32.const 1) (local.get $n)))", "integer divide by zero"),
        ("(drop (i32.load (i32.const 65533)))", "out of bounds memory access"),
        ("(call_indirect (i32.const 0))", "call of a null pointer"),
        ("(call_indirect (i32.const 1))", "out of bounds table access"),
        ("(call $deep)", "stack overflow"),
    ] {
        let end = end_of("(table 1 funcref) (func $deep (call $deep))", main);
        assert_eq!(end, End::Crashed(reason.into()));
    }
}

#[test]
fn endless_loops_end() {
    let items = r#"
        (import "wasi_snapshot_preview1" "random_get" (func $random (param i32 i32) (result i32)))
        (func $again (return_call $again))"#;
    for body in [
        "",
        "(call $again)",
        "(memory.fill (i32.const 0) (i32.const 0) (i32.const 65536))",
        "(drop (call $random (i32.const 0) (i32.const 65536)))",
        "(drop (call $write (i32.const 99) (i32.const 0) (i32.const 1000) (i32.const 0)))",
    ] {
        let turn = first_turn(&module(items, &format!("(loop {body} (br 0))")), 1_000_000);
        assert_eq!(turn.end, Some(End::NeverWaits), "{body}");
    }
}

#[test]
fn skipped_code_is_not_work() {
    let skipped = "(i32.store (local.get $n) (local.get $n))".repeat(5000);
    let main = format!(
        "(loop (block (br_if 0 (i32.ge_s (local.get $n) (i32.const 0))) {skipped})
            (br_if 0 (i32.ne (local.tee $n (i32.add (local.get $n) (i32.const 1))) (i32.const 10000))))"
    );
    assert_eq!(first_turn(&module("", &main), 1_000_000).end, Some(End::Exited(0)));
}

#[test]
fn memory_and_tables_are_limited() {
    assert_eq!(end_of("", "(drop (memory.grow (i32.const 16384)))"), End::OutOfMemory);
    assert_eq!(end_of("", "(call $exit (memory.grow (i32.const 70000)))"), End::Exited(-1));
    let grow = "(drop (table.grow (ref.null func) (i32.const 2000000)))";
    assert_eq!(end_of("(table 1 funcref)", grow), End::OutOfMemory);
    assert_eq!(end_of("(table 2000000 funcref)", ""), End::OutOfMemory);
    let large = module("", "").replace(r#""memory") 1"#, r#""memory") 16385"#);
    assert_eq!(first_turn(&large, MAX_WORK).end, Some(End::OutOfMemory));
    for items in ["(table 1 funcref)".repeat(17), r#"(data (i32.const 65536) "x")"#.into()] {
        assert_eq!(
            end_of(&items, ""),
            End::Crashed("its memory or its tables cannot be set up".into())
        );
    }
}

#[test]
fn output_is_limited() {
    let main = "(i32.store (i32.const 4) (i32.const 65536))
        (loop (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8))) (br 0))";
    let turn = first_turn(&module("", main), MAX_WORK);
    assert_eq!((turn.stdout.len(), turn.end), (MAX_OUTPUT, Some(End::TooMuchOutput)));
}

/// This test can fail only in a profile in which wasmi's tail calls are not optimised. For such a profile, add
/// `--release --config profile.release.package.wasmi.codegen-units=4`.
#[test]
fn long_runs_fit_on_a_small_native_stack() {
    let step = "(i32.store (local.get $n) (i32.add (i32.load (local.get $n)) (i32.const 1)))";
    let items = format!(
        "(func $down (param $depth i32) (local $n i32)
            (if (local.get $depth) (then (call $down (i32.sub (local.get $depth) (i32.const 1))))) {step})"
    );
    let repeated =
        format!("(loop {step} (br_if 0 (i32.ne (i32.load (i32.const 0)) (i32.const 2000000))))");
    let jump = format!("(block {step} (br_if 0 (i32.load (local.get $n))) {})", step.repeat(8));
    let cases = [
        (repeated, 2_000_000),
        (step.repeat(20_000), 20_000),
        (jump.repeat(5000), 5000),
        ("(call $down (i32.const 89999))".into(), 90_000),
    ];
    let run = move || {
        for (main, steps) in cases {
            let text = module(&items, &format!("{main} (call $exit (i32.load (i32.const 0)))"));
            let module = Module::load_with(&wat::parse_str(text).unwrap(), Engine::Wasmi).unwrap();
            let turn = module.start(&[], 0).turn(START, Input::Time, &mut FileSystem::default());
            assert_eq!(turn.end, Some(End::Exited(steps)));
        }
    };
    // Half of the default, so that the caller keeps the other half.
    std::thread::Builder::new().stack_size(1 << 20).spawn(run).unwrap().join().unwrap();
}

#[test]
fn load_says_what_is_wrong() {
    let wasm = |text: &str| wat::parse_str(text).unwrap();
    let with = |items: &str| wasm(&module(items, ""));
    for (bytes, expected) in [
        (b"\x7fELF".to_vec(), "is not a WebAssembly module. Build it for WASI preview 1"),
        (b"\0asm\x0d\0\x01\0".to_vec(), "is a component"),
        (with("")[..60].to_vec(), "is damaged"),
        (with("(memory 1)"), "multiple memories"),
        (with("(func $first) (start $first)"), "start section"),
        (with(r#"(import "gojs" "debug" (func))"#), "imports `debug` from `gojs`"),
        (
            with(r#"(import "wasi_snapshot_preview1" "fd_close" (func (param i64)))"#),
            "`fd_close` with the type `(i64) -> ()`. Declare it with the type `(i32) -> (i32)`",
        ),
        (wasm("(module)"), "does not export the function `_start`"),
        (wasm(r#"(module (func (export "_start") (param i32)))"#), "`_start` with the wrong type"),
        (wasm(r#"(module (func (export "_start")))"#), "does not export its memory"),
    ] {
        let error = Module::load(&bytes).err().unwrap();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn damaged_modules_never_panic() {
    let (original, mut rng) =
        (wat::parse_str(include_str!("modules/node.wat")).unwrap(), Rng::at(1));
    for _ in 0..2000 {
        let mut bytes = original.clone();
        bytes[rng.index(original.len())] = rng.bits() as u8;
        if let Ok(module) = Module::load_with(&bytes, Engine::Wasmi) {
            let mut node = module.with_max_work(100_000).start(&[], 0);
            node.turn(START, Input::Line("line"), &mut FileSystem::default());
        }
    }
}
