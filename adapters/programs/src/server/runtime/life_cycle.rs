//! The states of a service, and the one function that changes them. Its supervisor reports the events, and carries out
//! the actions.

use crate::server::spec::policy::{Kind, Policy, Readiness, Then};
use native::End;
use sim_core::Span;

/// The pause before a program runs again.
pub const RETRY: Span = Span::secs(1);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum State {
    /// For its time, for other services, or for the end of a fault.
    #[default]
    Waiting,
    SettingUp,
    /// It runs, but is not ready, or not any more.
    Starting,
    Ready,
    /// It has got SIGTERM.
    Stopping,
    /// It is a job that has ended, or a server that stays down.
    Ended,
}

impl State {
    /// Whether its server has a process.
    pub fn runs(self) -> bool {
        matches!(self, State::Starting | State::Ready | State::Stopping)
    }
}

#[derive(Clone, Copy, Debug)]
pub enum Event {
    /// It need not wait any longer.
    Due {
        needs_setup: bool,
    },
    SetupEnded,
    /// What can make it ready has happened.
    Sign(Readiness),
    CheckFailed,
    StopOrdered,
    GraceOver,
    Exited(Exit),
    /// Its machine has crashed, or all its processes were killed.
    MachineLost,
    UpgradeBegins,
}

/// The end of a server, with its circumstances.
#[derive(Clone, Copy, Debug, Default)]
pub struct Exit {
    pub status: Status,
    pub disk: Disk,
    /// Whether it came during the first start, where a wrong setting is the likely cause.
    pub is_at_start: bool,
    /// Whether the service has never opened a port, and ends without any fault.
    pub ends_by_itself: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Status {
    Success,
    #[default]
    Failure,
    /// The shell could not find or execute a program.
    NotExecuted,
    Segfault,
}

impl Status {
    pub fn of(end: &End) -> Status {
        match end {
            End::Exited(0) => Status::Success,
            End::Exited(126 | 127) => Status::NotExecuted,
            _ => Status::Failure,
        }
    }
}

/// What a server has just met on its disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Disk {
    #[default]
    Sound,
    /// It was full, or a sync has failed.
    Failing,
    Damaged,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Nothing,
    RunSetup,
    RunServer,
    Terminate,
    Kill,
    /// It has obeyed a stop, and starts when that is over.
    Rest,
    Complete,
    Restart(Span),
    /// To exit is a correct answer to a full or damaged disk, so it restarts.
    Excuse,
    StayDown,
    /// The run ends with a violation.
    Fail,
    /// The run ends undecided.
    GiveUp,
}

pub fn next(policy: &Policy, state: State, event: Event) -> (State, Action) {
    use State::*;
    match (state, event) {
        (Ended, Event::UpgradeBegins) => (Waiting, Action::Nothing),
        (Ended, _) => (Ended, Action::Nothing),
        (_, Event::MachineLost) | (SettingUp, Event::SetupEnded) => (Waiting, Action::Nothing),
        (Waiting, Event::Due { needs_setup: true }) => (SettingUp, Action::RunSetup),
        (Waiting, Event::Due { needs_setup: false }) => (Starting, Action::RunServer),
        (Starting, Event::Sign(Readiness::Port)) if policy.is_job() => (Starting, Action::Nothing),
        (Starting, Event::Sign(sign)) if sign == policy.readiness => (Ready, Action::Nothing),
        (Ready, Event::CheckFailed) => (Starting, Action::Nothing),
        (Starting | Ready, Event::StopOrdered) => (Stopping, Action::Terminate),
        (Starting | Ready, Event::Exited(exit)) => after_exit(policy, exit),
        (Stopping, Event::GraceOver) => (Stopping, Action::Kill),
        (Stopping, Event::Exited(_)) => (Waiting, Action::Rest),
        _ => (state, Action::Nothing),
    }
}

fn after_exit(policy: &Policy, exit: Exit) -> (State, Action) {
    let is_job = policy.is_job() || policy.kind == Kind::ServerOrJob && exit.ends_by_itself;
    let then = match (exit.status, exit.disk) {
        (Status::Success, _) if is_job => return (State::Ended, Action::Complete),
        (Status::Success, Disk::Sound) => policy.after_success,
        (Status::NotExecuted, Disk::Sound) if policy.is_job() => {
            return (State::Waiting, Action::GiveUp);
        }
        // A wild pointer is no answer to an error.
        (_, Disk::Sound) | (Status::Segfault, Disk::Failing) => policy.after_failure,
        _ => return (State::Waiting, Action::Excuse),
    };
    match then {
        Then::Restart => (State::Waiting, Action::Restart(RETRY)),
        _ if exit.is_at_start && !policy.is_job() => (State::Waiting, Action::GiveUp),
        Then::Fail => (State::Waiting, Action::Fail),
        Then::StayDown => (State::Ended, Action::StayDown),
    }
}
