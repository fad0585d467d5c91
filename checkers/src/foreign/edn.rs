//! A reader for EDN, the data notation of Clojure (<https://github.com/edn-format/edn>), as far as recorded histories
//! use it. Tags are skipped, and numbers that are not whole are kept as text.

use crate::foreign::Error;
use crate::foreign::syntax::{Kind, Node, Parser};

/// A value, with the line on which it starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Edn {
    /// The line, from 1.
    pub line: usize,
    /// The value.
    pub value: Value,
}

/// The kinds of values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value {
    /// `nil`.
    Nil,
    /// A whole number.
    Int(i64),
    /// `:name`, without the colon.
    Keyword(String),
    /// `"text"`.
    Text(String),
    /// Anything else, such as `true`, a symbol, a character or another number, as it is written.
    Word(String),
    /// A vector or a list.
    List(Vec<Edn>),
    /// A set.
    Set(Vec<Edn>),
    /// A map, in the order written.
    Map(Vec<(Edn, Edn)>),
}

impl Edn {
    /// The value that a map has for a keyword.
    pub fn get(&self, name: &str) -> Option<&Edn> {
        let Value::Map(pairs) = &self.value else { return None };
        let named = |key: &Edn| matches!(&key.value, Value::Keyword(keyword) if keyword == name);
        pairs.iter().find(|(key, _)| named(key)).map(|(_, value)| value)
    }

    /// The name, if this is a keyword.
    pub fn keyword(&self) -> Option<&str> {
        match &self.value {
            Value::Keyword(keyword) => Some(keyword),
            _ => None,
        }
    }
}

/// Reads all values of a text, one after another.
#[inline] // Only programs that call it compile it.
pub fn read(text: &str) -> Result<Vec<Edn>, Error> {
    let mut parser = Parser::new(text);
    let mut values = Vec::new();
    while let Some(node) = parser.value()? {
        values.push(owned(node));
    }
    let (rest, line) = parser.rest();
    match rest.chars().next() {
        Some(other) => {
            Err(Error::new(line, format!("there is no opening bracket for this `{other}`")))
        }
        None => Ok(values),
    }
}

fn owned(node: Node<'_, '_>) -> Edn {
    let value = match node.kind() {
        Kind::Word if node.raw() == "nil" => Value::Nil,
        Kind::Word => node.int().map_or_else(|| Value::Word(node.raw().into()), Value::Int),
        Kind::Keyword => Value::Keyword(node.raw().into()),
        Kind::Text => Value::Text(node.text().into()),
        Kind::List => Value::List(node.items().map(owned).collect()),
        Kind::Set => Value::Set(node.items().map(owned).collect()),
        Kind::Map => Value::Map(node.pairs().map(|(key, to)| (owned(key), owned(to))).collect()),
    };
    Edn { line: node.line(), value }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_what_histories_hold() {
        let values =
            read("; note\n{:a 1, :b [nil -2N]} #_ gone #inst \"x\\\"y\" #{:c} 1.5").unwrap();
        assert_eq!(values[0].line, 2);
        assert_eq!(values[0].get("a").unwrap().value, Value::Int(1));
        assert!(
            matches!(&values[0].get("b").unwrap().value, Value::List(items) if items.len() == 2)
        );
        assert_eq!(values[1].value, Value::Text("x\"y".into()));
        assert!(matches!(&values[2].value, Value::Set(_)));
        assert_eq!(values[3].value, Value::Word("1.5".into()));
    }

    #[test]
    fn errors_name_the_line() {
        for (text, line, part) in [
            ("{:a 1\n :b}", 1, "without a value"),
            ("1\n[2\n", 2, "no closing"),
            ("\n\n)", 3, "no opening bracket"),
            ("[1)", 1, "no closing"),
            ("\"abc", 1, "no closing quote"),
            ("\n#tag", 2, "a value is missing after"),
        ] {
            let error = read(text).unwrap_err();
            assert!(error.line == line && error.message.contains(part), "{text:?}: {error}");
        }
        assert!(read(&"[".repeat(100_000)).unwrap_err().message.contains("too deeply"));
    }
}
