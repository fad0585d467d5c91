//! The name of a request, from its first bytes. Requests that differ only in their ids have the same name.

use super::sql::{self, Prepared};
use sim_core::drive::replay::text_hash;

const LONGEST_WORD: usize = 32;
const PATH_SEGMENTS: usize = 5;
/// The bytes of an unknown protocol that are searched for words.
const START: usize = 96;
/// The bytes that give a request its shape.
const SHAPE: usize = 1_000;
/// The keys that name a request in JSON.
const JSON_KEYS: [&str; 6] =
    ["\"type\"", "\"method\"", "\"op\"", "\"cmd\"", "\"command\"", "\"action\""];

/// Without arguments and in small letters, another word may be a password.
const LONE_COMMANDS: [&str; 16] = [
    "abort", "ack", "begin", "commit", "get", "hello", "list", "next", "ping", "poll", "pop",
    "prepare", "quit", "read", "status", "take",
];
/// After a command or a segment of a path with one of these, a secret may follow.
const BEFORE_SECRETS: [&str; 10] =
    ["auth", "echo", "hello", "hook", "invite", "key", "login", "pass", "secret", "token"];

/// The two forms of a name.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Label {
    /// It has words from any place, so it is never written. Stored scenarios of version 0.9 use it.
    pub private: String,
    /// It has only commands, paths and tables.
    pub shown: String,
}

impl<T: Into<String>> From<T> for Label {
    fn from(name: T) -> Label {
        let shown = name.into();
        Label { private: shown.clone(), shown }
    }
}

fn precedes_secret(word: &str) -> bool {
    let word = word.to_ascii_lowercase();
    BEFORE_SECRETS.iter().any(|part| word.contains(part))
}

/// In a key such as `cart:17`, the first word is a kind of table.
fn with_table(command: &str, key: &[u8]) -> String {
    let table = key
        .iter()
        .position(|byte| *byte == b':')
        .and_then(|end| words(&key[..end]).into_iter().next());
    match table.filter(|_| !precedes_secret(command)) {
        Some(table) => format!("{command} {table}"),
        None => command.into(),
    }
}

/// What some bytes show.
#[derive(Debug, PartialEq)]
pub(crate) enum Name {
    /// They start a request of a known protocol.
    Sure(Label),
    /// They may also continue the last request.
    Guess(Label),
    Continuation,
}

/// What earlier requests have shown about a connection.
#[derive(Default)]
pub(crate) enum Protocol {
    #[default]
    Unknown,
    Http,
    Http2,
    Tls,
    Postgres(Prepared),
}

impl Protocol {
    /// Names the request that starts with these bytes, and remembers the protocol of the connection if they reveal it.
    pub(crate) fn name(&mut self, bytes: &[u8]) -> Name {
        // Some first bytes reveal the protocol: the preface of HTTP/2, a TLS record, HTTP, or a login to PostgreSQL.
        if bytes.starts_with(b"PRI * HTTP/2") {
            *self = Protocol::Http2;
        } else if let [0x14..=0x17, 3, 1..=4, ..] = bytes {
            *self = Protocol::Tls;
            let is_application_data = bytes[0] == 0x17;
            let label = if is_application_data {
                sized("encrypted", bytes).into()
            } else {
                "TLS control".into()
            };
            return Name::Guess(label);
        } else if let Some(name) = http(bytes) {
            *self = Protocol::Http;
            return Name::Sure(name);
        } else if is_postgres_login(bytes) {
            *self = Protocol::Postgres(Prepared::new());
            return Name::Sure("login".into());
        }

        // All other bytes are read in the protocol that is known so far.
        match self {
            Protocol::Http | Protocol::Tls => Name::Continuation,
            Protocol::Http2 => http2(bytes),
            Protocol::Postgres(prepared) => {
                sql::postgres(bytes, prepared).map_or(Name::Continuation, Name::Sure)
            }
            Protocol::Unknown => match redis(bytes).or_else(|| sql::mysql(bytes)) {
                Some(label) => Name::Sure(label),
                None => Name::Guess(guess(bytes)),
            },
        }
    }
}

/// The word with `*` for its numbers and random parts.
pub(crate) fn without_id(word: &str) -> String {
    let stem = word.trim_end_matches(|letter: char| !letter.is_ascii_alphabetic());
    let count = |class: fn(&u8) -> bool| stem.bytes().skip(1).filter(class).count();
    let is_random = count(u8::is_ascii_lowercase) > 0
        && 3 * count(u8::is_ascii_uppercase) > stem.len()
        || word.len() >= 6 && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    let is_plain = stem.bytes().all(|byte| byte.is_ascii_alphabetic() || b"_-.".contains(&byte));
    if is_random || !is_plain || !(2..=LONGEST_WORD).contains(&stem.len()) {
        "*".into()
    } else if stem == word {
        word.into()
    } else {
        format!("{stem}*")
    }
}

/// The words that are no ids, without the numbers at their ends.
fn words(bytes: &[u8]) -> Vec<String> {
    let mut all = Vec::new();
    for word in bytes.split(|byte| !byte.is_ascii_alphanumeric() && !b"_-".contains(byte)) {
        let word = without_id(str::from_utf8(word).unwrap_or_default());
        if word != "*" {
            all.push(word.trim_end_matches('*').to_owned());
        }
    }
    all
}

/// A hash of all words. It tells two statements on one table apart, or two calls with one path.
pub(crate) fn shape(bytes: &[u8]) -> u64 {
    text_hash(&words(&bytes[..bytes.len().min(SHAPE)]).concat())
}

fn first_two(mut words: Vec<String>) -> Option<String> {
    words.truncate(2);
    (!words.is_empty()).then(|| words.join(" "))
}

fn sized(what: &str, bytes: &[u8]) -> String {
    let size = match bytes.len() {
        ..64 => "short",
        64..512 => "medium",
        _ => "long",
    };
    format!("{what}, {size}")
}

fn http(bytes: &[u8]) -> Option<Label> {
    let line = String::from_utf8_lossy(bytes.split(|byte| *byte == b'\n').next()?);
    let (method, target) = line.split_once(" HTTP/1.")?.0.split_once(' ')?;
    if !(3..12).contains(&method.len()) || !method.bytes().all(|byte| byte.is_ascii_uppercase()) {
        return None;
    }
    let mut name = Label::from(format!("{method} "));
    let mut is_secret = false;
    for segment in target.split('?').next()?.split('/').skip(1).take(PATH_SEGMENTS) {
        let word = match segment.as_bytes() {
            [] | [b'v', b'0'..=b'9'] => format!("/{segment}"),
            _ => format!("/{}", without_id(segment)),
        };
        name.private += &word;
        name.shown += if is_secret { "/*" } else { &word };
        is_secret |= precedes_secret(segment);
    }
    Some(name)
}

/// Its headers are compressed. Frames without them continue a request.
fn http2(bytes: &[u8]) -> Name {
    let mut rest = bytes.strip_prefix(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").unwrap_or(bytes);
    while let [0, high, low, kind, ..] = rest {
        if *kind == 1 {
            return Name::Sure(sized("HTTP/2", bytes).into());
        }
        rest = rest.get(9 + usize::from(u16::from_be_bytes([*high, *low]))..).unwrap_or_default();
    }
    Name::Continuation
}

/// The command and the first word of its key. A transaction has the name of its first command.
fn redis(bytes: &[u8]) -> Option<Label> {
    let [b'*', b'1'..=b'9', ..] = bytes else { return None };
    let lines = Vec::from_iter(bytes.split(|byte| *byte == b'\n').take(9).map(<[u8]>::trim_ascii));
    let is_transaction = lines.get(2)?.eq_ignore_ascii_case(b"MULTI") && lines.len() > 5;
    let lines = if is_transaction { &lines[3..] } else { &lines };
    let command = words(&lines[2].to_ascii_uppercase()).pop()?;
    let key = match (&*command, lines.get(4)) {
        ("AUTH" | "EVAL", _) | (_, None) => None,
        // The hash names a script.
        ("EVALSHA", Some(hash)) => hash.get(..6).map(|start| start.escape_ascii().to_string()),
        (_, Some(key)) => words(key).into_iter().next(),
    };
    let Some(key) = key else { return Some(command.into()) };
    let private = format!("{command} {key}");
    let shown = if command == "EVALSHA" { private.clone() } else { with_table(&command, lines[4]) };
    Some(Label { private, shown })
}

/// The command with which a line of text starts.
fn command(line: &[u8]) -> Option<String> {
    let mut parts = line.trim_ascii().split(u8::is_ascii_whitespace);
    let first = str::from_utf8(parts.next()?).ok()?;
    let key = parts.next();
    let is_word = first.len() <= LONGEST_WORD
        && first.starts_with(char::is_alphabetic)
        && first.bytes().all(|byte| byte.is_ascii_alphabetic() || b"_-".contains(&byte));
    let is_command = key.is_some() && (first.len() == 1 || without_id(first) == first)
        || !first.contains(char::is_lowercase)
        || LONE_COMMANDS.contains(&first);
    (is_word && is_command).then(|| with_table(first, key.unwrap_or_default()))
}

/// Whether these bytes are PostgreSQL's startup message, or its request for encryption.
fn is_postgres_login(bytes: &[u8]) -> bool {
    matches!(bytes, [0, 0, _, _, 0, 3, 0, _, ..] | [0, 0, 0, 8, 4, 210, 22, _])
        && (bytes.len() == 8 || bytes.windows(5).any(|word| word == b"user\0"))
}

/// Guesses a name for a request of an unknown protocol.
fn guess(bytes: &[u8]) -> Label {
    if let Some(label) = guess_from_json(bytes) {
        return label;
    }
    let start = &bytes[..bytes.len().min(START)];
    if start.iter().take(12).all(|byte| matches!(byte, b'\t' | b'\n' | b'\r' | b' '..=b'~')) {
        return guess_from_text(start);
    }

    // Ignore the words in compressed bytes, which have short ones by chance. Half of these bytes are not ASCII.
    let is_dense = 4 * start.iter().filter(|byte| !byte.is_ascii()).count() > start.len();
    let mut words = words(start);
    words.retain(|word| word.len() >= 3 && !is_dense);
    let shown = sized("binary", bytes);
    Label { private: first_two(words).unwrap_or(shown.clone()), shown }
}

/// Names a request in JSON by the string after one of the keys that usually hold the name.
fn guess_from_json(bytes: &[u8]) -> Option<Label> {
    let text = String::from_utf8_lossy(bytes);
    for key in JSON_KEYS {
        let Some((_, after_key)) = text.split_once(key) else { continue };
        let mut parts = after_key.split('"');
        let (Some(between), Some(string)) = (parts.next(), parts.next()) else { continue };
        let Some(name) = first_two(words(string.as_bytes())) else { continue };

        // Show the string only if it is the value of this key. It can belong to another one.
        let shown = if between.trim() == ":" { name.clone() } else { "text".into() };
        return Some(Label { shown, private: name });
    }
    None
}

/// Names a request in plain text by the start of its first line.
fn guess_from_text(start: &[u8]) -> Label {
    let line = start.trim_ascii().split(|byte| *byte == b'\n').next().unwrap_or_default();
    let mut words = words(line);
    // A single letter can be a command.
    if let [letter @ (b'A'..=b'Z' | b'a'..=b'z'), rest @ ..] = line
        && rest.first().is_none_or(u8::is_ascii_whitespace)
    {
        words.insert(0, char::from(*letter).into());
    }
    let [private, shown] =
        [first_two(words), command(line)].map(|name| name.unwrap_or("text".into()));
    Label { private, shown }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::Rng;
    use std::collections::BTreeSet;

    const LOGIN: &[u8] = b"\0\0\0\x10\0\x03\0\0user\0a\0\0";
    const SAMPLES: &[(&[u8], &str)] = &[
        (b"POST /v1/orders/17/pay?key=a HTTP/1.1\r\nHost: a\r\n\r\n", "POST /v1/orders/*/pay"),
        (b"GET /u/3f2b8c1e-aa01-4c55-9d1e-0123456789ab/item-7 HTTP/1.0\r\n", "GET /*/*/item*"),
        (b"*3\r\n$3\r\nset\r\n$7\r\njob:123\r\n$1\r\nx\r\n", "SET job"),
        (b"*1\r\n$5\r\nMULTI\r\n*2\r\n$4\r\nINCR\r\n$6\r\nvisits\r\n", "INCR visits"),
        (b"*2\r\n$4\r\nAUTH\r\n$6\r\nsecret\r\n", "AUTH"),
        (b"\x13\0\0\0\x03delete from `jobs`", "DELETE jobs"),
        (b"{\"id\": 7, \"method\": \"cart.add\"}", "cart add"),
        (b"IS refund:17 0;SET refund:17 1\n", "IS refund"),
        (b"R 17\n", "R"),
        (b"\x32\x12\0\x0csensors/door\0\x01on", "sensors door"),
        (b"\x17\x03\x03\0\x04abcd", "encrypted, short"),
        (
            b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0\0\0\x01\x01\x04\0\0\0\x01\x82",
            "HTTP/2, short",
        ),
        (LOGIN, "login"),
    ];

    fn name(protocol: &mut Protocol, bytes: &[u8]) -> String {
        match protocol.name(bytes) {
            Name::Sure(name) | Name::Guess(name) => name.private,
            Name::Continuation => String::new(),
        }
    }

    fn message(kind: u8, body: &str) -> Vec<u8> {
        [&[kind][..], &(body.len() as u32 + 4).to_be_bytes(), body.as_bytes()].concat()
    }

    #[test]
    fn names_have_no_ids() {
        for (bytes, expected) in SAMPLES {
            assert_eq!(name(&mut Protocol::Unknown, bytes), *expected);
        }
    }

    #[test]
    fn only_commands_paths_and_tables_are_shown() {
        let shown = |protocol: &mut Protocol, bytes: &[u8]| match protocol.name(bytes) {
            Name::Sure(name) | Name::Guess(name) => name.shown,
            Name::Continuation => String::new(),
        };
        let mysql = |query: &str| format!("{}\0\0\0\x03{query}", char::from(query.len() as u8 + 1));
        for (request, expected) in [
            ("AUTH sesame\r\n", "AUTH"),
            ("PASS sesame:open\r\n", "PASS"),
            ("sesame\n", "text"),
            ("reserve seat:sesame\n", "reserve seat"),
            ("POST /hooks/sesame HTTP/1.1\r\n\r\n", "POST /hooks/*"),
            ("*2\r\n$3\r\nGET\r\n$6\r\nsesame\r\n", "GET"),
            ("*2\r\n$3\r\nGET\r\n$11\r\ncart:sesame\r\n", "GET cart"),
            ("\0\0\0\x0b\0app\0sesame", "binary, short"),
            ("{\"type\": [\"sesame\"]}", "text"),
            ("{\"pin\": \"sesame\"}", "text"),
            (&mysql("SELECT \"sesame\""), "SELECT"),
            (&mysql("SELECT 'it\\'s from sesame' FROM `users`"), "SELECT users"),
            (&mysql("SELECT REPLACE(name,'a','') FROM users"), "SELECT users"),
        ] {
            assert_eq!(shown(&mut Protocol::Unknown, request.as_bytes()), expected);
        }
        for (query, expected) in [
            ("SELECT $a$ from sesame $a$, $1 FROM \"users\"", "SELECT users"),
            ("SELECT E'\\' from sesame', '\\' FROM users", "SELECT users"),
            ("INSERT INTO jobs(a) VALUES ($1, $2)", "INSERT jobs"),
            ("select extract(year from now()) from orders", "SELECT orders"),
            ("SELECT pg_advisory_lock(7)", "SELECT pg_advisory_lock"),
        ] {
            assert_eq!(
                shown(&mut Protocol::Postgres(Prepared::new()), &message(b'Q', query)),
                expected
            );
        }
    }

    #[test]
    fn a_statement_has_its_table() {
        let db = &mut Protocol::Unknown;
        name(db, LOGIN);
        for (query, expected) in [
            ("/* update */ select a, 'from b' from \"public\".\"jobs\" for update", "SELECT jobs"),
            ("WITH next AS (SELECT id FROM queue) UPDATE jobs SET a = 1", "UPDATE jobs"),
            ("BEGIN; INSERT INTO log_2026 VALUES (1)", "INSERT log*"),
            ("SELECT pg_advisory_lock(7)", "SELECT pg_advisory_lock"),
            ("SELECT 1", "SELECT"),
            ("select extract(year from now()) from orders", "SELECT orders"),
            ("commit", "COMMIT"),
            ("commit prepared 'a1'", "COMMIT PREPARED"),
            ("ROLLBACK PREPARED 'a1'", "ROLLBACK PREPARED"),
        ] {
            assert_eq!(name(db, &message(b'Q', query)), expected);
        }
        let batch =
            [message(b'Q', "BEGIN"), message(b'P', "s1\0DELETE FROM carts\0"), message(b'S', "")];
        assert_eq!(name(db, &batch.concat()), "DELETE carts");
        assert_eq!(name(db, &message(b'B', "\0s1\0")), "DELETE carts");
        assert_eq!(db.name(&message(b'S', "")), Name::Continuation);
    }

    #[test]
    fn random_bytes_have_few_names() {
        let rng = &mut Rng::at(1);
        let mut names = BTreeSet::new();
        for _ in 0..1_000 {
            let bytes = Vec::from_iter((0..30 + rng.below(900)).map(|_| rng.bits() as u8));
            names.insert(name(&mut Protocol::Unknown, &bytes));
        }
        assert!(names.len() <= 4, "{names:?}");
    }

    #[test]
    fn damaged_requests_have_short_and_plain_names() {
        let rng = &mut Rng::at(2);
        let query = message(b'P', "s\0-- a\nSELECT 'b' FROM c.d\0");
        for _ in 0..20_000 {
            let (mut protocol, mut bytes) = match SAMPLES.get(rng.index(SAMPLES.len() + 3)) {
                Some((bytes, _)) => (Protocol::Unknown, bytes.to_vec()),
                None => (Protocol::Postgres(Prepared::new()), query.clone()),
            };
            let index = rng.index(bytes.len());
            bytes[index] = rng.bits() as u8;
            bytes.truncate(rng.index(2 * bytes.len()));
            let name = name(&mut protocol, &bytes);
            assert!(
                name.len() < 200 && name.bytes().all(|byte| matches!(byte, b' '..=b'~')),
                "{name}"
            );
        }
    }
}
