//! `same-messages`: what each member delivers is the start of one sequence, in which no message occurs twice.
//! `true-views`: a member publishes in a view that names the members that it has read.

use super::{Call, Check, Note, Observation, Report, Run};
use crate::properties::{SAME_MESSAGES, TRUE_VIEWS};
use crate::recipes::coordinator::Edit;
use crate::recipes::programs::group::VIEW;
use sim_core::{NodeId, VecMap, VecSet};

#[derive(Default)]
pub(crate) struct Group {
    /// Each message or view, with the first member that delivered it.
    sequence: Vec<(String, NodeId)>,
    messages: VecSet<String>,
    /// The members of the newest view.
    members: VecSet<NodeId>,
    delivered: VecMap<NodeId, usize>,
    /// By member: its last view, and the messages that it has delivered since it last waited for one.
    views: VecMap<NodeId, String>,
    in_a_row: VecMap<NodeId, u32>,
    /// The length of the sequence when all faults had healed.
    goal: usize,
}

/// A member that delivers this many new messages without a break has no time to publish its own.
const BUSY: u32 = 100;

impl Check for Group {
    /// Judges the messages that a member delivers, and the views in which it publishes.
    fn observe(
        &mut self,
        client: NodeId,
        seen: Observation<'_>,
        run: &mut Run,
        report: &mut Report,
    ) {
        match seen {
            Observation::Note(Note::Delivers(_, text)) => {
                self.deliver(client, text, report);
                self.count(client, text, run);
            }
            Observation::Watch(_) => drop(self.in_a_row.remove(&client)),

            // A member publishes a message or a new view.
            Observation::Call(Call::Edit(_, edits)) => {
                let [Edit::Create(_, text) | Edit::Put(_, text)] = &edits[..] else { return };
                run.progress.attempt(client);
                self.judge_publication(client, text, run, report);
            }
            _ => {}
        }
    }

    fn missing(&self, Run { progress, .. }: &Run) -> Option<String> {
        let behind = progress.all().filter(|member| progress.runs(*member)).find_map(|member| {
            let (text, _) = self.sequence[..self.goal]
                .get(self.delivered.get(&member).copied().unwrap_or(0))?;
            Some(format!("{member} did not deliver \"{text}\""))
        });
        behind.or_else(|| progress.any("publish a message"))
    }
}

impl Group {
    fn count(&mut self, client: NodeId, text: &str, Run { progress, .. }: &mut Run) {
        if !progress.has_healed() {
            self.goal = self.sequence.len();
        }
        let in_a_row = self.in_a_row.entry(client).or_default();
        *in_a_row += u32::from(self.delivered[&client] > self.goal);
        if *in_a_row >= BUSY {
            progress.setback(client);
        }
        if text.starts_with(VIEW) {
            self.views.insert(client, text.to_owned());
        } else if text.ends_with(&format!(" of {client}")) {
            progress.end_turn(client);
            progress.complete(client);
        }
    }

    /// Judges the view in which a member publishes a message, or the new view that it publishes.
    fn judge_publication(&self, client: NodeId, text: &String, run: &Run, report: &mut Report) {
        if self.views.get(&client) == Some(text) {
            let why = format!("{client} published the current view again");
            report.judge(TRUE_VIEWS, Some(why));
        }

        // The view must name the members that the client has read, and the client must be one of them.
        let view = if text.starts_with(VIEW) { Some(text) } else { self.views.get(&client) };
        let named: VecSet<&str> = view.iter().flat_map(|view| view.split(' ').skip(1)).collect();
        let read: VecSet<&str> = run.last_read(client).iter().map(|entry| &*entry.value).collect();
        let is_true = named == read && named.contains(&*client.to_string());
        let why = || {
            let [named, read] = [named, read].map(|names| Vec::from_iter(names).join(" "));
            format!(
                "{client} published \"{text}\" for the members [{named}], and had read the members [{read}]"
            )
        };
        report.judge(TRUE_VIEWS, (!is_true).then(why));
    }

    /// Compares what a member delivers with the same index of the common sequence.
    fn deliver(&mut self, client: NodeId, text: &String, report: &mut Report) {
        let delivered = self.delivered.entry(client).or_default();
        let index = *delivered;
        *delivered += 1;

        // The first member that reaches an index extends the sequence. All others must deliver the same text.
        let wrong = match self.sequence.get(index) {
            None => self.extend_sequence(client, text, report),
            Some((first, _)) if first == text => None,
            Some((first, member)) => Some(format!(
                "{client} delivered \"{text}\" where {member} had delivered \"{first}\""
            )),
        };
        report.complete(!text.starts_with(VIEW));
        report.judge(SAME_MESSAGES, wrong);
    }

    /// Adds a message or a view to the common sequence. Returns the mistake if the message is in it already.
    fn extend_sequence(
        &mut self,
        client: NodeId,
        text: &str,
        report: &mut Report,
    ) -> Option<String> {
        let is_view = text.starts_with(VIEW);
        report.count("view-changes", is_view);
        self.sequence.push((text.to_owned(), client));

        if is_view {
            let numbers = text.split(" c").filter_map(|number| number.parse::<u32>().ok());
            let members = numbers.map(|number| NodeId::client(number - 1)).collect();
            report.highlight_members(&self.members, &members);
            self.members = members;
            return None;
        }
        let is_new = self.messages.insert(text.to_owned());
        if is_new { None } else { Some(format!("{client} delivered \"{text}\" twice")) }
    }
}
