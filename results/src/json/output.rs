//! Reads an output of any command, by the name of its format.

use super::check::Checked;
use super::compared::Compared;
use super::matrix::Matrix;
use super::measures::Measures;
use super::mutants::Mutants;
use super::outcome::Outcome;
use super::{Between, Known, Run};
use crate::explored::Exploration;
use serde::de::{DeserializeOwned, Error};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

/// One line of the output of any command.
///
/// ```
/// use results::json::Output;
///
/// # let line = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/examples/run.json"));
/// match serde_json::from_str(line)? {
///     Output::Run(run) => println!("{}: {} runs", run.scenario, run.seeds.run),
///     Output::Known(known) => println!("{}: {}", known.file, known.why),
///     _ => {}
/// }
/// # Ok::<(), serde_json::Error>(())
/// ```
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(untagged)]
#[non_exhaustive]
pub enum Output {
    Run(Box<Run>),
    Between(Between),
    Known(Known),
    Outcome(Box<Outcome>),
    Compared(Box<Compared>),
    Matrix(Matrix),
    Mutants(Mutants),
    Measures(Measures),
    Checked(Box<Checked>),
    Explored(Box<Exploration>),
}

impl<'de> Deserialize<'de> for Output {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Output, D::Error> {
        fn read<T: DeserializeOwned, E: Error>(value: Value) -> Result<T, E> {
            serde_json::from_value(value).map_err(E::custom)
        }
        let value = Value::deserialize(from)?;
        let schema = value.get("schema").and_then(Value::as_str).unwrap_or_default().to_owned();
        Ok(match schema.as_str() {
            "splitbrain.run/1" => Output::Run(read(value)?),
            "splitbrain.between/1" => Output::Between(read(value)?),
            "splitbrain.known/1" => Output::Known(read(value)?),
            "splitbrain.outcome/1" => Output::Outcome(read(value)?),
            "splitbrain.compared/1" => Output::Compared(read(value)?),
            "splitbrain.matrix/1" => Output::Matrix(read(value)?),
            "splitbrain.mutants/1" => Output::Mutants(read(value)?),
            "splitbrain.measures/1" => Output::Measures(read(value)?),
            "splitbrain.check/1" => Output::Checked(read(value)?),
            "splitbrain.explore/1" => Output::Explored(read(value)?),
            "" => return Err(D::Error::missing_field("schema")),
            _ => return Err(D::Error::custom(format!("the format `{schema}` is not known"))),
        })
    }
}
