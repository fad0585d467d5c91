//! Prints a linearizable history of one register with ten concurrent clients, to measure `splitbrain check`.
//!
//! Arguments: the number of operations, the number of different values (0 for unique ones), and `edn` or `json`.

use sim_core::Rng;
use std::error::Error;
use std::io::{BufWriter, Write as _, stdout};

fn main() -> Result<(), Box<dyn Error>> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [operations, values, format] = words.as_slice() else {
        return Err("usage: registers OPERATIONS VALUES edn|json".into());
    };
    let (mut left, values): (u64, u64) = (operations.parse()?, values.parse()?);
    let (mut out, mut rng) = (BufWriter::new(stdout().lock()), Rng::named(0, 0));
    // Each operation has three phases: its call, its effect and its return.
    let mut clients = [(0, "", 0, 0); 10];
    let (mut register, mut now) = (None, 0u64);
    while left > 0 || clients.iter().any(|(phase, ..)| *phase > 0) {
        now += 1;
        let client = rng.index(clients.len());
        let (phase, op, value, start) = &mut clients[client];
        match *phase {
            0 if left == 0 => continue,
            0 => {
                *op = if register.is_some() && rng.below(2) == 0 { "read" } else { "write" };
                *value = if values == 0 { left } else { rng.below(values) };
                (*start, left) = (now, left - 1);
            }
            1 if *op == "write" => register = Some(*value),
            1 => *value = register.unwrap_or_default(),
            _ => {}
        }
        if format == "edn" && *phase != 1 {
            let kind = if *phase == 0 { "invoke" } else { "ok" };
            let value = if (*phase, *op) == (0, "read") { "nil".into() } else { value.to_string() };
            writeln!(
                out,
                "{{:type :{kind}, :f :{op}, :value {value}, :process {client}, :time {now}}}"
            )?;
        } else if *phase == 2 {
            writeln!(
                out,
                r#"{{"client":{client},"op":"{op}","value":{value},"start":{start},"end":{now}}}"#
            )?;
        }
        *phase = (*phase + 1) % 3;
    }
    Ok(out.flush()?)
}
