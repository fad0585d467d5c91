//! Judges histories in EDN with stateright's tester of linearizability.

use edn_format::{Keyword, Value};
use stateright::semantics::{ConsistencyTester, LinearizabilityTester, SequentialSpec};
use std::collections::BTreeMap;

/// What is wrong with a history of one key.
pub fn key(history: &str) -> Option<String> {
    let mut events = events(history);
    for event in &mut events {
        let Value::Vector(pair) = &event.value else { panic!("{:?}", event.value) };
        event.value = pair[1].clone();
    }
    let reply = |event: &Event| (event.f == "read").then(|| numbers(&event.value));
    (!has_order::<Key>(events, reply)).then(|| "no order".to_owned())
}

/// What is wrong with a history of the bank, if each balance that was read is higher by `excess`.
pub fn bank(history: &str, excess: i64) -> Option<String> {
    let reply = |event: &Event| match &event.value {
        Value::Map(map) if event.f == "read" => {
            Some(map.values().flat_map(numbers).map(|balance| balance + excess).collect())
        }
        _ => None,
    };
    (!has_order::<Accounts>(events(history), reply)).then(|| "no order".to_owned())
}

/// One event of an exported history.
struct Event {
    is: String,
    f: String,
    value: Value,
    process: i64,
}

fn events(text: &str) -> Vec<Event> {
    let event = |line: &str| {
        let Value::Map(map) = edn_format::parse_str(line).expect("EDN") else { panic!("{line}") };
        let get = |name: &str| map[&Value::Keyword(Keyword::from_name(name))].clone();
        let name = |value: Value| match value {
            Value::Keyword(keyword) => keyword.name().to_owned(),
            other => panic!("{other:?} is no keyword"),
        };
        let Value::Integer(process) = get("process") else { panic!("{line}") };
        Event { is: name(get("type")), f: name(get("f")), value: get("value"), process }
    };
    text.lines().map(event).collect()
}

/// An operation as its name and its arguments in EDN; the reply of a read is a text, too.
type Op = (String, Value);

/// A key with a list of numbers, as a specification for the other checker.
#[derive(Clone, Debug, Default)]
struct Key(Vec<i64>);

fn numbers(value: &Value) -> Vec<i64> {
    match value {
        Value::Nil => Vec::new(),
        Value::Integer(number) => vec![*number],
        Value::Vector(list) => list.iter().flat_map(numbers).collect(),
        other => panic!("{other:?} is no number"),
    }
}

impl SequentialSpec for Key {
    type Op = Op;
    type Ret = Option<Vec<i64>>;

    fn invoke(&mut self, (f, value): &Op) -> Option<Vec<i64>> {
        let args = numbers(value);
        match f.as_str() {
            "read" => return Some(self.0.clone()),
            "write" => self.0 = args,
            "append" => self.0.extend(args),
            "cas" => {
                let Value::Vector(pair) = value else { panic!("{value:?} is no pair") };
                if self.0 != numbers(&pair[0]) {
                    // A failed swap is left out of the history, so this order is wrong.
                    return Some(vec![-1]);
                }
                self.0 = numbers(&pair[1]);
            }
            other => panic!("{other} is unknown"),
        }
        None
    }
}

/// The accounts of the bank, as a specification for the other checker.
#[derive(Clone, Debug, Default)]
struct Accounts(BTreeMap<i64, i64>);

impl SequentialSpec for Accounts {
    type Op = Op;
    type Ret = Option<Vec<i64>>;

    fn invoke(&mut self, (f, value): &Op) -> Option<Vec<i64>> {
        if f == "read" {
            return Some((1..=8).map(|account| *self.0.entry(account).or_insert(100)).collect());
        }
        let Value::Map(map) = value else { panic!("{value:?} is no transfer") };
        let get = |name: &str| numbers(&map[&Value::Keyword(Keyword::from_name(name))])[0];
        *self.0.entry(get("from")).or_insert(100) -= get("amount");
        *self.0.entry(get("to")).or_insert(100) += get("amount");
        None
    }
}

/// Whether the other checker finds an order. Failed operations are left out, as they have no effect.
fn has_order<S>(events: Vec<Event>, reply: impl Fn(&Event) -> Option<Vec<i64>>) -> bool
where
    S: SequentialSpec<Op = Op, Ret = Option<Vec<i64>>> + Clone + Default,
{
    let mut tester = LinearizabilityTester::new(S::default());
    for (index, event) in events.iter().enumerate() {
        let mut later = events[index + 1..].iter().filter(|other| other.process == event.process);
        let fails = later.next().is_some_and(|end| end.is == "fail");
        let op = || (event.f.clone(), event.value.clone());
        let done = match event.is.as_str() {
            "invoke" if !fails => tester.on_invoke(event.process, op()).map(|_| ()),
            "ok" => tester.on_return(event.process, reply(event)).map(|_| ()),
            _ => Ok(()),
        };
        done.expect("each client has one operation at a time");
    }
    tester.is_consistent()
}
