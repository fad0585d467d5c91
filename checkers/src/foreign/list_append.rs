//! Histories of transactions that append to lists and read them, in the EDN format of Elle: `:value` is a list of
//! `[:append key value]` and `[:r key list]`.
//!
//! These histories need no `:process` and no `:f`. An event without a process ends the last transaction that started
//! without one. Such transactions belong to no session.

use crate::foreign::Error;
use crate::foreign::edn::{Edn, Value};
use crate::foreign::jepsen_edn::{Kind, kind, maps, process};
use crate::serializable::{Micro, Status, Transaction};
use sim_core::Time;
use std::collections::BTreeMap;

/// Reads the transactions of a history, sorted by call.
#[deprecated(note = "use the crate `histories`, which reads this format for every model")]
#[inline] // Only programs that call it compile it.
pub fn read(text: &str) -> Result<Vec<Transaction>, Error> {
    let mut transactions: Vec<Transaction> = Vec::new();
    let mut open = BTreeMap::<Option<u32>, usize>::new();
    let maps = maps(text)?;

    // Each transaction without a process gets a process number of its own, above all numbers in the history.
    let given = maps.iter().filter_map(|map| process(map).ok().flatten());
    let mut next_unused = given.max().map_or(0, |last| last + 1);

    for (place, map) in (1..).zip(maps) {
        // Skip the nemesis. An event without a time takes its place as its time.
        let process = match map.get("process").map(|field| &field.value) {
            None | Some(Value::Nil) => None,
            Some(Value::Keyword(name)) if name == "nemesis" => continue,
            Some(_) => process(&map)?,
        };
        let time = match map.get("time").map(|field| &field.value) {
            Some(Value::Int(time)) => u64::try_from(*time).unwrap_or(place),
            _ => place,
        };

        let kind = kind(&map)?;
        // A call starts a transaction, whose end is unknown so far.
        if kind == Kind::Invoke {
            let earlier = open.insert(process, transactions.len());
            if earlier.is_some() {
                return Err(Error::new(
                    map.line,
                    "a transaction starts before the previous one of its process has ended",
                ));
            }
            let number = process.unwrap_or(next_unused);
            next_unused += u32::from(process.is_none());
            transactions.push(Transaction {
                process: number,
                micros: micros(&map)?,
                status: Status::Unknown,
                invoked: Time(time),
                returned: None,
                call: place,
                ret: u64::MAX,
            });
            continue;
        }

        // Any other event ends the open transaction of its process. Only `:ok` has the results of the reads.
        let Some(began) = open.remove(&process) else {
            return Err(Error::new(map.line, "a transaction ends without having started"));
        };
        let transaction = &mut transactions[began];
        transaction.returned = Some(Time(time));
        match kind {
            Kind::Ok => {
                transaction.micros = micros(&map)?;
                transaction.status = Status::Ok;
                transaction.ret = place;
            }
            Kind::Fail => {
                transaction.status = Status::Fail;
                transaction.ret = place;
            }
            _ => {}
        }
    }
    Ok(transactions)
}

fn micros(map: &Edn) -> Result<Vec<Micro>, Error> {
    match map.get("value").map(|field| &field.value) {
        Some(Value::List(items)) => items.iter().map(micro).collect(),
        _ => Err(Error::new(map.line, "the `:value` of a transaction must be a list of its steps")),
    }
}

fn micro(step: &Edn) -> Result<Micro, Error> {
    let wrong = || Error::new(step.line, "a step must be `[:append key value]` or `[:r key list]`");
    let Value::List(parts) = &step.value else { return Err(wrong()) };
    let [function, key, value] = parts.as_slice() else { return Err(wrong()) };
    let key = match &key.value {
        Value::Int(key) => key.to_string(),
        Value::Keyword(key) | Value::Text(key) | Value::Word(key) => key.clone(),
        _ => return Err(wrong()),
    };
    let number = |edn: &Edn| match edn.value {
        Value::Int(value) => Ok(value),
        _ => Err(wrong()),
    };

    match (function.keyword(), &value.value) {
        (Some("append"), _) => Ok(Micro::Append { key, value: number(value)? }),
        (Some("r"), Value::Nil) => Ok(Micro::List { key, seen: Vec::new() }),
        (Some("r"), Value::List(items)) => {
            Ok(Micro::List { key, seen: items.iter().map(number).collect::<Result<_, _>>()? })
        }
        _ => Err(wrong()),
    }
}
