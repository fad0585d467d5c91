//! In place of `linux.rs` on other platforms than Linux on x86-64. Programs have no machines there.
#![allow(missing_docs)] // see `linux.rs`

use crate::{Request, Seen};
use std::path::Path;

const UNSUPPORTED: &str = "--exec and --gdb need Linux on x86-64";

pub struct History(());

pub fn show_stacks() {}

pub fn check_gdb(_: &str) -> Result<(), String> {
    Err(UNSUPPORTED.into())
}

pub fn survey(_: Option<&Path>, run: &mut dyn FnMut()) -> History {
    run();
    History(())
}

pub fn look_at_once(_: &Request, run: &mut dyn FnMut()) -> (History, Option<Seen>) {
    run();
    (History(()), None)
}

pub fn look(_: &History, request: &Request, run: &mut dyn FnMut()) -> Result<Seen, String> {
    if request.exec.is_some() {
        return Err(UNSUPPORTED.into());
    }
    run();
    Ok(Seen::default())
}
