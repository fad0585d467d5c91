//! The engine of the playground: the command line and the live page as WebAssembly.
//!
//! The page makes a new instance for each request. It calls `room` and writes a text there, once for each file and
//! once for the request. All answers are events, which `reports/web/src/playground/format.ts` describes.
//!
//! The playground has no logic of its own for scenarios, runs or reports, so it cannot disagree with the installed
//! program. Its buttons type ordinary commands, and it never parses the printed text. `tests/it/playground.rs` runs
//! each entry of its menus.

#![cfg(target_family = "wasm")]

use splitbrain::in_page::{self, Page};
use std::cell::RefCell;
use std::path::PathBuf;
use std::time::Duration;

const PROGRAM: &str = "splitbrain";

thread_local! {
    static ROOM: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
    static FILES: RefCell<Vec<(PathBuf, Vec<u8>)>> = const { RefCell::new(Vec::new()) };
}

#[link(wasm_import_module = "page")]
unsafe extern "C" {
    safe fn milliseconds() -> f64;
    safe fn event(head: *const u8, head_size: usize, body: *const u8, body_size: usize);
}

fn send(head: &str, body: &[u8]) {
    event(head.as_ptr(), head.len(), body.as_ptr(), body.len());
}

/// Makes room for a text of this size.
#[unsafe(no_mangle)]
pub extern "C" fn room(size: usize) -> *mut u8 {
    ROOM.with_borrow_mut(|room| {
        *room = vec![0; size];
        room.as_mut_ptr()
    })
}

/// Takes a file: its path, which has this size, and then its content.
#[unsafe(no_mangle)]
pub extern "C" fn file(path_size: usize) {
    let mut path = ROOM.take();
    let content = path.split_off(path_size);
    let path = String::from_utf8_lossy(&path).into_owned();
    FILES.with_borrow_mut(|files| files.push((path.into(), content)));
}

/// Prepares for a request, and returns its text.
fn begin() -> String {
    // WebAssembly cannot go on after a panic. The page shows this message.
    std::panic::set_hook(Box::new(|why| send(r#"{"event":"panic"}"#, why.to_string().as_bytes())));
    let now = || Duration::from_secs_f64(milliseconds() / 1e3);
    in_page::start(Page { now, send }, FILES.take());
    String::from_utf8_lossy(&ROOM.take()).into_owned()
}

/// Sends the answer, or else the error. Returns the exit code.
fn end(answer: Result<Vec<u8>, String>) -> u8 {
    match &answer {
        Ok(bytes) => send(r#"{"event":"output"}"#, bytes),
        Err(why) => send(r#"{"event":"note"}"#, why.as_bytes()),
    }
    if answer.is_ok() { 0 } else { 2 }
}

/// Runs a command line. It may leave out the name of the program.
#[unsafe(no_mangle)]
pub extern "C" fn command() -> u8 {
    let Some(mut words) = shlex::split(&begin()) else {
        return end(Err("error: a quote in this command is not closed\n".into()));
    };
    if words.first().is_none_or(|first| first != PROGRAM) {
        words.insert(0, PROGRAM.into());
    }
    in_page::command(splitbrain::all(), &words)
}

/// Describes the scenario file with this path, for the editor.
#[unsafe(no_mangle)]
pub extern "C" fn check() -> u8 {
    end(Ok(in_page::check(splitbrain::all(), &begin()).into_bytes()))
}

/// Answers a request of the live page.
#[unsafe(no_mangle)]
pub extern "C" fn watch() -> u8 {
    end(live::answer(splitbrain::all(), PROGRAM, begin().as_bytes(), &()))
}

/// Gives the data with which the page starts.
#[unsafe(no_mangle)]
pub extern "C" fn start() -> u8 {
    begin();
    let live = serde_json::from_str::<serde_json::Value>(&live::start(splitbrain::all(), PROGRAM));
    let data = serde_json::json!({
        "schema": "splitbrain.playground/1",
        "version": env!("CARGO_PKG_VERSION"),
        "rust": env!("CARGO_PKG_RUST_VERSION"),
        "live": live.unwrap_or_default(),
        "algorithms": live::editor::ALGORITHMS,
        "offers": live::offers::OFFERS,
        "examples": live::editor::examples(splitbrain::all()),
    });
    end(Ok(data.to_string().into_bytes()))
}
