//! The arguments that faults can have: their keys in scenario files, and the values that random faults get.

use super::{About, DiskLoss, Links, Messages, Sides, Targets};
use crate::time::{Chance, Span, SpanRange};
use std::ops::RangeInclusive;

/// An argument of a fault. Scenario files are read and written with it, and random faults draw its value.
#[derive(Debug)]
pub struct Argument<'a> {
    /// The key in scenario files.
    pub key: &'static str,
    /// What it means, in one sentence.
    pub about: &'static str,
    /// The current value.
    pub value: ArgumentValue<'a>,
}

/// The value of an argument, and the range from which random faults draw it.
#[derive(Debug)]
pub enum ArgumentValue<'a> {
    /// Nodes or clients that the fault hits. Random faults choose one.
    One(&'a mut Targets),
    /// Like `One`, but random faults sometimes choose several.
    Some(&'a mut Targets),
    /// Other nodes that the fault concerns. Optional.
    Others(&'a mut Targets),
    /// The sides of a cut.
    Sides(&'a mut Sides),
    /// Links.
    Links(&'a mut Links),
    /// Kinds of message. Optional.
    Kinds(&'a mut Vec<String>),
    /// The share of messages that the fault affects. Random faults draw it in percent.
    Rate(&'a mut Chance, RangeInclusive<u32>),
    /// Like `Rate`, but optional. Without it, the fault affects all messages.
    Share(&'a mut Chance, RangeInclusive<u32>),
    /// A length of time, drawn for each message. Random faults draw the range in milliseconds.
    Time(&'a mut SpanRange, RangeInclusive<u32>),
    /// Like `Time`, but optional. Random faults do not use it.
    Later(&'a mut Option<SpanRange>),
    /// How many times slower something is.
    Factor(&'a mut u32, RangeInclusive<u32>),
    /// What a disk keeps. Optional.
    Disk(&'a mut DiskLoss),
    /// How far a clock jumps, and whether it jumps backwards.
    Jump(&'a mut Span, &'a mut bool),
    /// How fast a clock runs, in parts per million. Random faults stay within what the protocol tolerates.
    Drift(&'a mut i32),
    /// The name of a Byzantine behaviour of the protocol. Optional.
    Lie(&'a mut Option<String>),
    /// The name of another version of a real server. Optional.
    Version(&'a mut Option<String>),
    /// The name of a command for a real server.
    Action(&'a mut String),
    /// One of these words, or a pattern for files if there are none. Optional.
    Text(&'a mut Option<String>, &'static [&'static str]),
}

impl ArgumentValue<'_> {
    /// Whether a scenario file may leave the argument out.
    pub fn is_optional(&self) -> bool {
        match self {
            ArgumentValue::Others(_)
            | ArgumentValue::Kinds(_)
            | ArgumentValue::Share(..)
            | ArgumentValue::Later(_)
            | ArgumentValue::Disk(_)
            | ArgumentValue::Version(_)
            | ArgumentValue::Text(..)
            | ArgumentValue::Lie(_) => true,
            ArgumentValue::One(_)
            | ArgumentValue::Some(_)
            | ArgumentValue::Sides(_)
            | ArgumentValue::Links(_)
            | ArgumentValue::Rate(..)
            | ArgumentValue::Time(..)
            | ArgumentValue::Factor(..)
            | ArgumentValue::Jump(..)
            | ArgumentValue::Action(_)
            | ArgumentValue::Drift(_) => false,
        }
    }
}

fn argument<'a>(key: &'static str, about: &'static str, value: ArgumentValue<'a>) -> Argument<'a> {
    Argument { key, about, value }
}

/// Nodes. Random faults choose one.
pub(super) fn one(nodes: &mut Targets) -> Argument<'_> {
    argument("nodes", "The nodes that the fault affects.", ArgumentValue::One(nodes))
}

/// Nodes. Random faults sometimes choose several.
pub(super) fn several(nodes: &mut Targets) -> Argument<'_> {
    argument("nodes", "The nodes that the fault affects.", ArgumentValue::Some(nodes))
}

pub(super) fn kept(disk: &mut DiskLoss) -> Argument<'_> {
    let about = "What survives on disk: all writes (`kept`), those before the last fsync (`synced`), these and some \
                 later ones (`torn`), or nothing (`wiped`).";
    argument("disk", about, ArgumentValue::Disk(disk))
}

pub(super) fn times(factor: &mut u32, drawn: RangeInclusive<u32>) -> Argument<'_> {
    let about = "The slowdown: with 10, everything takes ten times as long.";
    argument("factor", about, ArgumentValue::Factor(factor, drawn))
}

pub(super) fn between(sides: &mut Sides) -> Argument<'_> {
    let about = "`A | B`: no message passes between the sides. `A > B`: no message passes from A to B. A node on two \
                 sides reaches both.";
    argument("sides", about, ArgumentValue::Sides(sides))
}

/// The arguments that select messages, followed by others.
pub(super) fn messages<'a, const N: usize>(
    of: &'a mut Messages,
    more: [Argument<'a>; N],
) -> Vec<Argument<'a>> {
    let kinds = "The kinds of message, such as `vote`. Default: all, and the requests and replies of clients.";
    let links = on_links(&mut of.links);
    let kinds = argument("kinds", kinds, ArgumentValue::Kinds(&mut of.kinds));
    [links, kinds].into_iter().chain(more).collect()
}

pub(super) fn on_links(links: &mut Links) -> Argument<'_> {
    let about = "The links: `all`, `n1` for all links of a node, `A | B` for those between two sides, or `A > B` for \
                 one direction.";
    argument("links", about, ArgumentValue::Links(links))
}

pub(super) fn share(rate: &mut Chance, drawn: RangeInclusive<u32>) -> Argument<'_> {
    let about = "The share of messages that are affected.";
    argument("rate", about, ArgumentValue::Rate(rate, drawn))
}

pub(super) fn time<'a>(
    about: &'static str,
    by: &'a mut SpanRange,
    drawn: RangeInclusive<u32>,
) -> Argument<'a> {
    argument("by", about, ArgumentValue::Time(by, drawn))
}

pub(super) fn later(by: &mut Option<SpanRange>) -> Argument<'_> {
    let about = "How long after the original the copy arrives, chosen at random for each message. Such a copy also \
                 counts as delayed. Default: the copy takes as long as any message.";
    argument("by", about, ArgumentValue::Later(by))
}

pub(super) fn jump<'a>(by: &'a mut Span, back: &'a mut bool) -> Argument<'a> {
    let about = "How far the clock jumps; backwards if negative.";
    argument("by", about, ArgumentValue::Jump(by, back))
}

pub(super) fn drift(ppm: &mut i32) -> Argument<'_> {
    let about = "The drift in parts per million. The clock runs fast if it is positive, and slow if it is negative.";
    argument("ppm", about, ArgumentValue::Drift(ppm))
}

/// The arguments of Byzantine behaviour. `own` is the one that only this behaviour has.
pub(super) fn lying<'a>(
    nodes: &'a mut Targets,
    own: Option<Argument<'a>>,
    of: &'a mut About,
) -> Vec<Argument<'a>> {
    let to = "The receivers that are affected. Default: all.";
    let kinds = "The kinds of message that are affected. Default: all.";
    let rate = "The share of these messages that is affected. Default: 1, all of them.";
    let mut all = vec![argument("nodes", "The Byzantine nodes.", ArgumentValue::One(nodes))];
    all.extend(own);
    all.push(argument("to", to, ArgumentValue::Others(&mut of.to)));
    all.push(argument("kinds", kinds, ArgumentValue::Kinds(&mut of.kinds)));
    all.push(argument("rate", rate, ArgumentValue::Share(&mut of.rate, 10..=60)));
    all
}

pub(super) fn named(lie: &mut Option<String>) -> Argument<'_> {
    let about =
        "The kind of Byzantine message; `splitbrain explain PROTOCOL` lists them. Default: any.";
    argument("lie", about, ArgumentValue::Lie(lie))
}

pub(super) fn spoiled(clients: &mut Targets) -> Argument<'_> {
    argument("clients", "The clients.", ArgumentValue::Some(clients))
}

pub(super) fn rejected(at: &mut Targets) -> Argument<'_> {
    let about = "The nodes that reject the requests. Default: chosen at random for each seed.";
    argument("at", about, ArgumentValue::Others(at))
}

pub(super) fn patience(grace: &mut Option<SpanRange>) -> Argument<'_> {
    let about = "How long after SIGTERM a server is killed. Default: `\"10s\"`.";
    argument("grace", about, ArgumentValue::Later(grace))
}

pub(super) fn overtime(longer: &mut Option<SpanRange>) -> Argument<'_> {
    let about = "How much longer the message waits after the caller gives up or retries, so that a retry can \
                 overtake it. Default: `\"0s\"`.";
    argument("longer", about, ArgumentValue::Later(longer))
}

pub(super) fn version(to: &mut Option<String>) -> Argument<'_> {
    let about =
        "A name in `[server.versions]`, or `original`. Default: the version that is running.";
    argument("to", about, ArgumentValue::Version(to))
}

pub(super) fn action(run: &mut String) -> Argument<'_> {
    argument("run", "A name in `[server.actions]`.", ArgumentValue::Action(run))
}

pub(super) fn pattern(files: &mut Option<String>) -> Argument<'_> {
    let about = "A glob for the end of a path, such as `*.log` or `wal/*`. Default: any file.";
    argument("files", about, ArgumentValue::Text(files, &[]))
}

pub(super) fn program(process: &mut Option<String>) -> Argument<'_> {
    let about = "The file name of a program or script, such as `patroni`. Default: all processes of the server.";
    argument("process", about, ArgumentValue::Text(process, &[]))
}

pub(super) fn manner(how: &mut Option<String>) -> Argument<'_> {
    let about = "`flip` changes a bit, `zero` clears a sector, and `truncate` shortens the file. Default: `\"flip\"`.";
    argument("how", about, ArgumentValue::Text(how, &["flip", "zero", "truncate"]))
}

pub(super) fn choice(name: &mut Option<String>) -> Argument<'_> {
    let about = "The name that the code gives to `rarely`. Default: all choices.";
    argument("name", about, ArgumentValue::Text(name, &[]))
}

pub(super) fn often(rate: &mut Chance) -> Argument<'_> {
    let about = "The share of the calls that return true. Default: 1, all of them.";
    argument("rate", about, ArgumentValue::Share(rate, 10..=60))
}
