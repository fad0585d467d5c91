//! The facts that programs state as lines of JSON, such as `{"splitbrain": "leads", "epoch": 3}`, and their checks.
//! `docs/guides/terminals.md#reported-events` describes them.

mod algorithm;
mod decisions;
mod incarnations;
#[cfg(test)]
mod laws;
mod leaders;
mod progress;
mod promises;
mod proposals;
mod sagas;
mod subjects;
mod survivors;
mod terms;
mod transactions;

pub(crate) use algorithm::Algorithm;
pub(crate) use decisions::Decided;
pub(crate) use leaders::{Election, Source};
pub(crate) use progress::{Endurance, Standing};
pub(crate) use promises::{OF_PROGRESS, OfServers, Stated, decide, promised, promised_by_servers};
pub(crate) use subjects::Topic;
pub(crate) use survivors::{Presence, Survivors};
pub(crate) use terms::{Baseline, Role, Terms, Work, include};

use super::run::Run;
use crate::json::{self, quoted};
use incarnations::Incarnations;
use sagas::SAGAS_END;
use serde_json::Value;
use sim_core::foreign::Foreign;
use sim_core::judge::{self, Check};
use sim_core::{Context, Fact, NodeId, Property, Span, Time, Violation};
use std::collections::BTreeMap;

/// Without faults, all nodes know a result after this time.
const SPREAD: Span = Span::secs(3);

/// A line that cannot be read may have shown a violation.
const READABLE: Property =
    Property::safety("readable-facts", "each event that a node reports has the documented format");

/// Each fact with its keys. Those before the `;` are required.
const FORMS: [(&str, &str); 6] = [
    ("campaigns", "; epoch shard"),
    ("leads", "; epoch shard"),
    ("follows", "; leader epoch shard"),
    ("decides", "slot value ; shard"),
    ("votes", "transaction yes ;"),
    ("concludes", "transaction commits ; participants"),
];

/// What the nodes of a run have stated.
#[derive(Default)]
pub(crate) struct Facts {
    pub leaders: leaders::Leaders,
    pub decisions: decisions::Decisions,
    pub transactions: transactions::Transactions,
    pub sagas: sagas::Sagas,
    pub progress: progress::Progress,
    pub terms: Terms,
    pub incarnations: Incarnations,
    pub subjects: subjects::Subjects,
    /// At the last look after the faults.
    pub survivors: Survivors,
    /// The nodes that have stated a decision or an outcome, and when one last did so for the first time. A
    /// node that prints its stored results again after a restart has decided nothing.
    pub deciders: Vec<NodeId>,
    pub last_result: Option<Time>,
    has_checked_participants: bool,
    /// The violations that the next step reports, at most one of each property.
    found: Vec<Violation>,
}

/// The lines that were meant to state a fact, but could not be checked. Each has its node, and the reason.
#[derive(Default)]
pub(crate) struct UnreadLines(Vec<(NodeId, &'static str)>);

impl UnreadLines {
    /// `why` continues a sentence about the node.
    pub(crate) fn add(&mut self, node: NodeId, why: &'static str) {
        self.0.push((node, why));
    }

    /// Returns an open claim if a node has more such lines than its stops explain.
    pub(crate) fn check(&self, facts: &Facts) -> Option<Check> {
        let lines = |node: NodeId| self.0.iter().filter(|(other, _)| *other == node).count();
        let (node, why) =
            self.0.iter().find(|(node, _)| lines(*node) > facts.incarnations.stops(*node))?;
        let why = format!("{node} {why}");
        Some(Check::open(judge::Source::Evidence, "each reported fact is checked", &why))
    }
}

/// Programs name epochs, slots and transactions with any JSON value, and checkers with numbers.
#[derive(Default)]
struct Numbers(BTreeMap<String, u64>);

impl Numbers {
    /// They count from 1.
    fn of(&mut self, name: &str) -> u64 {
        let next = self.0.len() as u64 + 1;
        *self.0.entry(name.to_owned()).or_insert(next)
    }

    fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    fn index(&self, name: &str) -> Option<usize> {
        Some(*self.0.get(name)? as usize - 1)
    }

    fn names(&self) -> Vec<String> {
        self.0.keys().cloned().collect()
    }

    fn name(&self, number: u64) -> &str {
        self.0.iter().find(|(_, known)| **known == number).map_or("", |(name, _)| name)
    }
}

/// A number and its text are the same name, because the keys of JSON turn one into the other.
fn name(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => json::text(other),
    }
}

fn node_named(value: &Value, nodes: u32) -> Result<NodeId, String> {
    let found = (0..nodes).map(NodeId).find(|node| value.as_str() == Some(&node.to_string()));
    found.ok_or_else(|| {
        format!("{} is no node; write a name such as \"{}\"", quoted(&value.to_string()), NodeId(0))
    })
}

/// Reads a line of a node's output. The node claims its fact, so that faults, measures and counterexamples know it.
pub(crate) fn claim<P: Foreign>(line: &str, world: &mut Context<P>, run: &mut Run) {
    run.facts.on_time(world.true_now());
    if let Some(fact) = read(line, world.id(), world.nodes(), run) {
        world.claim(fact);
    }
}

fn read(line: &str, node: NodeId, nodes: u32, run: &mut Run) -> Option<Fact> {
    if !line.contains("splitbrain") || node.is_client() {
        return None;
    }
    run.facts.subjects.on_line(line);
    let objects = objects(line);
    let mut claim = None;
    if objects.is_empty() && line.contains("{'splitbrain': '") {
        let why = format!("{node} stated {}: this is not JSON; use `json.dumps`", quoted(line));
        run.facts.report(Some(READABLE.violation(why)));
    } else if objects.is_empty() && line.contains("{\"splitbrain\":") {
        // A crash or another thread can cut a correct line short.
        let note = "reported an event that is not valid JSON, so it was not checked";
        run.notes.add(note, [node.to_string()]);
        run.unread_lines.add(node, note);
    }

    for stated in objects {
        let Some(kind) = stated["splitbrain"].as_str() else { continue };
        match run.facts.observe(kind, &stated, node, nodes) {
            Ok(fact) => claim = fact.or(claim),
            Err(why) => run
                .facts
                .report(Some(READABLE.violation(format!("{node} stated {}: {why}", quoted(line))))),
        };
    }
    claim
}

/// A logger may write its own text before an object, and another thread a second object behind it.
fn objects(line: &str) -> Vec<Value> {
    let mut all = Vec::new();
    let mut end = 0;
    for (start, _) in line.match_indices('{') {
        if start < end {
            continue;
        }
        let mut values = serde_json::Deserializer::from_str(&line[start..]).into_iter::<Value>();
        if let Some(Ok(object)) = values.next() {
            end = start + values.byte_offset();
            all.push(object);
        }
    }
    all
}

fn check_form(kind: &str, stated: &Value) -> Result<(), String> {
    let Some((_, keys)) = FORMS.iter().find(|(name, _)| *name == kind) else {
        return Err(format!("the facts are {}", FORMS.map(|(name, _)| name).join(", ")));
    };
    if let Some(key) =
        keys.split(' ').take_while(|key| *key != ";").find(|key| stated.get(key).is_none())
    {
        return Err(format!("\"{key}\" is missing"));
    }
    let known = Vec::from_iter(keys.split(' ').filter(|key| *key != ";"));
    for (key, value) in stated.as_object().into_iter().flatten() {
        if key != "splitbrain" && !known.contains(&key.as_str()) {
            return Err(format!("this fact has only the keys {}", known.join(", ")));
        }
        if ["yes", "commits"].contains(&key.as_str()) && !value.is_boolean() {
            return Err(format!("\"{key}\" must be true or false"));
        }
        if key == "participants" && !value.is_array() && !value.is_null() {
            return Err("\"participants\" must be a list of nodes".into());
        }
    }
    Ok(())
}

impl Facts {
    pub(crate) fn report(&mut self, found: Option<Violation>) {
        if let Some(violation) = &found {
            self.subjects.on_violation(violation.property);
        }
        self.found
            .extend(found.filter(|new| self.found.iter().all(|old| old.property != new.property)));
    }

    /// Passes one stated fact to its check. Returns the fact for the trace, if it has one, or what is wrong with its
    /// form.
    fn observe(
        &mut self,
        kind: &str,
        stated: &Value,
        node: NodeId,
        nodes: u32,
    ) -> Result<Option<Fact>, String> {
        check_form(kind, stated)?;
        self.incarnations.on_fact(node);

        let shard = name(&stated["shard"]);
        let epoch = stated["epoch"].as_u64().unwrap_or(0);
        let transaction = name(&stated["transaction"]);

        match kind {
            "decides" => {}
            "votes" | "concludes" => self.on_topic(node, Topic::Transaction(transaction.clone())),
            _ => self.on_topic(node, Topic::Leaders),
        }

        let (fact, violation) = match kind {
            // These three are about leaders.
            "campaigns" => {
                self.leaders.campaigns(node, &shard, Source::Fact);
                (Some(Fact::Campaigns { epoch }), None)
            }
            "leads" => {
                let violation =
                    self.leaders.leads(node, &shard, &name(&stated["epoch"]), Source::Fact);
                (Some(Fact::Leads { epoch }), violation)
            }
            "follows" => {
                let leader = match &stated["leader"] {
                    Value::Null => None,
                    name => Some(node_named(name, nodes)?),
                };
                self.leaders.follows(node, &shard, leader, Source::Fact);
                (Some(Fact::Follows { epoch }), None)
            }

            // Keep a decision out of the trace, where it would demand that each node learns it.
            "decides" => {
                let decided = Decided { value: &json::text(&stated["value"]), rest: "" };
                self.decides(node, &shard, &name(&stated["slot"]), decided);
                (None, None)
            }

            // A vote, and the only remaining fact, which is the outcome of a transaction.
            "votes" => self.transactions.votes(node, &transaction, stated["yes"] == true),
            _ => {
                let mut all = Vec::new();
                for participant in stated["participants"].as_array().into_iter().flatten() {
                    all.push(node_named(participant, nodes)?);
                }
                (self.concludes(node, &transaction, stated["commits"] == true, &all), None)
            }
        };

        self.report(violation);
        Ok(fact)
    }

    /// The line that is being read states a fact about this topic.
    pub(crate) fn on_topic(&mut self, node: NodeId, topic: Topic) {
        self.subjects.on_fact(self.incarnations.now, node, topic);
    }

    pub(crate) fn concludes(
        &mut self,
        node: NodeId,
        transaction: &str,
        commits: bool,
        participants: &[NodeId],
    ) -> Option<Fact> {
        let (claim, found) = self.transactions.concludes(node, transaction, commits, participants);
        if claim.is_some() {
            self.on_result(node);
        }
        for violation in found {
            self.report(Some(violation));
        }
        if self.terms.algorithm == Some(Algorithm::Saga) {
            self.ends_saga(node, transaction, commits);
        }
        claim
    }

    fn on_result(&mut self, node: NodeId) {
        include(&mut self.deciders, node);
        self.last_result = Some(self.incarnations.now);
    }

    /// Before anything happens at this time.
    pub(crate) fn on_time(&mut self, now: Time) {
        self.incarnations.now = now;
        self.transactions.now = now;
        self.transactions.is_late = now > self.terms.healed;
    }

    /// Whether the others must serve without these nodes. Without a model, a majority must, but a commit needs all.
    pub(crate) fn are_enough(&self, down: &[NodeId], all: usize) -> bool {
        let is_enough = |role: &Role| {
            down.iter().filter(|node| role.nodes.contains(node)).count() <= role.tolerated
        };
        let commits = self.terms.baseline.commits > 0 && !self.terms.has_clients;
        match self.terms.algorithm {
            Some(_) => self.terms.roles.iter().all(is_enough),
            None if commits || self.transactions.votes > 0 => down.is_empty(),
            None => 2 * down.len() < all,
        }
    }

    /// A program starts or has ended, so it knows nothing of what it has stated.
    pub(crate) fn forget(&mut self, node: NodeId) {
        self.incarnations.on_stop(node);
        self.leaders.forget(node);
        self.transactions.forget(node);
    }

    /// What they show, if they are those of a run without faults that has ended at this time.
    pub(crate) fn baseline(&self, end: Time) -> Baseline {
        let mut baseline = Baseline {
            electors: self.leaders.unsharded_electors(),
            deciders: self.deciders.clone(),
            steps: self.sagas.fewest_steps(),
            step_names: self.sagas.step_names.clone(),
            ..Baseline::default()
        };
        let settled = Time(end.0.saturating_sub(SPREAD.0));
        self.decisions.describe(settled, &mut baseline);
        self.transactions.describe(settled, &mut baseline);
        baseline
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The violated properties after lines such as `1 leads "epoch":1`, while three nodes are up.
    fn violated(lines: &str) -> String {
        let run = &mut Run::default();
        for line in lines.split("; ") {
            let [node, kind, rest] = Vec::from_iter(line.splitn(3, ' '))[..] else {
                panic!("{line}")
            };
            let node = NodeId(node.parse::<u32>().unwrap() - 1);
            match kind {
                "restarts" => run.facts.forget(node),
                _ => {
                    _ = read(
                        &format!(
                            "12:00 {{main}} {{\"splitbrain\":\"{kind}\",{}}}",
                            rest.replace('\'', "\"")
                        ),
                        node,
                        3,
                        run,
                    )
                }
            }
        }
        let mut facts = std::mem::take(&mut run.facts);
        facts.survivors.up = [0, 1, 2].map(NodeId).to_vec();
        let late = facts.unfinished().into_iter().map(|(name, _)| name);
        Vec::from_iter(facts.found.iter().map(|one| one.property).chain(late)).join(" ")
    }

    #[test]
    fn each_contradiction_violates_its_property() {
        let yes = "1 votes 'transaction':'a','yes':true";
        let [commit, abort] =
            [true, false].map(|it| format!("concludes 'transaction':'a','commits':{it}"));
        for (lines, properties) in [
            ("1 leads 'epoch':1; 2 leads 'epoch':2", ""),
            ("1 leads 'epoch':[1,2]; 1 restarts now; 2 leads 'epoch':[1,2]", "single-leader"),
            ("1 leads 'epoch':1,'shard':1; 2 leads 'epoch':1,'shard':2", ""),
            ("1 leads 'epoch':1; 1 restarts now", "leader-again"),
            ("1 leads 'epoch':null; 2 leads 'epoch':null", "leader-again"),
            ("1 leads 'epoch':1; 2 leads 'epoch':2; 3 follows 'leader':'n2'", "leader-again"),
            ("1 leads 'epoch':1; 3 follows 'leader':'n2'", "leader-again"),
            ("1 leads 'epoch':1; 2 follows 'leader':'n1'; 3 campaigns 'epoch':2", "leader-again"),
            ("1 leads 'epoch':1; 2 follows 'leader':'n1'; 3 follows 'leader':'n1'", ""),
            (
                "1 decides 'slot':1,'value':{'a':1,'b':2}; 2 decides 'slot':1,'value':{'b':2,'a':1}",
                "",
            ),
            ("1 decides 'slot':1,'value':1; 2 decides 'slot':'1','value':null", "agreement"),
            ("1 decides 'slot':1,'value':1,'shard':'a'; 2 decides 'slot':1,'value':2", ""),
            (&format!("1 {commit}; 2 {abort}"), "outcomes-agree"),
            (&format!("1 {commit}; 1 restarts now; 1 {abort}"), "outcome-stands"),
            (
                &format!("1 votes 'transaction':'a','yes':false; 2 {commit}"),
                "commit-needs-every-yes",
            ),
            (&format!("{yes}; 1 {commit},'participants':['n1','n2']"), "commit-needs-every-yes"),
            (&format!("{yes}; 1 {commit},'participants':['n1']; {yes}"), ""),
            (&format!("{yes}; 2 {commit}"), "all-end"),
            (&format!("{yes}; 1 restarts now"), ""),
            ("1 lead 'epoch':1", "readable-facts"),
            ("1 leads 'term':1", "readable-facts"),
            ("1 votes 'transaction':1,'yes':1", "readable-facts"),
            ("1 decides 'slot':1", "readable-facts"),
            ("1 follows 'leader':'n9'", "readable-facts"),
        ] {
            assert_eq!(violated(lines), properties, "{lines}");
        }
    }

    #[test]
    fn a_printed_dictionary_is_no_fact() {
        let run = &mut Run::default();
        read("{'splitbrain': 'leads'}", NodeId(0), 3, run);
        assert!(run.facts.found[0].why.contains("json.dumps"));
    }

    #[test]
    fn damaged_lines_never_panic() {
        let run = &mut Run::default();
        let whole = r#"é {"splitbrain":"concludes","transaction":[1],"commits":true,"participants":["n1"]}"#;
        let mut rng = sim_core::Rng::at(1);
        for _ in 0..5_000 {
            let mut bytes = whole.as_bytes().to_vec();
            bytes[rng.index(whole.len())] = rng.below(256) as u8;
            read(&String::from_utf8_lossy(&bytes), NodeId(0), 3, run);
        }
        assert!(run.facts.transactions.outcomes > 0);
    }
}
