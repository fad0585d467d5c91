//! Options that were changed as keys and values, in the form in which a protocol reads its section.

use harness::catalogue::Section;
use serde_json::{Number, Value};
use toml::Spanned;
use toml::de::{DeArray, DeValue};

/// Calls `read` with these keys and values, as if a file had them in a section.
pub fn with_section<T>(keys: &Section, read: impl FnOnce(Spanned<DeValue<'_>>) -> T) -> T {
    // `toml` has no constructor for a number; it only borrows the digits.
    let mut digits = Vec::new();
    keys.values().for_each(|value| collect_digits(value, &mut digits));
    read(table(keys, &digits))
}

fn collect_digits<'a>(value: &'a Value, digits: &mut Vec<(&'a Number, String)>) {
    match value {
        Value::Number(number) => digits.push((number, number.to_string())),
        Value::Array(items) => items.iter().for_each(|item| collect_digits(item, digits)),
        Value::Object(keys) => keys.values().for_each(|item| collect_digits(item, digits)),
        _ => {}
    }
}

fn table<'a>(keys: &'a Section, digits: &'a [(&Number, String)]) -> Spanned<DeValue<'a>> {
    let pairs = keys.iter().filter_map(|(key, value)| {
        Some((Spanned::new(0..0, key.into()), converted(value, digits)?))
    });
    Spanned::new(0..0, DeValue::Table(pairs.collect()))
}

fn converted<'a>(
    value: &'a Value,
    digits: &'a [(&Number, String)],
) -> Option<Spanned<DeValue<'a>>> {
    let value = match value {
        Value::Null => return None,
        Value::Bool(is) => DeValue::Boolean(*is),
        Value::Number(number) => {
            let (_, digits) = digits.iter().find(|(known, _)| *known == number)?;
            return DeValue::parse(digits).ok();
        }
        Value::String(text) => DeValue::String(text.into()),
        Value::Array(items) => DeValue::Array(DeArray::from_iter(
            items.iter().filter_map(|item| converted(item, digits)),
        )),
        Value::Object(keys) => return Some(table(keys, digits)),
    };
    Some(Spanned::new(0..0, value))
}
