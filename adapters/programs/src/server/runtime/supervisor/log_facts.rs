//! Turns the log lines that match a pattern into facts.

use super::Supervisor;
use super::copies::{Line, MAYBE_COPY};
use crate::server::runtime::computer::highlight;
use crate::server::runtime::process::Ctx;
use crate::server::spec::patterns::{Pattern, Statement, is_capture};
use crate::server::spec::roles::Role;
use crate::workload::facts::{Decided, Source, Topic};
use regex_lite::{Captures, Match};
use sim_core::{Fact, Span, Time};

/// What programs print if they know no leader.
const NO_LEADER: [&str; 6] = ["none", "null", "nil", "undefined", "unknown", "-1"];

/// How often the checks of facts get a step during the recovery.
const LOOK: Span = Span::millis(500);

const UNCAPTURED_EPOCH: &str = "the log line that matches `leads` seems to contain a term number; capture it with \
                                {epoch} to check that each term has only one leader";

/// The part of a line that a placeholder has captured.
pub(super) type Captured<'a> = &'a dyn Fn(&str) -> Option<&'a str>;

fn names_epoch(line: &str) -> bool {
    let mut words = line.split(|letter: char| !letter.is_alphabetic());
    words.any(|word| ["term", "epoch", "ballot"].contains(&&*word.to_lowercase()))
}

fn leads_with(role: &Role, name: &str) -> bool {
    role.pattern(Statement::Leads).is_some_and(|pattern| pattern.captures(name))
}

/// A node takes part in the elections of its shard, even if it never wins one. A terminal may only be a client.
pub(super) fn on_start(role: &Role, ctx: &mut Ctx<'_>) {
    let node = ctx.id();
    let past = &ctx.shared.nodes[node.index()];
    if !past.has_ended() || !role.policy.is_terminal {
        ctx.run.facts.forget(node);
    } else if past.has_finished {
        let text = format!("the command of {node} had finished, so it does not run again");
        highlight("exits of servers", text, ctx);
    }
    if leads_with(role, "epoch") && !leads_with(role, "shard") && !role.policy.is_terminal {
        ctx.run.facts.leaders.campaigns(node, &role.shard, Source::Pattern);
    }
}

/// Some checks wait for a time, and a cluster that is stuck may have no steps of its own.
pub(super) fn next_look(ctx: &Ctx<'_>) -> Time {
    if !ctx.shared.set_up.has_terms {
        return Time::NEVER;
    }
    let deadlines = ctx.shared.settings.deadlines;
    let pause = LOOK.min(Span(deadlines.settle.0 / 8)).max(super::POLL);
    ctx.now() + deadlines.healed.since(ctx.true_now()) + pause
}

/// Returns the first group of a match that captures the placeholder with this name.
fn find_group<'l>(pattern: &Pattern, found: &Captures<'l>, name: &str) -> Option<Match<'l>> {
    let mut groups =
        pattern.regex.capture_names().flatten().filter(|group| is_capture(group, name));
    groups.find_map(|group| found.name(group))
}

/// Reads the value that a line decides, from the match of a pattern.
fn read_decision<'l>(
    line: &'l str,
    pattern: &Pattern,
    found: &Captures<'l>,
    ctx: &Ctx<'_>,
) -> Option<Decided<'l>> {
    let value = find_group(pattern, found, "value")?;

    // At the end of a pattern, the one word of {value} may only be the start of the value.
    let is_last = found.get(0).is_some_and(|all| all.end() == value.end());
    let is_open = is_last && pattern.text.contains("{value}");
    let text = if is_open { &line[value.start()..] } else { value.as_str() };
    let length = ctx.run.facts.decisions.proposals.typed_length(text).max(value.len());
    Some(Decided { value: &text[..length], rest: text[length..].trim_end() })
}

impl Supervisor {
    /// Matches a log line against the patterns of the node, and reports what each match states.
    pub(super) fn read_facts(&mut self, line: &str, ctx: &mut Ctx<'_>) {
        let role = self.role.clone();
        if role.policy.is_terminal || !role.patterns.is_empty() {
            ctx.shared.evidence.statements.on_line(self.id, line);
        }
        match self.copies.read(line, &role) {
            Line::Original => {}
            Line::Copy => return,
            Line::MaybeCopy => return ctx.run.unread_lines.add(self.id, MAYBE_COPY),
        }

        let mut has_led = false;
        let mut has_matched = false;
        for pattern in &role.patterns {
            let Some(found) = pattern.regex.captures(line) else { continue };
            let captured = &|name: &str| Some(find_group(pattern, &found, name)?.as_str());
            has_matched = true;
            self.on_match(pattern.statement, line, ctx);

            let shard = captured("shard").unwrap_or(&role.shard);
            match pattern.statement {
                Statement::Leads => {
                    has_led = true;
                    ctx.shared.evidence.names.on_leader(self.id);
                    if !pattern.captures("epoch") && names_epoch(line) {
                        ctx.run.notes.add(UNCAPTURED_EPOCH, None);
                    }
                    self.leads(shard, captured, ctx);
                }

                // A line that has matched `leads` does not also count as `follows`.
                Statement::Follows if has_led => {}
                Statement::Follows => self.follows(shard, captured, ctx),

                Statement::Decides | Statement::Applies => {
                    let Some(decided) = read_decision(line, pattern, &found, ctx) else { continue };
                    self.on_decision(pattern.statement, shard, decided, captured, ctx);
                }
                other => self.on_transaction(other, captured, ctx),
            }
        }

        // Remember a line that matches nothing, which may show that a pattern is mistyped.
        if !has_matched && !role.patterns.is_empty() {
            let now = ctx.true_now();
            ctx.shared.evidence.statements.other_lines.insert(self.id.index(), now);
        }
    }

    /// Records that the pattern of this statement has matched, which proves the set-up.
    fn on_match(&self, statement: Statement, line: &str, ctx: &mut Ctx<'_>) {
        ctx.run.facts.incarnations.on_fact(self.id);
        ctx.run.facts.subjects.on_line(line);
        if [Statement::Leads, Statement::Follows].contains(&statement) {
            ctx.run.facts.on_topic(self.id, Topic::Leaders);
        }

        let stated = &mut ctx.shared.evidence.statements;
        stated.has_met_fault |= ctx.shared.has_faults;
        if !stated.matched.contains(&statement) {
            stated.matched.push(statement);
        }
    }

    /// Reports the value of a line that has matched `decides` or `applies` to the checks.
    fn on_decision(
        &self,
        statement: Statement,
        shard: &str,
        decided: Decided<'_>,
        captured: Captured<'_>,
        ctx: &mut Ctx<'_>,
    ) {
        if statement == Statement::Applies {
            ctx.run.facts.applies(self.id, decided);
        } else {
            let slot = captured("slot").unwrap_or("1");
            ctx.shared.evidence.statements.slots.observe(slot, decided.value);
            ctx.run.facts.decides(self.id, shard, slot, decided);
        }
    }

    fn leads(&mut self, shard: &str, captured: Captured<'_>, ctx: &mut Ctx<'_>) {
        if let Some(name) = captured("leader") {
            self.past_mut(ctx.shared).name = Some(name.to_owned());
            ctx.shared.evidence.names.observe(self.id, name);
            ctx.run.facts.leaders.identify(name, self.id);
            ctx.shared.evidence.statements.unknown_leader.take_if(|unknown| unknown == name);
        }

        let named = captured("epoch");
        let violation =
            ctx.run.facts.leaders.leads(self.id, shard, named.unwrap_or_default(), Source::Pattern);
        ctx.run.facts.report(violation);

        let highest = ctx.shared.epoch;
        let own = self.epoch.filter(|_| self.epoch == highest);
        let epoch = named
            .and_then(|epoch| epoch.parse().ok())
            .or(own)
            .unwrap_or(highest.unwrap_or(0).saturating_add(1));
        if self.epoch.replace(epoch) != Some(epoch) {
            ctx.shared.epoch = highest.max(self.epoch);
            ctx.claim(Fact::Leads { epoch });
        }
    }

    fn follows(&mut self, shard: &str, captured: Captured<'_>, ctx: &mut Ctx<'_>) {
        let name = captured("leader").filter(|name| !NO_LEADER.contains(&&*name.to_lowercase()));
        let baseline = &ctx.run.facts.terms.baseline;
        let leader = name.and_then(|name| ctx.shared.resolve_leader(self.id, name, baseline));
        let leaders = &mut ctx.run.facts.leaders;
        match (name, leader) {
            (_, Some(leader)) if leader == self.id => return self.leads(shard, captured, ctx),
            _ if leads_with(&self.role, "shard") != captured("shard").is_some() => {}
            (Some(name), None) => {
                leaders.follows_name(self.id, shard, name);
                ctx.shared.evidence.statements.unknown_leader = Some(name.to_owned());
            }
            (_, leader) => leaders.follows(self.id, shard, leader, Source::Pattern),
        }
        self.step_down(ctx);
    }

    pub(super) fn step_down(&mut self, ctx: &mut Ctx<'_>) {
        if let Some(epoch) = self.epoch.take() {
            ctx.claim(Fact::Follows { epoch });
        }
    }

    /// Its process has ended.
    pub(super) fn lose_role(&mut self, ctx: &mut Ctx<'_>) {
        ctx.run.facts.forget(self.id);
        self.logged = Default::default();
        self.copies = Default::default();
        self.step_down(ctx);
    }
}
