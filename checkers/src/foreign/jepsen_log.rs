//! Jepsen's console logs, as recorded for etcd: `INFO  jepsen.util - PROCESS  :type  :f  value`. They are about one
//! register without a value at first. Other lines are skipped.

use crate::foreign::{Error, Recorder};
use crate::model::cas_register::{CasOp, CasRegister, CasReply};
use sim_core::Ending;
use sim_core::history::History;

/// A history of one register with compare-and-swap.
///
/// A `:cas` that failed has a known result here: the register held another value. A read that failed has timed out
/// and is not checked.
#[deprecated(note = "use the crate `histories`, which reads this format for every model")]
#[inline] // Only programs that call it compile it.
pub fn cas_register(text: &str) -> Result<History<CasRegister>, Error> {
    let mut recorder = Recorder::<CasRegister>::new();
    for (line, words) in (1..).zip(text.lines()) {
        let Some([process, kind, f, value]) = columns(words) else { continue };
        let value = &value.split_whitespace().collect::<Vec<_>>();
        if process == ":nemesis" {
            continue;
        }
        let Some(process) = process.parse::<u32>().ok().filter(|process| *process < 1 << 31) else {
            return Err(Error::new(line, "a process must have a number from 0 to 4294967295"));
        };
        let at = recorder.time(None);
        match kind {
            ":invoke" => recorder.invoke(line, process, op(line, f, value)?, at)?,
            _ => recorder.ret(line, process, ending(line, kind, f, value)?, at)?,
        }
    }
    Ok(recorder.history)
}

/// The process, the type, the function and the rest of a line of a console log or of `history.txt`. None if the line
/// is no event.
pub fn columns(line: &str) -> Option<[&str; 4]> {
    #[inline(always)]
    fn word(text: &str) -> (&str, &str) {
        let text = text.trim_ascii_start();
        text.split_at(text.as_bytes().iter().position(|byte| *byte <= b' ').unwrap_or(text.len()))
    }

    // A line of `history.txt` starts with the process. It is an event even with an unknown type, so that the reader can
    // refuse it. In a console log, skip all up to the name of the logger.
    let (mut process, mut rest) = word(line);
    let (second, after) = word(rest);
    let has_any_type = || {
        process.parse::<u32>().is_ok() && second.starts_with(':') && word(after).0.starts_with(':')
    };
    if !matches!(second, ":invoke" | ":ok" | ":fail" | ":info") && !has_any_type() {
        while !matches!(
            process,
            "jepsen.util" | "jepsen.util:" | "jepsen.print" | "jepsen.print:" | ""
        ) {
            (process, rest) = word(rest);
        }
        (process, rest) = word(rest);
        if process == "-" {
            (process, rest) = word(rest);
        }
    }

    let (kind, rest) = word(rest);
    let (f, rest) = word(rest);
    let is_process = process.starts_with(|c: char| c == ':' || c.is_ascii_digit());
    // The analysis at the end of a log prints events as maps, with lines such as `:type :ok`.
    (is_process && process != ":type" && kind.starts_with(':')).then_some([process, kind, f, rest])
}

fn op(line: usize, f: &str, value: &[&str]) -> Result<CasOp, Error> {
    match (f, value) {
        (":read", _) => Ok(CasOp::Read),
        (":write", [value]) => Ok(CasOp::Write(number(line, value)?)),
        (":cas", [expect, new]) => {
            let expect = expect.trim_start_matches('[');
            let new = new.trim_end_matches(']');
            Ok(CasOp::Cas(number(line, expect)?, number(line, new)?))
        }
        _ => Err(Error::new(line, "expected `:read`, `:write N` or `:cas [N N]`")),
    }
}

fn ending(line: usize, kind: &str, f: &str, value: &[&str]) -> Result<Ending<CasReply>, Error> {
    Ok(match (kind, f, value) {
        (":ok", ":read", ["nil"]) => Ending::Ok(CasReply::Value(None)),
        (":ok", ":read", [value]) => Ending::Ok(CasReply::Value(Some(number(line, value)?))),
        (":ok", ":write", _) => Ending::Ok(CasReply::Done),
        (":ok", ":cas", _) => Ending::Ok(CasReply::Swapped(true)),
        (":fail", ":cas", [.., value]) if *value != ":timed-out" => {
            Ending::Ok(CasReply::Swapped(false))
        }
        (":fail", _, _) => Ending::Fail,
        (":info", _, _) => Ending::Unknown,
        _ => return Err(Error::new(line, "expected `:ok`, `:fail` or `:info`, `:f` and a value")),
    })
}

fn number(line: usize, text: &str) -> Result<i64, Error> {
    text.parse().map_err(|_| Error::new(line, format!("`{text}` is not a whole number")))
}
