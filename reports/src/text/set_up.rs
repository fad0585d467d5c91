//! The last lines of a report: what was simulated, which faults occurred, and how far a search got.

use super::{Report, in_runs, measure_tables};
use crate::colour::{DIM, WARN};
use crate::words::{self, count, counted, spelled};
use anstyle::Style;
use results::moments::Aimed;
use results::summary::Hunt;

impl Report<'_> {
    /// Says which faults had no effect or never occurred, because the runs have not tested those.
    pub(super) fn write_untested_faults(&mut self) {
        let summary = self.summary;
        let mut lines = Vec::new();

        // A scripted fault without an effect gets a line. It is a warning if the fault had no effect in any run.
        let run = summary.seeds.run;
        for idle in &summary.no_effect {
            let Some(number) = idle.fault else { continue };
            let kind = idle.kind;
            let seeds = in_runs(idle.seeds, run);
            let text = format!("Fault {number} ({kind}) had no effect in {seeds}: {}.", idle.why);
            lines.push((text, if idle.seeds == run { WARN } else { Style::new() }));
        }

        // Random faults without an effect are normal, because a random fault may hit a node that is down.
        let mut random = Vec::new();
        for idle in summary.no_effect.iter().filter(|idle| idle.fault.is_none()) {
            random.push(format!("{} ({}; {})", idle.kind, counted(idle.times, "time"), idle.why));
        }
        if self.details.verbose && !random.is_empty() {
            let text = format!("Random faults without an effect: {}.", random.join(", "));
            lines.push((text, Style::new()));
        }

        let never = summary.hunt.as_ref().map_or(&summary.never, |hunt| &hunt.never);
        if !never.is_empty() {
            let kinds = Vec::from_iter(never.iter().map(ToString::to_string)).join(", ");
            lines.push((format!("Random faults that did not occur in any run: {kinds}."), WARN));
        }

        if !lines.is_empty() {
            self.out.push('\n');
        }
        for (text, style) in lines {
            self.paragraph(&text, style);
        }
    }

    /// Writes the set-up of the runs, their faults, and their digest.
    pub(super) fn write_set_up(&mut self) {
        let summary = self.summary;
        self.out.push('\n');
        if let Some(hunt) = &summary.hunt {
            self.write_coverage(hunt);
        }
        if let Some(tested) = measure_tables::tested(summary) {
            self.paragraph(&tested, Style::new());
        }
        self.paragraph(&self.describe_set_up(), DIM);
        if let Some(Aimed { moments, pairs, tried }) = summary.aimed {
            let moments = counted(moments.into(), "moment");
            let text = format!(
                "Aimed at {moments}, and tried {tried} of {pairs} pairs of a moment and a fault."
            );
            self.paragraph(&text, DIM);
        }
        let nodes = summary.notes.set_up();
        if !nodes.is_empty() {
            self.paragraph(&nodes, DIM);
        }

        // Say how hard the runs were, unless the table of metrics does.
        let has_table = self.details.counterexamples.is_empty() || self.details.verbose;
        if !has_table && let Some(hardness) = measure_tables::hardness(summary) {
            self.paragraph(&hardness, DIM);
        }

        // A short list of faults shares its line with the digest.
        let faults = self.describe_faults();
        let seeds = words::seeds_run(summary);
        let digest = words::digest(summary.digest);
        let digest = format!("{seeds}. Digest {digest} (a hash of all steps).");
        let both = format!("{faults} {digest}");
        if words::width(&both) <= self.layout.width - 4 {
            self.paragraph(&both, DIM);
        } else {
            self.paragraph(&faults, DIM);
            self.paragraph(&digest, DIM);
        }
    }

    /// Returns "Set-up: raft, 5 nodes, 3 clients (workload: kv). Each run lasts 10s, plus up to 5s to recover."
    fn describe_set_up(&self) -> String {
        let summary = self.summary;
        let mut protocol = match summary.protocol.as_str() {
            "server" => "unmodified programs".to_owned(),
            name => name.to_owned(),
        };
        if let Some(product) = &summary.product
            && let Some(like) = &product.like
        {
            let source = if product.is_measured { "" } else { " (according to its documents)" };
            protocol += &format!(" like {like}{source}");
        }

        let nodes = words::drawn(&summary.nodes, "node");
        let mut clients = words::drawn(&summary.clients, "client");
        if summary.small.is_some()
            && let Some(scripted) = summary.listed
        {
            clients = counted(scripted, "scripted request");
        } else if summary.max_clients() > 0 && !summary.load.is_empty() {
            clients = format!("{clients} (workload: {})", summary.load);
        }

        // A list of sizes has commas of its own.
        let are_drawn = summary.nodes.len() > 1 || summary.clients.len() > 1;
        let mut parts = vec![protocol, nodes];

        // The next paragraph says which nodes are clients, and "0 clients" would contradict it.
        if summary.max_clients() > 0 || summary.notes.set_up().is_empty() {
            parts.push(clients);
        }
        let parts = parts.join(if are_drawn { "; " } else { ", " });

        // With sites, the latency depends above all on the node that a client asks.
        let mut text = format!("Set-up: {parts}.");
        if !summary.routes.is_empty() {
            text += &format!(" Clients ask {}.", summary.routes);
        }

        text += &format!(" Each run lasts {}", spelled(summary.duration));
        if summary.recovery_time.0 > 0 {
            text += &format!(", plus up to {} to recover", spelled(summary.recovery_time));
        }
        text + "."
    }

    /// Returns "Faults injected: crash, cut." A verbose report adds how often each kind occurred.
    fn describe_faults(&self) -> String {
        let mut kinds = Vec::new();
        for fault in self.summary.fault_counts.iter().filter(|fault| fault.times > 0) {
            if self.details.verbose {
                kinds.push(format!("{} ({})", fault.kind, counted(fault.times, "time")));
            } else {
                kinds.push(fault.kind.to_string());
            }
        }

        if kinds.is_empty() {
            return "No fault occurred.".to_owned();
        }
        format!("Faults injected: {}.", kinds.join(", "))
    }

    /// Says whether a search still reached new states at its end, because more seeds can then find more.
    fn write_coverage(&mut self, hunt: &Hunt) {
        let states = counted(hunt.states, "different state");
        let last = hunt.last_new;
        let mut text =
            format!("Coverage: the cluster reached {states}; seed {last} was the last to add one.");
        if self.details.verbose {
            let pairs = counted(hunt.transitions.len() as u64, "different pair");
            let search = &hunt.search;
            text += &format!(" The {search} search saw {pairs} of consecutive events at a node.");
        }
        self.paragraph(&text, Style::new());
        self.write_early_stop(hunt);
    }

    /// Says where a search ended before its last seed.
    pub(super) fn write_early_stop(&mut self, hunt: &Hunt) {
        let Some(seed) = hunt.cut else { return };

        if hunt.is_continued {
            let text = format!(
                "Stopped before seed {seed}. The next search with this corpus continues from there."
            );
            return self.paragraph(&text, DIM);
        }

        // A search with a time limit has no last seed.
        let end = Some(hunt.seeds.1).filter(|end| *end < u64::MAX / 2);
        let of = end.map_or(String::new(), |end| match hunt.seeds.0 {
            0 => format!(" of {}", count(end)),
            _ => format!("; the last would be {}", end - 1),
        });
        let mut text = format!("Stopped before seed {seed}{of}.");
        if hunt.after_cut > 0 {
            let runs = counted(hunt.after_cut, "run");
            text += &format!(" The report includes {runs} from that seed on.");
        }
        self.paragraph(&text, WARN);
    }
}
