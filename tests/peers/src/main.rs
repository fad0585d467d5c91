//! `peers TOOL` judges our output with the code of another project. For each line of JSON on standard input, it prints
//! a list of problems. It is a program of its own, so that the quick tests do not build these dependencies.

mod linearizable;

use adya::{History, Opts, Valid, Workload};
use serde_json::Value;

fn main() {
    let tool = std::env::args().nth(1).expect("the name of a tool");
    let mut schema = None;
    for line in std::io::stdin().lines() {
        let value: Value = line.expect("text").parse().expect("JSON");
        let text = || value.as_str().expect("a string");
        let problem = match tool.as_str() {
            "json-schema" => json_schema(&mut schema, &value),
            "dot" => dot_parser::ast::Graph::try_from(text()).err().map(|why| format!("{why:?}")),
            "edn-event" => edn_event(text()),
            "list-append" => list_append(text()),
            "key" => linearizable::key(text()),
            "bank" => linearizable::bank(text(), 0),
            "bank-off-by-one" => linearizable::bank(text(), 1),
            other => panic!("there is no tool `{other}`"),
        };
        println!("{}", Value::from_iter(problem));
    }
}

/// The first value is the schema.
fn json_schema(schema: &mut Option<jsonschema::Validator>, value: &Value) -> Option<String> {
    let Some(schema) = schema else {
        *schema = Some(jsonschema::validator_for(value).expect("a sound schema"));
        return None;
    };
    schema.iter_errors(value).next().map(|why| format!("{why} at {}", why.instance_path()))
}

fn edn_event(line: &str) -> Option<String> {
    match edn_format::parse_str(line) {
        Ok(edn_format::Value::Map(map)) if map.len() == 6 => None,
        other => Some(format!("not a map with six keys: {other:?}")),
    }
}

fn list_append(history: &str) -> Option<String> {
    let history = History::from_edn(history).expect("a history that Elle could read");
    let opts = Opts { models: vec!["strict-serializable".into()], ..Opts::default() };
    let report = adya::check(&history, Workload::ListAppend, &opts);
    (report.valid != Valid::True).then(|| format!("{:?}", report.anomaly_types))
}
