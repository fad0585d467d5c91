//! What a violation is about. A counterexample shows the steps of these nodes, requests and transactions.
//!
//! The check of a history says which operations conflict. An invariant gives only a sentence, because users write their
//! `Violation` as a literal. So a traced run searches that sentence once, when it ends, and no report does.

use crate::fact::Number;
use crate::trace::{Trace, TraceEffect};
use crate::{Fact, NodeId, RequestId, Time, stored_text};

/// The nodes, requests, transactions and values of a violation. Only a run with a trace has them all.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Involved {
    /// The nodes and clients, the most important first.
    pub nodes: Vec<NodeId>,
    /// How many of them it is about. Only its details mention the others, such as the output of a program.
    pub main_nodes: usize,
    /// The name of the node or service that has failed, if the violation is a crash or a missing recovery.
    pub subject: String,

    /// Whether a check of the history has found it. [`Trace::blame`] then has the operations that conflict.
    pub is_of_history: bool,
    /// The requests of clients.
    pub requests: Vec<RequestId>,

    /// The transactions, by their global numbers.
    pub transactions: Vec<u64>,
    /// Further transactions, by the numbers that their nodes have given them.
    pub local_transactions: Vec<(NodeId, u64)>,

    /// A few numbers, such as the value that a read has returned.
    pub numbers: Vec<String>,
    /// The element that a set has lost.
    pub lost_element: Option<String>,
    /// The highlights and the threads of the trace that its text already has, so that a report need not repeat them.
    pub quoted: Vec<String>,
}

impl Involved {
    /// Adds what the text `why` of a violation at the time `at` names in this run.
    pub fn add_named(&mut self, why: &str, at: Option<Time>, trace: &Trace) {
        self.nodes = stored_text::nodes(why);
        self.main_nodes = stored_text::nodes(stored_text::headline(why)).len();
        self.subject = stored_text::words(why).next().unwrap_or_default().to_owned();

        self.requests = stored_text::requests(why);
        for request in self.cited_requests(why, at.unwrap_or(Time::NEVER), trace) {
            if !self.requests.contains(&request) {
                self.requests.push(request);
            }
        }
        self.add_transactions(why, trace);

        self.numbers = stored_text::numbers(why).into_iter().map(str::to_owned).collect();
        self.lost_element = stored_text::lost_element(why).map(str::to_owned);

        let highlights = trace.highlights.iter().map(|event| &event.text);
        let threads = trace.details.threads.iter().map(|(_, text)| text);
        self.quoted = highlights
            .chain(threads)
            .filter(|text| stored_text::quotes(why, text))
            .cloned()
            .collect();
    }

    /// The requests that a text cites as `c1's put x 2`: those that the checker blames, or else the last such request.
    fn cited_requests(&self, why: &str, until: Time, trace: &Trace) -> Vec<RequestId> {
        let blame = trace.blame.as_ref().filter(|_| self.is_of_history);
        let is_blamed = |id: &RequestId| blame.is_some_and(|blame| blame.operations.contains(id));

        // A later request with the same words replaces an earlier one, unless that one is blamed.
        let mut cited: Vec<(String, RequestId)> = Vec::new();
        for step in trace.steps.iter().take_while(|step| step.at <= until) {
            for effect in &step.effects {
                let TraceEffect::Invoke { text } = effect else { continue };
                let Some((id, op)) = text.split_once(' ') else { continue };
                let (Some(client), Some(request)) = (step.node, stored_text::request(id)) else {
                    continue;
                };
                let phrase = format!("{client}'s {op}");
                if !stored_text::mentions(why, &phrase) {
                    continue;
                }

                match cited.iter_mut().find(|(known, _)| *known == phrase) {
                    Some((_, last)) if !is_blamed(last) => *last = request,
                    Some(_) if !is_blamed(&request) => {}
                    _ => cited.push((phrase, request)),
                }
            }
        }
        cited.into_iter().map(|(_, request)| request).collect()
    }

    /// Adds the transactions of the run that a text names by their global or their local number.
    fn add_transactions(&mut self, why: &str, trace: &Trace) {
        let words = Vec::from_iter(stored_text::words(why));
        for step in &trace.steps {
            for effect in &step.effects {
                let TraceEffect::Claim { fact } = effect else { continue };

                // A small global number could mean anything in the text.
                if let Some(number) = fact.transaction()
                    && number >> 32 > 0
                    && !self.transactions.contains(&number)
                    && words.contains(&Number(number).to_string().as_str())
                {
                    self.transactions.push(number);
                }

                if let Fact::Does { local, .. }
                | Fact::Undoes { local, .. }
                | Fact::Declines { local, .. } = *fact
                    && let Some(node) = step.node
                    && stored_text::quotes(why, &format!("transaction {local} of {node} "))
                {
                    self.local_transactions.push((node, local));
                }
            }
        }
    }
}
