//! What Jepsen and Maelstrom store beside a history: the settings of the test, and its verdict.

use crate::Error;
use crate::syntax::{Node, Parser};
use crate::value::Value;
use results::outcome::Verdict;

/// What a stored test demanded. Each part counts only for the models that have it, and only if no option sets it.
#[derive(Clone, Debug, Default)]
pub struct Test {
    /// The names of its consistency models.
    pub(crate) isolation: Vec<String>,
    pub(crate) is_eventual: bool,
    pub(crate) total: Option<i64>,
    pub(crate) allows_negative: bool,
    pub(crate) forbids_duplicates: bool,
    pub(crate) has_results: bool,
    /// How the test failed, if the verdict of its workload does not say all of it.
    pub(crate) failure: Option<String>,
    /// Whether its log ends before its operations do.
    pub(crate) is_interrupted: bool,
    /// Whether its log has operations after the pause before the final reads.
    pub(crate) has_recovered: bool,
}

/// The keys under which results have the verdict of the workload.
const WORKLOAD: [&str; 4] = ["workload", "linear", "linearizable", "indep"];

/// The workloads of Maelstrom that allow stale reads, and results that only checkers of this kind report.
const EVENTUAL: [&str; 4] = ["broadcast", "g-set", "g-counter", "pn-counter"];
const EVENTUAL_RESULTS: [&str; 3] = [":stable-count", ":final-reads", ":recovered-count"];

impl Test {
    /// Reads the name of the test's folder, its `jepsen.log` and its `results.edn`. Any of them may be empty.
    pub fn new(name: &str, log: &str, results: &str) -> Test {
        let is_eventual = |name: &str| EVENTUAL.contains(&name);
        Test {
            isolation: consistency_models(log),
            is_eventual: is_eventual(name)
                || setting(log, ":workload").is_some_and(|workload| is_eventual(workload.text()))
                || (EVENTUAL_RESULTS.iter().any(|key| results.contains(key))
                    && !forbids_stale_reads(results)),
            total: setting(log, ":total-amount").and_then(|total| total.int()),
            allows_negative: setting(log, ":negative-balances?")
                .is_some_and(|allows| allows.text() == "true"),
            has_results: !results.trim().is_empty(),
            failure: failure(results),
            ..Test::default()
        }
    }

    /// What an exported run has demanded.
    pub(super) fn of_export(levels: &Value) -> Test {
        let mut test = Test::default();
        for demand in levels.items() {
            match (demand.text(), demand.items()) {
                ("eventual", _) => test.is_eventual = true,
                ("exactly-once", _) => test.forbids_duplicates = true,
                ("allow-negative", _) => test.allows_negative = true,
                (_, [name, total]) if name.text() == "total" => test.total = total.int(),
                (name, _) => test.isolation.push(name.into()),
            }
        }
        test
    }

    /// What a log says about its own test: it starts with the settings, and ends with the results.
    pub(super) fn of_log(log: &str) -> Test {
        let start = (SETTINGS..log.len()).find_map(|end| log.get(..end)).unwrap_or(log);
        if !is_log(start) {
            return Test::default();
        }
        let end = log.rsplit_once("Analysis complete").map_or("", |(_, end)| end);
        // Each line of `jepsen.log` has `{GMT}` before the name of its logger.
        let results = end
            .split_once("jepsen.core")
            .and_then(|(_, rest)| rest.find('{').map(|at| &rest[at..]));
        Test {
            is_interrupted: !log.contains("Run complete"),
            has_recovered: (log.rsplit_once("Waiting for recovery"))
                .is_some_and(|(_, rest)| rest.contains(":invoke")),
            ..Test::new("", start, results.unwrap_or_default())
        }
    }

    /// Adds what the log that holds the history says about the test.
    pub(crate) fn with_log(&self, log: &Test) -> Test {
        let judged = if self.has_results { self } else { log };
        Test {
            isolation: if self.isolation.is_empty() { log } else { self }.isolation.clone(),
            is_eventual: self.is_eventual || log.is_eventual,
            total: self.total.or(log.total),
            allows_negative: self.allows_negative || log.allows_negative,
            forbids_duplicates: self.forbids_duplicates || log.forbids_duplicates,
            has_results: judged.has_results,
            failure: judged.failure.clone(),
            is_interrupted: log.is_interrupted && !judged.has_results,
            has_recovered: log.has_recovered,
        }
    }
}

/// The settings of a test are within this many bytes from the start of its log.
const SETTINGS: usize = 1 << 20;

/// Whether a text is the log of a test of Jepsen.
pub(super) fn is_log(text: &str) -> bool {
    text.contains("Running test:")
}

/// Names the parts of the results that are invalid, unless the workload is the only one.
fn failure(results: &str) -> Option<String> {
    let mut parser = Parser::new(results.trim_start_matches('\u{feff}'));
    let all = parser.value().ok()??;
    let has_failed = |part: Node<'_, '_>| {
        part.get("valid?").is_some_and(|valid| matches!(valid.raw(), "false" | "unknown"))
    };
    let failed = all.pairs().filter(|(_, part)| has_failed(*part)).map(|(name, _)| name.raw());
    let (workloads, others): (Vec<&str>, Vec<&str>) =
        failed.partition(|name| WORKLOAD.contains(name));
    let others: Vec<String> = others.iter().map(|name| format!("`:{name:.60}`")).collect();
    match (workloads.is_empty(), others.join(", ")) {
        _ if !has_failed(all) => None,
        (true, others) if others.is_empty() => (recorded_verdict(results).ok()? == Verdict::Holds)
            .then(|| "failed outside of its workload".into()),
        (false, others) if others.is_empty() => None,
        (true, others) => Some(format!("failed, in {others}")),
        (false, others) => Some(format!("also failed in {others}")),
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

/// The consistency models in the settings of a test, or else on its command line, where commas separate them.
fn consistency_models(log: &str) -> Vec<String> {
    let keys = [":expected-consistency-model", ":consistency-models"];
    match keys.iter().find_map(|key| setting(log, key)) {
        Some(Value::List(models)) => models.iter().map(Value::name).collect(),
        Some(model) => vec![model.name()],
        None => {
            let (_, rest) = log.split_once("--consistency-models").unwrap_or_default();
            let list = rest.trim_start_matches('=').split_whitespace().next().unwrap_or_default();
            list.trim_matches(['"', '\'']).split_terminator(',').map(String::from).collect()
        }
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
        WORKLOAD.iter().find_map(|part| all.get(part)?.get("valid?")).or(all.get("valid?"))
    });
    match valid.map(Node::raw) {
        Some("true") => Ok(Verdict::Holds),
        Some("false") => Ok(Verdict::Broken),
        Some("unknown") => Ok(Verdict::Unknown),
        _ => Err(Error::new(1, "expected a map with `:valid?`")),
    }
}
