//! The machine of a node or client: its turns become packets, log lines and one timer.

use super::process::{Ctx, Stop, Wake};
use super::progress;
use super::roles::Start;
use crate::json::printable;
use crate::launch::output::{Lines, is_reason};
use crate::launch::{dump, threads};
use crate::workload::run;
use native::{Clocks, End, Host, Job, MOST_MEMORY, Machine, Turn};
use sim_core::logs::{self, Weight};
use sim_core::{NodeId, Time};
use sockets::Packet;
use std::collections::{BTreeMap, VecDeque};

/// Wall clocks start with the year 2025, so that the times in a log are those of the run.
const EPOCH: u64 = 1_735_689_600_000_000_000;
/// The most characters of a log line, and of one in the last output.
const LOGGED: usize = 4_000;
const QUOTED: usize = 300;
/// The number of lines that the last output has of the end, and of the beginning or from the reason of a crash on.
const LAST_LINES: usize = 8;
const FIRST_LINES: usize = 3;
/// The number of other lines that are kept to look for errors, and of the errors that are quoted from each end.
const KEPT: usize = 1_000;
const ERRORS: usize = 2;

pub struct Computer {
    id: NodeId,
    pub machine: Machine,
    /// What its wall clock adds to that of the world. Programs seed generators with the time, so no two are equal.
    epoch: u64,
    /// When the timer of the process expires.
    pub alarm: Time,
}

impl Computer {
    pub fn new(processors: Option<u32>, ctx: &mut Ctx) -> Result<Computer, Stop> {
        let clients = progress::with(|it| it.roles.clients.len() as u32);
        let mut machine = Machine::on_network(
            Host { id: ctx.id(), nodes: ctx.nodes(), clients, processors },
            ctx.rng().bits(),
        )?;
        machine.log_calls(dump::wants_calls());
        Ok(Computer {
            id: ctx.id(),
            machine,
            epoch: EPOCH + ctx.rng().below(100_000),
            alarm: Time::NEVER,
        })
    }

    pub fn spawn(&mut self, start: &Start, is_main: bool) -> Result<Job, Stop> {
        Ok(self.machine.spawn(&progress::with(|it| it.installed.command(start)), is_main)?)
    }

    pub fn turn(&mut self, ctx: &mut Ctx) -> Turn {
        let clocks = Clocks { now: ctx.now().0, wall: self.epoch.saturating_add(ctx.wall().0) };
        let mut turn = self.machine.turn(clocks, ctx.files());
        if turn.end.is_some() {
            // How far it came before a limit depends on the host, so nothing of it may reach the digest.
            ctx.files().wipe();
            (turn.packets, turn.wake) = Default::default();
        }
        for refusal in &turn.refusals {
            run::with(|run| run.notes.add(refusal, [ctx.id().to_string()]));
            ctx.log(format!("({} {refusal})", ctx.id()));
        }
        dump::write_calls(&self.id, &mut self.machine);
        dump::write_lines(&self.id, "packets", || {
            turn.packets.iter().map(|(to, packet)| whole(ctx.now(), *to, packet)).collect()
        });
        for (to, _) in turn
            .packets
            .iter()
            .filter(|(_, packet)| self.id.is_client() && packet.message().is_some())
        {
            run::with(|run| {
                run.clients.exchanges.entry(self.id).or_default().sent.insert(*to, ctx.now())
            });
        }
        turn.packets.drain(..).for_each(|(to, packet)| ctx.send(to, packet));
        self.wake_at(turn.wake.map_or(Time::NEVER, Time), ctx);
        turn
    }

    /// A timer that is too early costs one turn. Moving it would cost an effect in each step.
    pub fn wake_at(&mut self, at: Time, ctx: &mut Ctx) {
        if at < self.alarm {
            self.alarm = at;
            ctx.set_timer(Wake, at.since(ctx.now()));
        }
    }
}

/// Only the verdict shows whether a node hung, and the machines are gone by then.
impl Drop for Computer {
    fn drop(&mut self) {
        if !self.id.is_client() && !std::thread::panicking() {
            progress::with(|it| it.threads.insert(self.id, threads::describe(&self.machine)));
        }
    }
}

/// A packet with all its bytes.
fn whole(at: Time, to: NodeId, packet: &Packet) -> String {
    let bytes = packet.message().map(|message| format!(" \"{}\"", message.bytes.escape_ascii()));
    let (seconds, kind) = (at.0 as f64 / 1e9, Packet::KINDS[packet.kind()]);
    format!("{seconds:.6} {kind} to {to}, {packet}{}", bytes.unwrap_or_default())
}

/// How a program ended, as the rest of a sentence about it.
pub fn describe(end: &End) -> String {
    match end {
        End::Exited(code) => format!("exited with code {code}"),
        End::Crashed(why) => format!("crashed ({why})"),
        End::NeverWaits => "reached the limit of work without waiting".into(),
        End::OutOfMemory => format!("needed more than {} MiB of memory", MOST_MEMORY >> 20),
        End::TooMuchOutput => "reached the limit of output without waiting".into(),
    }
}

/// The output of one program.
#[derive(Default)]
pub struct Log {
    lines: Lines,
    count: usize,
    /// The kept lines, with their numbers. A wrong option comes before the usage, and a panic before the stacks.
    first: Vec<(usize, String)>,
    last: VecDeque<(usize, String)>,
}

impl Log {
    /// Adds the lines that these bytes finish to the trace, and returns them.
    pub fn add(&mut self, bytes: &[u8], ctx: &mut Ctx) -> Vec<String> {
        let lines = self.lines.add(bytes).unwrap_or_default();
        let lines =
            Vec::from_iter(lines.iter().map(|line| printable(&without_colours(line), LOGGED)));
        for line in &lines {
            self.count += 1;
            ctx.log(line.clone());
            // The stack of Java or Node.js would push its cause out.
            if line.trim_start().starts_with("at ") {
                continue;
            }
            if is_reason(line) || line.contains("panicked at ") {
                self.first.clear();
            }
            self.first.extend((self.first.len() < FIRST_LINES).then(|| (self.count, line.clone())));
            self.last.push_back((self.count, line.clone()));
            self.last.drain(..self.last.len().saturating_sub(KEPT));
        }
        lines
    }

    /// The end of a sentence about the program.
    pub fn last_output(&self) -> String {
        if self.last.is_empty() {
            return ". It wrote nothing".into();
        }
        let errors = Vec::from_iter(
            self.last.iter().filter(|(_, line)| logs::weight(line) == Weight::Error),
        );
        // Beside an error, the beginning is only a banner.
        let first = self
            .first
            .iter()
            .filter(|_| errors.is_empty() || self.first[0].0 > 1 || errors[0].0 == 1);
        let last =
            self.last.iter().rev().take(if errors.is_empty() { LAST_LINES } else { FIRST_LINES });
        let errors = errors.iter().take(ERRORS).chain(errors.iter().rev().take(ERRORS)).copied();
        let (mut text, mut next) = (". Its output:".to_owned(), 1);
        for (number, line) in BTreeMap::from_iter(
            first.chain(errors).chain(last).map(|(number, line)| (number, line)),
        ) {
            // Fingerprints leave out what stands in backticks.
            let gap = if *number == next { "" } else { "… " };
            text +=
                &format!("\n`{gap}{}`", printable(&logs::message(line), QUOTED).replace('`', "'"));
            next = number + 1;
        }
        text
    }
}

fn without_colours(line: &str) -> String {
    let mut parts = line.split("\x1b[");
    let start = parts.next().unwrap_or_default().to_owned();
    parts.fold(start, |text, part| {
        text + part
            .trim_start_matches(|c: char| c.is_ascii_digit() || c == ';')
            .strip_prefix('m')
            .unwrap_or(part)
    })
}
