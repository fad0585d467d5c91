//! Values in histories. They are the same whether the file was EDN or JSON.

use crate::syntax::{Kind, Node, Parser};
use rustc_hash::FxHashMap;
use serde::Serialize;
use std::fmt;
use std::str::FromStr;

/// An argument or a result of an operation.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Value {
    /// `nil` or `null`.
    #[default]
    Nil,
    /// A whole number.
    Int(i64),
    /// A text or a keyword.
    Text(Box<str>),
    /// Any other word, such as `true` or `1.5`.
    Word(Box<str>),
    /// A list, or a sorted set.
    List(Box<[Value]>),
    /// A map, sorted by key.
    Map(Box<[(Value, Value)]>),
}

impl Value {
    pub(crate) fn of(node: Node<'_, '_>) -> Value {
        match node.kind() {
            Kind::Word if is_nil(node) => Value::Nil,
            Kind::Word => match node.int() {
                Some(number) => Value::Int(number),
                None => decimal(node.raw()).unwrap_or_else(|| Value::Word(node.raw().into())),
            },
            Kind::Keyword | Kind::Text => Value::Text(node.text().into()),
            Kind::List | Kind::Set => {
                let mut items = Vec::with_capacity(node.items().count());
                items.extend(node.items().map(Value::of));
                if node.kind() == Kind::Set {
                    items.sort_unstable();
                }
                Value::List(items.into())
            }
            Kind::Map => {
                let pairs = node.pairs().map(|(key, value)| (Value::of(key), Value::of(value)));
                let mut pairs: Box<[_]> = pairs.collect();
                pairs.sort_unstable();
                Value::Map(pairs)
            }
        }
    }

    /// Reads one value in JSON. None if the text has none, or nests too deeply.
    #[doc(hidden)]
    pub fn from_json(text: &str) -> Option<Value> {
        let mut parser = Parser::new(text);
        parser.expect_json(true);
        parser.value().ok()?.map(Value::of)
    }

    pub(crate) fn is_nil(&self) -> bool {
        matches!(self, Value::Nil)
    }

    pub(crate) fn int(&self) -> Option<i64> {
        if let Value::Int(number) = self { Some(*number) } else { None }
    }

    /// The text or the word. Empty for other values.
    pub(crate) fn text(&self) -> &str {
        if let Value::Text(text) | Value::Word(text) = self { text } else { "" }
    }

    /// The items of a list. Empty for other values.
    pub(crate) fn items(&self) -> &[Value] {
        if let Value::List(items) = self { items } else { &[] }
    }

    /// A field of a map. Nil if there is none.
    pub(crate) fn get(&self, name: &str) -> &Value {
        let Value::Map(pairs) = self else { return &Value::Nil };
        pairs.iter().find(|(key, _)| key.text() == name).map_or(&Value::Nil, |(_, value)| value)
    }

    /// The value as the name of something: a text has no quotes.
    pub(crate) fn name(&self) -> String {
        match self {
            Value::Text(text) if !text.is_empty() => text.escape_debug().collect(),
            other => other.to_string(),
        }
    }
}

/// One form for all ways to write a number, such as 1.5, 1.50 and 15e-1. A float would make long numbers equal.
fn decimal(word: &str) -> Option<Value> {
    // Split the word into its sign, its digits and its exponent.
    let word = word.strip_suffix(['N', 'M']).unwrap_or(word);
    let (sign, word) =
        word.strip_prefix('-').map_or(("", word.trim_start_matches('+')), |rest| ("-", rest));
    let (number, exponent) = word.split_once(['e', 'E']).unwrap_or((word, "0"));
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let all = [whole, fraction].concat();
    if all.is_empty() || !all.bytes().all(|digit| digit.is_ascii_digit()) {
        return None;
    }

    // Drop the zeros at both ends, and write the number without an exponent unless it is very large or small.
    let digits = all.trim_matches('0');
    let zeros = all.len() - all.trim_end_matches('0').len();
    let exponent = i64::from(exponent.parse::<i32>().ok()?) + zeros as i64 - fraction.len() as i64;
    let text = match exponent {
        _ if digits.is_empty() => "0".into(),
        0..=30 => format!("{sign}{digits}{}", "0".repeat(exponent as usize)),
        -30..0 => {
            let padded = format!("{digits:0>width$}", width = 1 + -exponent as usize);
            let (whole, fraction) = padded.split_at(padded.len() - -exponent as usize);
            format!("{sign}{whole}.{fraction}")
        }
        _ => format!("{sign}{digits}e{exponent}"),
    };
    Some(text.parse().map_or_else(|_| Value::Word(text.into()), Value::Int))
}

pub(crate) fn is_nil(node: Node<'_, '_>) -> bool {
    node.kind() == Kind::Word && matches!(node.raw(), "nil" | "null")
}

/// Shows only the end of long lists and texts.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const ITEMS: usize = 12;
        const CHARACTERS: usize = 60;
        let end = |length: usize, item: &dyn Fn(usize) -> String, between: &str| {
            let items: Vec<_> = (length.saturating_sub(ITEMS)..length).map(item).collect();
            format!("{}{}", if length > ITEMS { "… " } else { "" }, items.join(between))
        };
        match self {
            Value::Nil => f.write_str("nil"),
            Value::Int(number) => write!(f, "{number}"),
            Value::Word(word) => write!(f, "{:.CHARACTERS$}", word.escape_debug().to_string()),
            Value::Text(text) => match text.char_indices().nth_back(CHARACTERS) {
                Some((from @ 1.., _)) => write!(f, "…{:?}", &text[from..]),
                _ => write!(f, "{text:?}"),
            },
            Value::List(items) => write!(f, "[{}]", end(items.len(), &|at| items[at].name(), " ")),
            Value::Map(pairs) => {
                let pair = |at: usize| format!("{} {}", pairs[at].0.name(), pairs[at].1);
                write!(f, "{{{}}}", end(pairs.len(), &pair, ", "))
            }
        }
    }
}

/// Reads one value in EDN or JSON. A text needs no quotes if it is one word.
impl FromStr for Value {
    type Err = String;
    fn from_str(text: &str) -> Result<Value, String> {
        let mut parser = Parser::new(text);
        parser.expect_json(text.contains("\":"));
        let value = parser.value().map_err(|error| error.message)?.map(Value::of);
        let is_text = text.parse::<f64>().is_err() && text.parse::<bool>().is_err();
        match value {
            _ if !parser.rest().0.is_empty() => Err("write one value, such as 0 or \"a b\"".into()),
            Some(Value::Word(word)) if is_text => Ok(Value::Text(word)),
            value => Ok(value.unwrap_or(Value::Text("".into()))),
        }
    }
}

impl From<i64> for Value {
    fn from(number: i64) -> Value {
        Value::Int(number)
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Value {
        Value::Text(text.into())
    }
}

/// Gives different values the numbers from 0.
#[derive(Clone, Debug, Default)]
pub(crate) struct Numbering {
    pub values: Vec<Value>,
    numbers: FxHashMap<Value, u32>,
    /// The numbers of nil and of small integers, which most clients and keys are. They need no hash.
    small: Vec<Option<u32>>,
}

impl Numbering {
    #[inline]
    pub(crate) fn number(&mut self, value: &Value) -> u32 {
        let slot = match *value {
            Value::Nil => 0,
            Value::Int(small @ 0..4_096) => small as usize + 1,
            _ => return self.look_up(value),
        };
        self.small.get(slot).copied().flatten().unwrap_or_else(|| {
            let number = self.look_up(value);
            self.small.resize(self.small.len().max(slot + 1), None);
            *self.small[slot].insert(number)
        })
    }

    fn look_up(&mut self, value: &Value) -> u32 {
        if let Some(number) = self.numbers.get(value) {
            return *number;
        }
        let number = self.values.len() as u32;
        self.numbers.insert(value.clone(), number);
        self.values.push(value.clone());
        number
    }

    pub(crate) fn value(&self, number: u32) -> &Value {
        &self.values[number as usize]
    }
}
