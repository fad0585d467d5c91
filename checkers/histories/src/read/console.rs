//! The lines of Jepsen's console logs: `INFO  jepsen.util - PROCESS  :type  :f  value`.

/// The process, the type, the function and the rest of a line of a console log or of `history.txt`. None if the line
/// is no event.
pub(super) fn columns(line: &str) -> Option<[&str; 4]> {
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
