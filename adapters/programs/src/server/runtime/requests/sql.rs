//! Names the requests to PostgreSQL and MySQL by their statement and its table.

use super::names::{Label, without_id};
use sim_core::sorted::VecMap;

const MAX_PREPARED: usize = 1_000;
/// The statements that a table can follow.
const VERBS: [&str; 6] = ["SELECT", "INSERT", "UPDATE", "DELETE", "MERGE", "REPLACE"];
/// The second word of the statements that end the second phase of a two-phase commit.
pub(crate) const PREPARED: &str = "PREPARED";

/// The names of the prepared statements of a connection.
pub(crate) type Prepared = VecMap<String, Label>;

#[derive(Clone, Copy, PartialEq)]
enum Dialect {
    Postgres,
    MySql,
    /// It knows only plain strings, and gives the private form of a name.
    Common,
}

fn label(text: &[u8], dialect: Dialect) -> Label {
    Label { private: statement(text, Dialect::Common), shown: statement(text, dialect) }
}

/// If a text starts with a string or a comment that only this dialect has: the rest.
fn after_string(text: &str, dialect: Dialect) -> Option<&str> {
    let (quote, mut inside) = match (dialect, text.as_bytes()) {
        (Dialect::MySql, [b'#', ..]) => {
            return Some(text.split_once('\n').map_or("", |parts| parts.1));
        }
        (Dialect::MySql, [quote @ (b'"' | b'\''), ..]) => (char::from(*quote), text[1..].chars()),
        (Dialect::Postgres, [b'E', b'\'', ..]) => ('\'', text[2..].chars()),
        (Dialect::Postgres, [b'$', next, ..]) if !next.is_ascii_digit() => {
            let (tag, rest) = text.split_at(text[1..].find('$')? + 2);
            return Some(rest.split_once(tag).map_or("", |parts| parts.1));
        }
        _ => return None,
    };
    while let Some(letter) = inside.next().filter(|letter| *letter != quote) {
        if letter == '\\' {
            inside.next();
        }
    }
    Some(inside.as_str())
}

/// Splits SQL into words in capitals, without comments and strings. The name of a function ends with its bracket.
fn words(text: &[u8], dialect: Dialect) -> Vec<String> {
    let text = String::from_utf8_lossy(text).to_ascii_uppercase();
    let mut rest = &*text;
    let mut words = Vec::new();
    let quotes_names = dialect != Dialect::MySql;
    let is_letter = |letter: char| match letter {
        '"' => quotes_names,
        _ => letter.is_ascii_alphanumeric() || "_.`".contains(letter),
    };

    // Each round skips a string, a comment or a sign, or takes one word.
    while let Some(first) = rest.chars().next() {
        if let Some(after) = after_string(rest, dialect).or_else(|| skip_delimited(rest)) {
            rest = after;
        } else if is_letter(first) {
            let length = rest.find(|letter| !is_letter(letter)).unwrap_or(rest.len());
            let (word, after) = rest.split_at(length);
            // Drop the quotes and the schema, which adds little.
            let word = word.rsplit('.').next().unwrap_or(word).trim_matches(['"', '`']);
            let is_call = dialect != Dialect::Common
                && after.starts_with('(')
                && !["SELECT", "FROM"].contains(&word);
            words.push(word.to_owned() + if is_call { "(" } else { "" });
            rest = after;
        } else {
            rest = &rest[first.len_utf8()..];
        }
    }
    words
}

/// Returns the text after the comment or the plain string with which it starts. None if it starts with neither.
fn skip_delimited(text: &str) -> Option<&str> {
    let delimiters = [("--", "\n"), ("/*", "*/"), ("'", "'")];
    let (start, end) = delimiters.iter().find(|(start, _)| text.starts_with(start))?;
    Some(text[start.len()..].split_once(end).map_or("", |(_, after)| after))
}

/// Names a statement by its verb and its table, such as `UPDATE orders`. Of several statements, the first write counts.
fn statement(text: &[u8], dialect: Dialect) -> String {
    let words = words(text, dialect);
    let Some(verb) = find_verb(&words) else {
        return match &words[..] {
            [] => "empty query".into(),
            // The steps of a two-phase commit differ only in their second word.
            [first, second, ..] if second == PREPARED || first == "XA" => {
                format!("{first} {}", without_id(second))
            }
            [first, ..] => without_id(first),
        };
    };

    // Without a table, take the name of a function, which says the most.
    let function =
        words.get(verb + 1).filter(|word| dialect == Dialect::Common || word.ends_with('('));
    let table = find_table(&words, verb).or(function);
    match table.map(|table| without_id(&table.trim_end_matches('(').to_ascii_lowercase())) {
        Some(table) if table != "*" => format!("{} {table}", words[verb]),
        _ => words[verb].clone(),
    }
}

/// Returns the position of the first verb that writes, or else of the first that reads.
fn find_verb(words: &[String]) -> Option<usize> {
    let (reads, writes) = VERBS.split_at(1);
    for (index, word) in words.iter().enumerate() {
        // A clause such as `FOR UPDATE` is no write.
        let is_clause = index > 0 && ["FOR", "KEY", "ON", "OR"].contains(&&*words[index - 1]);
        if writes.contains(&&**word) && !is_clause {
            return Some(index);
        }
    }
    words.iter().position(|word| reads.contains(&&**word))
}

/// Returns the first table after the verb at this position.
fn find_table(words: &[String], verb: usize) -> Option<&String> {
    let is_one_of = |index: usize, these: &[&str]| these.contains(&&*words[index]);
    for (index, word) in words.iter().enumerate().skip(verb + 1) {
        // The table follows a keyword, unless that belongs to a function, as in `EXTRACT(YEAR FROM …)`.
        let follows_keyword = is_one_of(index - 1, &["FROM", "INTO", "UPDATE"]);
        let is_argument =
            is_one_of(index.saturating_sub(3), &["EXTRACT", "SUBSTRING", "EXTRACT(", "SUBSTRING("]);
        if follows_keyword && !is_one_of(index, &VERBS) && !is_argument {
            return Some(word);
        }
    }
    None
}

/// Names the request in these messages of PostgreSQL's frontend protocol. None if they only continue a request.
pub(crate) fn postgres(mut bytes: &[u8], prepared: &mut Prepared) -> Option<Label> {
    let mut name: Option<Label> = None;
    // Each message has a type byte and a length, which counts its own four bytes.
    while let [kind, 0, high, middle, low, rest @ ..] = bytes {
        let length = (u32::from_be_bytes([0, *high, *middle, *low]) as usize).checked_sub(4)?;
        let (body, after) = rest.split_at(length.min(rest.len()));
        let mut strings = body.split(|byte| *byte == 0);
        let first = strings.next()?;
        let second = strings.next().unwrap_or_default();
        bytes = after;

        // The types are Query, Parse, Bind, password and Terminate. Bind takes the name of its prepared statement.
        let own = match kind {
            b'Q' => label(first, Dialect::Postgres),
            b'P' => {
                let own = label(second, Dialect::Postgres);
                if prepared.len() < MAX_PREPARED {
                    prepared.insert(String::from_utf8_lossy(first).into(), own.clone());
                }
                own
            }
            b'B' => prepared
                .get(&*String::from_utf8_lossy(second))
                .map_or("EXECUTE".into(), Label::clone),
            b'p' => "login".into(),
            b'X' => "logout".into(),
            // Close, Describe, Execute, Flush and Sync only continue a request.
            b'C' | b'D' | b'E' | b'H' | b'S' => continue,
            _ => break,
        };

        // The first statement names the request, unless it only begins a transaction.
        if name.as_ref().is_none_or(|name| name.private == "BEGIN") {
            name = Some(own);
        }
    }
    name
}

/// None unless it is a query or a prepared statement. Only an answer has the number of the latter.
pub(crate) fn mysql(bytes: &[u8]) -> Option<Label> {
    let [low, high, 0, 0, command, rest @ ..] = bytes else { return None };
    if usize::from(u16::from_le_bytes([*low, *high])) <= rest.len() {
        return None;
    }
    match command {
        0x03 | 0x16 if rest.iter().skip(2).take(3).all(|byte| matches!(byte, b'\t'..=b'~')) => {
            Some(label(rest, Dialect::MySql))
        }
        0x17 => Some("EXECUTE".into()),
        _ => None,
    }
}
