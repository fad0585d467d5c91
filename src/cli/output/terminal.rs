//! Colours, the width of lines, and whether a terminal can redraw a line.
//!
//! `--color` decides about colours. Without it, `NO_COLOR`, `CLICOLOR_FORCE`, `CLICOLOR` and `TERM=dumb` do. Output
//! that is not a terminal has none.

#![allow(clippy::disallowed_methods)] // the command may look at its environment

use crate::cli::args::Color;
use crate::cli::host::{self, Event};
use anstream::stream::RawStream;
use std::io::{self, IsTerminal as _, Write as _};

/// The width where no terminal has one, and the maximum: longer lines are hard to read.
pub(crate) const WIDTH: usize = reports::words::WIDTH;

/// The minimum width; a narrower terminal wraps by itself.
const NARROW: usize = 40;

/// Whether a stream gets colours.
pub(crate) fn has_colours(wanted: Color, stream: &impl RawStream) -> bool {
    match wanted {
        Color::Always => true,
        Color::Never => false,
        Color::Auto if host::page().is_some() => true,
        Color::Auto => anstream::AutoStream::choice(stream) != anstream::ColorChoice::Never,
    }
}

/// The width of text on standard output: `COLUMNS`, or else that of the terminal, but at most [`WIDTH`].
pub(crate) fn width() -> usize {
    let columns = std::env::var("COLUMNS").ok().and_then(|text| text.trim().parse().ok());
    let columns = columns.filter(|columns: &usize| *columns > 0);
    let own = terminal_size::terminal_size().filter(|_| io::stdout().is_terminal());
    columns.or(own.map(|(width, _)| width.0.into())).unwrap_or(WIDTH).clamp(NARROW, WIDTH)
}

/// Whether progress can redraw its line on standard error.
#[cfg(not(target_family = "wasm"))]
pub(crate) fn redraws() -> bool {
    std::io::stderr().is_terminal() && std::env::var_os("TERM").is_none_or(|term| term != "dumb")
}

/// Standard output, as [`print`] writes to it.
pub(crate) struct Output;

impl io::Write for Output {
    fn write(&mut self, text: &[u8]) -> io::Result<usize> {
        print(text).map(|()| text.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Prints to standard output. If the reader has closed the pipe, as `head` does, that is no error.
pub(crate) fn print(text: &[u8]) -> io::Result<()> {
    if let Some(page) = host::page() {
        page.report(&Event::Output, text);
        return Ok(());
    }
    let mut out = io::stdout().lock();
    match out.write_all(text).and_then(|()| out.flush()) {
        Err(e) if e.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        written => written,
    }
}

/// Prints a line for people to standard error. If this fails, the command goes on: its results matter more.
pub(crate) fn note(line: &str) {
    match host::page() {
        Some(page) => page.report(&Event::Note, format!("{line}\n").as_bytes()),
        None => _ = writeln!(io::stderr().lock(), "{line}"),
    }
}
