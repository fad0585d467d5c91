//! Values as bytes. As a tree of values, the steps of a million transactions would fill most of the memory.

use crate::value::Value;

/// Many packed values. Each starts with a number whose lowest three bits are its kind.
#[derive(Clone, Debug, Default)]
pub(crate) struct Packed(Vec<u8>);

impl Packed {
    /// Returns where the value starts. A file has at most 1 GiB, so this fits.
    pub(crate) fn push(&mut self, value: &Value) -> u32 {
        let start = self.0.len() as u32;
        match value {
            Value::Nil => self.head(0, 0),
            Value::Int(number @ 0..) => self.head(1, *number as u64),
            Value::Int(number) => self.head(2, !*number as u64),
            Value::Text(text) | Value::Word(text) => {
                self.head(if matches!(value, Value::Text(_)) { 3 } else { 4 }, text.len() as u64);
                self.0.extend(text.as_bytes());
            }
            Value::List(items) => {
                self.head(5, items.len() as u64);
                items.iter().for_each(|item| _ = self.push(item));
            }
            Value::Map(pairs) => {
                self.head(6, pairs.len() as u64);
                pairs.iter().for_each(|(key, value)| _ = (self.push(key), self.push(value)));
            }
        }
        start
    }

    /// Seven bits in each byte, the lowest first.
    fn head(&mut self, kind: u8, number: u64) {
        let mut rest = u128::from(number) << 3 | u128::from(kind);
        while rest >= 0x80 {
            self.0.push(rest as u8 | 0x80);
            rest >>= 7;
        }
        self.0.push(rest as u8);
    }

    pub(crate) fn get(&self, start: u32) -> Value {
        take(&mut &self.0[start as usize..])
    }
}

fn take(bytes: &mut &[u8]) -> Value {
    let length = 1 + bytes.iter().take_while(|byte| **byte >= 0x80).count();
    let head = bytes[..length].iter().rev().fold(0, |sum, byte| sum << 7 | u128::from(byte & 0x7f));
    *bytes = &bytes[length..];
    let number = (head >> 3) as u64;
    match head & 7 {
        0 => Value::Nil,
        1 => Value::Int(number as i64),
        2 => Value::Int(!number as i64),
        kind @ (3 | 4) => {
            let (text, rest) = bytes.split_at(number as usize);
            *bytes = rest;
            let text = String::from_utf8_lossy(text).into();
            if kind == 3 { Value::Text(text) } else { Value::Word(text) }
        }
        5 => Value::List((0..number).map(|_| take(bytes)).collect()),
        _ => Value::Map((0..number).map(|_| (take(bytes), take(bytes))).collect()),
    }
}
