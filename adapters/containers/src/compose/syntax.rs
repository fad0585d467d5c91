//! Splits YAML into events. It tolerates the mistakes that Docker Compose tolerates, because real files have them.

use yaml_rust2::parser::{Event, Parser};
use yaml_rust2::scanner::ScanError;

/// Each repair parses the text again. Repairs stop after this many bytes.
const REPEATED_BYTES: usize = 8 << 20;

/// The events of all documents, each with its line.
pub(super) fn events(mut text: String, file: &str) -> Result<Vec<(Event, usize)>, String> {
    let mut repeated = 0;
    let mut repaired = None::<ScanError>;
    loop {
        let error = match strict(&text) {
            Ok(events) => return Ok(events),
            Err(error) => error,
        };

        // Repair the text and parse it again, unless this takes too long or the last repair did not help.
        repeated += text.len().max(REPEATED_BYTES / 500);
        if repeated > REPEATED_BYTES
            || repaired.as_ref() == Some(&error)
            || repair(&mut text, &error).is_none()
        {
            return Err(explain(&text, file, &error, repaired.as_ref()));
        }
        repaired = Some(error);
    }
}

/// The message for an error that could not be repaired. `repaired` is the last one that could.
fn explain(text: &str, file: &str, error: &ScanError, repaired: Option<&ScanError>) -> String {
    let line = error.marker().line();
    let cause = error.info();

    // A no-break space looks like indentation, so the user would not find it.
    let mut near = text.lines().zip(1..).skip(line.saturating_sub(2)).take(2);
    if let Some((_, line)) = near.find(|(content, _)| content.contains('\u{A0}')) {
        return format!(
            "{file}:{line}: this line has a no-break space (U+00A0). Write a normal space"
        );
    }

    // The last repair may have hidden a missing quote or bracket.
    let earlier = repaired.map(|error| error.marker().line()).filter(|earlier| *earlier < line);
    let also = earlier.map(|earlier| format!(", also around line {earlier}")).unwrap_or_default();
    format!(
        "{file}:{line}: this is not valid YAML: {cause}. Check the indentation, quotes and brackets{also}"
    )
}

fn strict(text: &str) -> Result<Vec<(Event, usize)>, ScanError> {
    let mut parser = Parser::new_from_str(text);
    let mut events = Vec::new();
    loop {
        match parser.next_token()? {
            (Event::StreamEnd, _) => return Ok(events),
            (Event::StreamStart | Event::DocumentStart | Event::DocumentEnd, _) => {}
            (event, mark) => events.push((event, mark.line())),
        }
    }
}

/// Writes the text at an error as strict YAML, with the same meaning and the same line numbers.
fn repair(text: &mut String, error: &ScanError) -> Option<()> {
    let lines = text.split_inclusive('\n').take(error.marker().line().checked_sub(1)?);
    let line: usize = lines.map(str::len).sum();
    let at = line + text[line..].char_indices().nth(error.marker().col())?.0;
    let indentation = " ".repeat(error.marker().col().min(64) + 16);

    match error.info() {
        "invalid indentation" | "invalid indentation in flow construct" => {
            text.insert_str(line, &indentation)
        }
        "invalid indentation in quoted scalar" => {
            let range = at..at + closing_quote(&text.as_bytes()[at..])?;
            let indented = text[range.clone()].replace('\n', &format!("\n{indentation}"));
            text.replace_range(range, &indented);
        }
        "':' must be followed by a valid YAML whitespace" => {
            text.insert(text[..at].rfind(':')? + 1, ' ')
        }
        "comments must be separated from other tokens by whitespace" => text.insert(at, ' '),
        "plain scalar cannot start with '-' followed by ,[]{}"
            if text[..at].trim_end().ends_with([',', '[', ':']) =>
        {
            text.replace_range(at..at + text[at..].starts_with('-').then_some(1)?, "'-'");
        }
        _ => return None,
    }
    Some(())
}

/// The position of the last quote of a value that starts with a quote.
fn closing_quote(text: &[u8]) -> Option<usize> {
    let mut at = 1;
    loop {
        match (text[0], text.get(at..)?) {
            (b'"', [b'\\', ..]) | (b'\'', [b'\'', b'\'', ..]) => at += 2,
            (b'"', [b'"', ..]) | (b'\'', [b'\'', ..]) => return Some(at),
            _ => at += 1,
        }
    }
}
