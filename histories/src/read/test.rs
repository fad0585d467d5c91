//! What Jepsen and Maelstrom store beside a history: the settings of the test, and its verdict.

use crate::value::Value;
use crate::{Error, Level};
use checkers::foreign::syntax::{Node, Parser};
use results::outcome::Verdict;

/// What a stored test demanded. Each part counts only for the models that have it, and only if no option sets it.
#[derive(Clone, Debug, Default)]
pub struct Test {
    /// The isolation level, and the name that the test gave it.
    pub(crate) isolation: Option<(Level, String)>,
    pub(crate) is_eventual: bool,
    pub(crate) total: Option<i64>,
    pub(crate) allows_negative: bool,
}

/// The workloads of Maelstrom that allow stale reads, and results that only checkers of this kind report.
const EVENTUAL: [&str; 4] = ["broadcast", "g-set", "g-counter", "pn-counter"];
const EVENTUAL_RESULTS: [&str; 3] = [":stable-count", ":final-reads", ":recovered-count"];

impl Test {
    /// Reads the name of the test's folder, its `jepsen.log` and its `results.edn`. Any of them may be empty.
    pub fn new(name: &str, log: &str, results: &str) -> Test {
        let named = [":expected-consistency-model", ":consistency-models", "--consistency-models"];
        let models = named.iter().find_map(|key| setting(log, key)).unwrap_or_default();
        let models = models
            .items()
            .iter()
            .chain([&models])
            .map(Value::text)
            .filter(|model| !model.is_empty());
        let is_eventual = |name: &str| EVENTUAL.contains(&name);
        Test {
            isolation: models
                .map(|model| (implied(model), model.to_owned()))
                .min_by_key(|(level, _)| *level as u8),
            is_eventual: is_eventual(name)
                || setting(log, ":workload").is_some_and(|workload| is_eventual(workload.text()))
                || (EVENTUAL_RESULTS.iter().any(|key| results.contains(key))
                    && !forbids_stale_reads(results)),
            total: setting(log, ":total-amount").and_then(|total| total.int()),
            allows_negative: setting(log, ":negative-balances?")
                .is_some_and(|allows| allows.text() == "true"),
        }
    }
}

/// `set-full` can also demand linearizability. Its results show this only if they are invalid without a lost element.
fn forbids_stale_reads(results: &str) -> bool {
    let lost = setting(results, ":lost-count").and_then(|count| count.int());
    results.contains(":stable-count")
        && lost == Some(0)
        && recorded_verdict(results).ok() == Some(Verdict::Broken)
}

/// The value after a key. The settings as a whole contain objects of Java, and are no EDN.
fn setting(log: &str, key: &str) -> Option<Value> {
    let mut values = log.split(key).skip(1).filter(|rest| rest.starts_with(char::is_whitespace));
    values.find_map(|rest| {
        Parser::new(rest).value().ok()?.map(Value::of).filter(|value| !value.is_nil())
    })
}

/// The strictest level that a consistency model of Elle implies.
fn implied(model: &str) -> Level {
    match model.to_lowercase().as_str() {
        "strict-serializable" | "strong-serializable" | "linearizable" => Level::StrictSerializable,
        "strong-session-serializable" => Level::Sequential,
        "serializable" | "repeatable-read" | "conflict-serializable" => Level::Serializable,
        "parallel-snapshot-isolation" => Level::ReadCommitted,
        other if other.ends_with("snapshot-isolation") => Level::SnapshotIsolation,
        other if other.ends_with("read-uncommitted") => Level::ReadUncommitted,
        _ => Level::ReadCommitted,
    }
}

/// The verdict in the text of a `results.edn`. That of the workload counts if there is one, because the overall
/// verdict also covers statistics and plots.
///
/// # Errors
///
/// If the text is no map with `:valid?`.
pub fn recorded_verdict(results: &str) -> Result<Verdict, Error> {
    let mut parser = Parser::new(results.trim_start_matches('\u{feff}'));
    let valid = parser.value()?.and_then(|all| {
        let parts = ["workload", "linear", "linearizable", "indep"];
        parts.iter().find_map(|part| all.get(part)?.get("valid?")).or(all.get("valid?"))
    });
    match valid.map(Node::raw) {
        Some("true") => Ok(Verdict::Holds),
        Some("false") => Ok(Verdict::Broken),
        Some("unknown") => Ok(Verdict::Unknown),
        _ => Err(Error::new(1, "expected a map with `:valid?`")),
    }
}
