//! Prints the history of a strict serializable database as JSON lines, for benchmarks of `check`.
//!
//! `transactions COUNT append|w`: ten clients use ten keys at a time, and a key is retired after 32 writes, as in Elle.

use sim_core::Rng;
use std::io::{self, BufWriter, Write};
use std::process::ExitCode;

const CLIENTS: usize = 10;
const WRITES: usize = 32;

fn main() -> io::Result<ExitCode> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let (Some(Ok(count)), Some(write @ ("append" | "w"))) =
        (words.first().map(|word| word.parse::<u64>()), words.get(1).map(String::as_str))
    else {
        eprintln!("usage: transactions COUNT append|w");
        return Ok(ExitCode::from(2));
    };
    let (mut rng, mut out) = (Rng::named(0, 0), BufWriter::new(io::stdout().lock()));
    let (mut keys, mut fresh): (Vec<(usize, Vec<usize>)>, _) =
        ((0..10).map(|key| (key, Vec::new())).collect(), 10..);
    for turn in 0..count {
        let mut steps = Vec::new();
        for _ in 0..=rng.below(4) {
            let (key, values) = &mut keys[rng.index(10)];
            if values.len() == WRITES {
                (*key, *values) = (fresh.next().unwrap_or_default(), Vec::new());
            }
            steps.push(match (rng.below(2), write, values.last()) {
                (0, ..) => {
                    values.push(values.len() + 1);
                    format!(r#"["{write}",{key},{}]"#, values.len())
                }
                (.., None) => format!(r#"["r",{key},null]"#),
                (_, "w", Some(last)) => format!(r#"["r",{key},{last}]"#),
                _ => format!(r#"["r",{key},{values:?}]"#).replace(' ', ""),
            });
        }
        let (client, now) = (turn % CLIENTS as u64, 100 + 10 * turn);
        let (start, end, steps) = (now - rng.below(45), now + 1 + rng.below(45), steps.join(","));
        writeln!(
            out,
            r#"{{"client":{client},"op":"txn","value":[{steps}],"start":{start},"end":{end}}}"#
        )?;
    }
    out.flush()?;
    Ok(ExitCode::SUCCESS)
}
