//! The parser for EDN (<https://github.com/edn-format/edn>) and JSON, as far as recorded histories use them.
//!
//! Histories have millions of records, and each error needs its line. So the parser reads one value at a time into a
//! flat list of tokens, which it reuses, and copies no text. JSON is read as EDN in which colons are white space.

use crate::Error;
use std::borrow::Cow;

/// The kinds of values. Tags are skipped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// `nil`, `true`, a number, a symbol or a character.
    Word,
    /// `:name`.
    Keyword,
    /// `"text"`.
    Text,
    /// A vector or a list.
    List,
    /// A set.
    Set,
    /// A map.
    Map,
}

#[derive(Clone, Copy)]
struct Token<'t> {
    kind: Kind,
    line: u32,
    /// The number of tokens of the value, including this one.
    size: usize,
    text: &'t str,
}

/// A value that was just parsed.
#[derive(Clone, Copy)]
pub(crate) struct Node<'p, 't>(&'p [Token<'t>]);

impl<'t> Node<'_, 't> {
    /// What kind of value it is.
    #[inline]
    pub(crate) fn kind(self) -> Kind {
        self.0[0].kind
    }

    /// The line on which it starts.
    #[inline]
    pub(crate) fn line(self) -> usize {
        self.0[0].line as usize
    }

    /// The value as it is written, without the colon of a keyword and the quotes of a text. Empty for collections.
    #[inline]
    pub(crate) fn raw(self) -> &'t str {
        self.0[0].text
    }

    /// The value, if it is a whole number.
    #[inline(always)]
    pub(crate) fn int(self) -> Option<i64> {
        let digits = (self.kind() == Kind::Word).then_some(self.raw())?;
        let add =
            |sum: i64, byte: u8| byte.is_ascii_digit().then(|| sum * 10 + i64::from(byte - b'0'));
        // Up to 18 digits cannot overflow.
        if digits.len() <= 18
            && let Some(number) = digits.bytes().try_fold(0, add)
        {
            return Some(number);
        }
        digits.strip_suffix('N').unwrap_or(digits).parse().ok()
    }

    /// Like [`Node::raw`], with escapes replaced.
    pub(crate) fn text(self) -> Cow<'t, str> {
        match self.kind() == Kind::Text && self.raw().contains('\\') {
            true => unescape(self.raw()).into(),
            false => self.raw().into(),
        }
    }

    /// The items of a collection.
    #[inline]
    pub(crate) fn items(self) -> impl Iterator<Item = Self> {
        let mut rest = &self.0[1..];
        std::iter::from_fn(move || {
            let (item, others) = rest.split_at(rest.first()?.size);
            rest = others;
            Some(Node(item))
        })
    }

    /// The keys and values of a map.
    #[inline]
    pub(crate) fn pairs(self) -> impl Iterator<Item = (Self, Self)> {
        let mut items = self.items();
        std::iter::from_fn(move || Some((items.next()?, items.next()?)))
    }

    /// The value that a map has for a name.
    pub(crate) fn get(self, name: &str) -> Option<Self> {
        self.pairs().find(|(key, _)| key.raw() == name).map(|(_, value)| value)
    }
}

/// Reads the values of a text, one after another.
pub(crate) struct Parser<'t> {
    text: &'t str,
    at: usize,
    line: u32,
    classes: &'static [u8; 256],
    tokens: Vec<Token<'t>>,
}

/// The maximum depth of nesting. Deeper values would exhaust the stack, and no history needs them.
const DEEPEST: usize = 100;

/// Classes of bytes: part of a word, white space, and brackets or other marks.
const LETTER: u8 = 0;
const SPACE: u8 = 1;
const MARK: u8 = 2;
static EDN: [u8; 256] = classes(false);
static JSON: [u8; 256] = classes(true);

const fn classes(is_json: bool) -> [u8; 256] {
    let mut classes = [LETTER; 256];
    let mut byte = 0;
    while byte < 128 {
        classes[byte] = match byte as u8 {
            b'\n' | b'\\' | b';' | b'"' | b'(' | b')' | b'[' | b']' | b'{' | b'}' => MARK,
            b' ' | b',' | b'\t'..=b'\r' => SPACE,
            b':' if is_json => SPACE,
            _ => LETTER,
        };
        byte += 1;
    }
    classes
}

impl<'t> Parser<'t> {
    /// A parser of EDN at the start of a text.
    pub(crate) fn new(text: &'t str) -> Self {
        Parser { text, at: 0, line: 1, classes: &EDN, tokens: Vec::new() }
    }

    /// Continues with another text, which starts on this line.
    pub(crate) fn restart(&mut self, text: &'t str, line: usize) {
        (self.text, self.at, self.line) = (text, 0, line as u32);
    }

    /// Sets whether the next values are JSON or EDN.
    pub(crate) fn expect_json(&mut self, is_json: bool) {
        self.classes = if is_json { &JSON } else { &EDN };
    }

    /// Skips white space and comments. Returns the unread text and the line on which it starts.
    pub(crate) fn rest(&mut self) -> (&'t str, usize) {
        self.peek();
        (&self.text[self.at..], self.line as usize)
    }

    /// The next value. None at the end of the text, and before a closing bracket.
    pub(crate) fn value(&mut self) -> Result<Option<Node<'_, 't>>, Error> {
        self.tokens.clear();
        Ok(self.push_value(0)?.then_some(Node(&self.tokens)))
    }

    /// The next byte after white space and comments.
    #[inline(always)]
    fn peek(&mut self) -> Option<u8> {
        loop {
            self.skip(SPACE);
            match *self.text.as_bytes().get(self.at)? {
                b'\n' => (self.at, self.line) = (self.at + 1, self.line + 1),
                b';' => self.at += self.text[self.at..].split('\n').next().map_or(0, str::len),
                byte => return Some(byte),
            }
        }
    }

    #[inline(always)]
    fn skip(&mut self, class: u8) {
        let bytes = self.text.as_bytes();
        let mut at = self.at;
        while at < bytes.len() && self.classes[usize::from(bytes[at])] == class {
            at += 1;
        }
        self.at = at;
    }

    #[inline(always)]
    fn word(&mut self, start: usize) -> &'t str {
        // A backslash and the character after it are one value, even if that character is a bracket or a quote.
        let is_character = matches!(
            self.text.as_bytes()[start..],
            [b'\\', next, ..] if next.is_ascii() && next != b'\n'
        );
        self.at = start + if is_character { 2 } else { 0 };
        self.skip(LETTER);

        // In any other word, a backslash is a letter.
        while !is_character && self.text.as_bytes().get(self.at) == Some(&b'\\') {
            self.at += 1;
            self.skip(LETTER);
        }
        &self.text[start..self.at]
    }

    /// Adds the tokens of the next value. False if there is none.
    #[inline(always)]
    fn push_value(&mut self, depth: usize) -> Result<bool, Error> {
        let Some(first) = self.peek() else { return Ok(false) };
        let line = self.line;
        let (kind, text) = match first {
            b':' => (Kind::Keyword, self.word(self.at + 1)),
            b'"' => (Kind::Text, self.string()?),
            b')' | b']' | b'}' => return Ok(false),
            b'(' | b'[' | b'{' | b'#' => return self.push_nested(depth + 1),
            _ => (Kind::Word, self.word(self.at)),
        };
        self.tokens.push(Token { kind, line, size: 1, text });
        Ok(true)
    }

    /// Adds the next words, keywords and texts without escapes on this line, and returns their number. Nearly all of a
    /// history passes through this loop.
    fn push_simple_values(&mut self) -> usize {
        let text = self.text;
        let classes = self.classes;
        let line = self.line;
        let before = self.tokens.len();
        let bytes = text.as_bytes();

        let mut at = self.at;
        while let Some(&first) = bytes.get(at) {
            // The first byte gives the kind. Brackets and tags are left to the general parser.
            let (kind, start) = match (classes[usize::from(first)], first) {
                (SPACE, _) => {
                    at += 1;
                    continue;
                }
                (_, b':') => (Kind::Keyword, at + 1),
                (_, b'"') => (Kind::Text, at + 1),
                (MARK, _) | (_, b'#') => break,
                _ => (Kind::Word, at),
            };

            // Find the end of the word within 24 bytes. A window of a fixed size needs no check of bounds for each
            // byte.
            let Some(window) = bytes[start..].first_chunk::<24>() else { break };
            let ends = |byte: &u8| classes[usize::from(*byte)] != LETTER;
            let Some(length) = window.iter().position(ends) else { break };

            // Leave escapes to the general parser too, and a text that is not one word up to its closing quote.
            let last = window[length];
            let is_closing_quote = last == b'"';
            if last == b'\\' || is_closing_quote != (kind == Kind::Text) {
                break;
            }

            // Add the token, and skip a separator or the quote behind it.
            self.tokens.push(Token { kind, line, size: 1, text: &text[start..start + length] });
            let skips_last = last == b' ' || last == b',' || is_closing_quote;
            at = start + length + usize::from(skips_last);
        }

        self.at = at;
        self.tokens.len() - before
    }

    /// Adds a list, a map or a set with all its items, or else a tagged value. Returns whether there was a value.
    fn push_nested(&mut self, depth: usize) -> Result<bool, Error> {
        let line = self.line;
        let first = self.tokens.len();
        let error = |message: &str| Err(Error::new(line as usize, message));

        // Read the opening bracket. It gives the kind of the collection and its closing bracket.
        let (kind, bracket_length, close) = match self.text.as_bytes()[self.at..] {
            _ if depth > DEEPEST => return error("the values are nested too deeply"),
            [b'(', ..] => (Kind::List, 1, ')'),
            [b'[', ..] => (Kind::List, 1, ']'),
            [b'{', ..] => (Kind::Map, 1, '}'),
            [b'#', b'{', ..] => (Kind::Set, 2, '}'),
            _ => return self.push_tagged(depth),
        };

        // The token of the collection comes before its items. It gets its size when the collection ends.
        self.at += bracket_length;
        self.tokens.push(Token { kind, line, size: 0, text: "" });

        // Add the items. Simple ones take the fast path, and each other one goes through the general parser.
        let mut items = self.push_simple_values();
        while self.push_value(depth)? {
            items += 1 + self.push_simple_values();
        }

        // The items end at any closing bracket or at the end of the text, so check that the right bracket follows.
        if self.peek() != Some(close as u8) {
            return error(&format!("the collection that starts here has no closing `{close}`"));
        }
        if kind == Kind::Map && items % 2 == 1 {
            return error("this map has a key without a value");
        }
        self.at += 1;
        self.tokens[first].size = self.tokens.len() - first;
        Ok(true)
    }

    /// `#tag value`, `#_ discarded`, or a number such as `##Inf`.
    fn push_tagged(&mut self, depth: usize) -> Result<bool, Error> {
        let line = self.line;
        let first = self.tokens.len();
        let start = self.at;
        let tag = self.word(start);
        if tag.starts_with("##") {
            self.tokens.push(Token { kind: Kind::Word, line, size: 1, text: tag });
            return Ok(true);
        }
        let discards = tag.starts_with("#_");
        if discards {
            self.at = start + 2;
        }
        if !self.push_value(depth)? {
            return Err(Error::new(line as usize, format!("a value is missing after `{tag}`")));
        }
        if discards {
            self.tokens.truncate(first);
            return self.push_value(depth);
        }
        Ok(true)
    }

    #[inline(always)]
    fn string(&mut self) -> Result<&'t str, Error> {
        let line = self.line;
        let start = self.at + 1;
        let mut at = start;
        while let Some(byte) = self.text.as_bytes().get(at) {
            match byte {
                b'"' => {
                    self.at = at + 1;
                    return Ok(&self.text[start..at]);
                }
                b'\\' => at += 1,
                b'\n' => self.line += 1,
                _ => {}
            }
            at += 1;
        }
        self.at = self.text.len();
        Err(Error::new(line as usize, "the string that starts here has no closing quote"))
    }
}

fn unescape(raw: &str) -> String {
    // `\u` escapes are units of UTF-16, and two of them can form one character.
    let mut units = Vec::new();
    let mut chars = raw.chars();
    while let Some(first) = chars.next() {
        let escaped = if first == '\\' { chars.next() } else { None };
        if escaped == Some('u')
            && let Some((digits, rest)) = chars.as_str().split_at_checked(4)
            && let Ok(unit) = u16::from_str_radix(digits, 16)
        {
            units.push(unit);
            chars = rest.chars();
            continue;
        }

        let plain = match escaped {
            Some('n') => '\n',
            Some('t') => '\t',
            Some('r') => '\r',
            Some('b') => '\u{8}',
            Some('f') => '\u{c}',
            other => other.unwrap_or(first),
        };
        units.extend_from_slice(plain.encode_utf16(&mut [0; 2]));
    }
    String::from_utf16_lossy(&units)
}
