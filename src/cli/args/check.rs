//! The arguments of `check`.

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use histories::read::UNITS;
use histories::{Level, Model, Value};
use sim_core::Span;
use std::path::PathBuf;

/// Arguments of `check`.
#[derive(Debug, Args)]
pub struct Check {
    /// Histories of Jepsen, Maelstrom, Elle, Porcupine, etcd's robustness tests or in splitbrain's JSON lines; also
    /// .gz, .zst and the folders of tests; `-` reads standard input
    #[arg(required = true, value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// The data type [default: guessed from the operations]
    #[arg(long, value_parser = one_of(Model::ALL), ignore_case = true)]
    pub model: Option<Model>,
    /// The consistency to demand [default: that of a stored test; else the strictest, or eventual for broadcast, g-set,
    /// g-counter and pn-counter]
    #[arg(long, value_parser = one_of(Level::ALL), ignore_case = true)]
    pub level: Option<Level>,
    /// The first value of each register or counter, or the total of a bank
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true, value_parser = str::parse::<Value>)]
    pub initial: Option<Value>,
    /// Accept negative balances in a bank
    #[arg(long)]
    pub allow_negative: bool,
    /// Leave out the operations with these names
    #[arg(long, value_name = "OP", value_delimiter = ',')]
    pub ignore: Vec<String>,
    /// The unit of times that are plain numbers [default: ns, or s if they have fractions]
    #[arg(long, value_name = "UNIT", value_parser = one_of(UNITS))]
    pub time_unit: Option<i64>,
    /// Stop reading and judging a history after this time [default: 1m]
    #[arg(long, value_name = "T")]
    pub max_time: Option<Span>,
    /// Stop reading and judging when the process uses this much memory [default: 4GB, or less if the process has a
    /// limit]
    #[arg(long, value_name = "SIZE", value_parser = bytes)]
    pub max_memory: Option<u64>,
    /// Skip the search for the operations that conflict
    #[arg(long, conflicts_with = "report")]
    pub no_explain: bool,
    /// Fail also if a history has nothing to judge
    #[arg(long)]
    pub strict: bool,
    /// Write an HTML page about one history: the first with the worst verdict
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
    /// Write a JUnit report with one case for each history
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
}

pub(super) fn one_of<T: Copy + Send + Sync>(
    all: &'static [(&'static str, T)],
) -> impl TypedValueParser<Value = T> {
    PossibleValuesParser::new(all.iter().map(|(name, _)| *name)).map(move |typed| {
        let found = all.iter().find(|(name, _)| name.eq_ignore_ascii_case(&typed));
        found.expect("clap accepts only these names").1
    })
}

pub(super) fn bytes(text: &str) -> Result<u64, &'static str> {
    let number = text.trim_end_matches(char::is_alphabetic);
    let unit = match text[number.len()..].to_lowercase().as_str() {
        "m" | "mb" => 1e6,
        "g" | "gb" => 1e9,
        "mib" => f64::from(1 << 20),
        "gib" => f64::from(1 << 30),
        _ => 0.0,
    };
    let bytes = number.trim().parse().map_or(0, |number: f64| (number * unit) as u64);
    if bytes >= 1_000_000 {
        Ok(bytes)
    } else {
        Err("write a size of at least 1MB, such as 500MB or 4GB")
    }
}
