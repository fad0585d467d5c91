//! Follows an execution, and passes its events to the tools.
//!
//! | module | its job |
//! |---|---|
//! | `history` `plan` | the steps and the processes of a run; where the tools act |
//! | `process` `sysroot` | the mappings and libraries of a process; a folder in which gdb finds them |
//! | `stacks` | the functions of a thread, for reports |
//! | `cores` `core_file` | which core files are written; their format |
//! | `exec` | a command on a copy of a machine |
//! | `gdb` | the debugger |

mod core_file;
mod cores;
mod exec;
mod gdb;
mod history;
mod plan;
mod process;
mod stacks;
mod sysroot;

pub use gdb::check as check_gdb;
pub use history::History;

use crate::{Request, Seen};
use native::Machine;
use native::probe::{Event, Inside, Probe, STACKS, Stop, Tracee};
use plan::Plan;
use programs::{Scene, Watcher};
use sim_core::{NodeId, Time};
use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// Lets the reports on crashes and hangs name functions.
pub fn show_stacks() {
    let _ = STACKS.set(stacks::describe);
}

/// Calls `run`, whose job must be recorded. Its programs do not see the folder `dump`.
pub fn survey(dump: Option<&Path>, run: &mut dyn FnMut()) -> History {
    follow(State { hidden: dump.map(Path::to_owned), ..State::default() }, false, run).history
}

/// A survey that also acts, except with gdb. It has seen nothing if something did not work, or if the run needed
/// several executions.
pub fn look_at_once(request: &Request, run: &mut dyn FnMut()) -> (History, Option<Seen>) {
    let state = State { hidden: request.dump.clone(), plan: Plan::of(request), ..State::default() };
    let State { history, seen, executions, .. } = follow(state, false, run);
    (history, Some(seen).filter(|seen| seen.errors.is_empty() && executions == 1))
}

/// Calls `run`, which must repeat the run of the survey, in one execution.
///
/// # Errors
///
/// If the run has no such node or process. `run` is not called then.
pub fn look(history: &History, request: &Request, run: &mut dyn FnMut()) -> Result<Seen, String> {
    let gdb = plan::check(history, request)?.map(|route| gdb::Session::new(route, request));
    let plan = Plan::of(request);
    let state = State { hidden: request.dump.clone(), plan, gdb, ..State::default() };
    let State { mut seen, gdb, .. } = follow(state, true, run);
    seen.errors.extend(gdb.and_then(|session| session.finish().err()));
    Ok(seen)
}

fn follow(state: State, repeats: bool, run: &mut dyn FnMut()) -> State {
    let state = Rc::new(RefCell::new(state));
    programs::watch(Rc::new(RunWatcher(state.clone())), repeats, run);
    state.take()
}

#[derive(Default)]
struct State {
    /// It gets files during or between the executions.
    hidden: Option<PathBuf>,
    /// That of this execution so far.
    history: History,
    plan: Plan,
    gdb: Option<gdb::Session>,
    seen: Seen,
    executions: u32,
    /// The time of the current event.
    now: Time,
}

impl State {
    /// Writes the core files and runs the command.
    fn stop(&mut self, time: Time, scene: &dyn Scene) {
        let State { history, plan, seen, .. } = self;
        let node = match plan::node(history, &plan.request) {
            Ok(node) => node,
            Err(why) => return seen.errors.push(why),
        };
        if let Some(cores) = &plan.cores {
            cores.write_all(scene, history, node, seen);
        }
        if let Some((node, command)) = node.zip(plan.request.exec.as_ref()) {
            match exec::run(scene, node, time, command) {
                Ok(text) => seen.outputs.push(text),
                Err(why) => seen.errors.push(format!("--exec at {}: {why}", time.short())),
            }
        }
    }
}

struct RunWatcher(Rc<RefCell<State>>);

impl Watcher for RunWatcher {
    fn on_start(&self) {
        let state = &mut *self.0.borrow_mut();
        (state.history, state.now) = Default::default();
        state.executions += 1;
    }

    fn on_machine(&self, node: NodeId, machine: &mut Machine) {
        let state = &mut *self.0.borrow_mut();
        state.history.nodes.insert(node, node.to_string());
        if let Some(folder) = &state.hidden {
            machine.hide(&folder.to_string_lossy());
        }
        // A probe slows each slice, and a command alone needs no processes.
        let Request { exec, dump, gdb, .. } = &state.plan.request;
        if exec.is_none() || dump.is_some() || gdb.is_some() {
            machine.attach(Rc::new(MachineProbe(self.0.clone(), node)));
        }
    }

    fn on_moment(&self, at: Time, scene: &dyn Scene) {
        let State { history, gdb, .. } = &mut *self.0.borrow_mut();
        history.moments.push(at);
        if let Some(session) = gdb {
            session.on_moment(scene, history);
        }
    }

    fn on_time(&self, next: Time, scene: &dyn Scene) {
        let state = &mut *self.0.borrow_mut();
        while let Some(time) = state.plan.stops.pop_if(|time| *time < next) {
            state.stop(time, scene);
        }
        state.now = next;
    }

    fn on_end(&self, end: Time, scene: &dyn Scene) {
        let state = &mut *self.0.borrow_mut();
        while let Some(time) = state.plan.stops.pop() {
            state.stop(if time == Time::NEVER { end } else { time }, scene);
        }
    }
}

struct MachineProbe(Rc<RefCell<State>>, NodeId);

impl Probe for MachineProbe {
    fn run(&self, machine: Inside<'_>, thread: Tracee) -> Stop {
        let State { history, gdb, .. } = &mut *self.0.borrow_mut();
        let incarnation = history.on_slice(self.1, machine);
        match gdb {
            Some(session) => session.run(machine, incarnation, history),
            None => thread.run(),
        }
    }

    fn observe(&self, machine: Inside<'_>, process: i32, event: Event<'_>) {
        let State { history, plan, gdb, seen, now, .. } = &mut *self.0.borrow_mut();
        let Some(incident) = history.on_event(self.1, process, event) else { return };
        if plan.may_explain(history, incident, *now)
            && let Some(cores) = &plan.cores
        {
            cores.on_incident(machine, incident, history, seen);
        }
        if let Some(session) = gdb {
            session.on_incident(machine, incident, history);
        }
    }
}
