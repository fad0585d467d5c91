//! The steps and the processes of a run. Each execution of it gives them the same numbers.

use native::probe::{Address, Event, Inside, Memory};
use sim_core::{NodeId, Time};
use std::collections::BTreeMap;

/// The most bytes of a command line.
const LONGEST: u64 = 4_096;

/// A point in a run: the number of steps of nodes and faults that have ended.
pub(crate) type Moment = usize;

/// What a survey has found.
#[derive(Default)]
pub struct History {
    /// The time of each step.
    pub(super) moments: Vec<Time>,
    /// The nodes and clients that have machines, with their names.
    pub(super) nodes: BTreeMap<NodeId, String>,
    pub(super) incarnations: Vec<Incarnation>,
    /// The current life of each process.
    pub(super) alive: BTreeMap<(NodeId, i32), usize>,
    pub(super) incidents: Vec<Incident>,
}

/// The time in which one process runs one program.
pub(crate) struct Incarnation {
    pub node: NodeId,
    pub process: i32,
    pub executable: String,
    /// Its first and its last command line. Workers write their role there.
    pub command: String,
    pub title: String,
    arguments: Vec<u8>,
    /// The moments after which it starts and ends.
    pub start: Moment,
    pub end: Moment,
    /// The number of the first life that starts after its end.
    pub next: usize,
}

/// A point inside a step at which the stack explains something.
pub(crate) struct Incident {
    pub incarnation: usize,
    pub after: Moment,
    pub kind: Kind,
}

#[derive(PartialEq, Eq)]
pub(crate) enum Kind {
    /// With its signal.
    Crash(i32),
    /// With its code. A panic of Go or Rust ends like this.
    Exit(i32),
    /// The first violation of the rule with this name.
    Rule(String),
}

impl Incarnation {
    pub(crate) fn is_like(&self, other: &Incarnation) -> bool {
        (self.node, &self.executable, &self.command)
            == (other.node, &other.executable, &other.command)
    }

    /// Its id, and the start of its command line.
    pub(crate) fn name(&self) -> String {
        let command = self.title.replace(&format!("{}/", native::HERE), "");
        format!("process {} ({})", self.process, String::from_iter(command.chars().take(60)))
    }
}

impl Kind {
    /// The rest of a sentence about a process.
    pub(crate) fn describe(&self) -> String {
        match self {
            Kind::Crash(_) => "crashes".into(),
            Kind::Exit(code) => format!("exits with code {code}"),
            Kind::Rule(name) => format!("reports the violation of \"{name}\""),
        }
    }
}

fn arguments(memory: Memory, addresses: std::ops::Range<u64>) -> Vec<u8> {
    let length = addresses.end.saturating_sub(addresses.start).min(LONGEST);
    let mut bytes = memory.read(Address(addresses.start), length as usize).unwrap_or_default();
    // A title can be longer than the arguments were.
    if bytes.last().is_some_and(|byte| *byte != 0) {
        bytes.extend(memory.path(Address(addresses.start + length)).unwrap_or_default().bytes());
    }
    bytes
}

impl History {
    pub(super) fn now(&self) -> Moment {
        self.moments.len()
    }

    /// After all steps up to this time.
    pub(super) fn moment_at(&self, time: Time) -> Moment {
        self.moments.partition_point(|at| *at <= time)
    }

    /// The time of the step after a moment, or else of the last step so far.
    pub(super) fn time_after(&self, moment: Moment) -> Time {
        self.moments.get(moment).or(self.moments.last()).copied().unwrap_or_default()
    }

    fn end(&mut self, incarnation: usize) {
        (self.incarnations[incarnation].end, self.incarnations[incarnation].next) =
            (self.now(), self.incarnations.len());
    }

    /// Records the process of the thread that is about to run. Returns the number of its life: the time during which it
    /// runs one program.
    pub(super) fn on_slice(&mut self, node: NodeId, machine: Inside<'_>) -> usize {
        let (process, thread, _) = machine.thread(machine.current());
        let executable = machine.executable(process);
        let arguments = arguments(Memory(thread), machine.arguments(process));
        let text =
            || String::from_utf8_lossy(&arguments).replace(char::is_control, " ").trim().to_owned();

        // A known process keeps its life, even with a new title, until it executes another program.
        if let Some(&number) = self.alive.get(&(node, process)) {
            let incarnation = &mut self.incarnations[number];
            if incarnation.executable == executable {
                if incarnation.arguments != arguments {
                    incarnation.title = text();
                    incarnation.arguments = arguments;
                }
                return number;
            }
            self.end(number);
        }

        // Otherwise a new life begins.
        self.alive.insert((node, process), self.incarnations.len());
        self.incarnations.push(Incarnation {
            node,
            process,
            executable: executable.into(),
            command: text(),
            title: text(),
            arguments,
            start: self.now(),
            end: Moment::MAX,
            next: usize::MAX,
        });
        self.incarnations.len() - 1
    }

    /// Returns the number of the incident, if it is one.
    pub(super) fn on_event(
        &mut self,
        node: NodeId,
        process: i32,
        event: Event<'_>,
    ) -> Option<usize> {
        let incarnation = *self.alive.get(&(node, process))?;
        let kind = match event {
            Event::Ends => {
                self.end(incarnation);
                self.alive.remove(&(node, process));
                return None;
            }
            Event::Crashes(signal) => Kind::Crash(signal),
            Event::Fails(code) => Kind::Exit(code),
            Event::States(line) => Kind::Rule(programs::violated_rule(line)?),
        };
        if matches!(kind, Kind::Rule(_)) && self.incidents.iter().any(|known| known.kind == kind) {
            return None;
        }
        self.incidents.push(Incident { incarnation, after: self.now(), kind });
        Some(self.incidents.len() - 1)
    }
}
