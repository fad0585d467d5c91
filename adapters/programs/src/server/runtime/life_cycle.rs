//! The states of a service, and the one function that changes them. Its supervisor reports the events, and carries out
//! the actions.

use crate::server::spec::policy::{Kind, Policy, Readiness, Then};
use native::End;
use sim_core::Span;

/// The pause before a program runs again.
pub(crate) const RETRY: Span = Span::secs(1);
/// Docker's first and longest pause, and the lifetime after which it begins with the first one again.
const PAUSES: (Span, Span) = (Span::millis(100), Span::secs(60));
const LONG_LIFE: Span = Span::secs(10);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum State {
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
    pub(crate) fn runs(self) -> bool {
        matches!(self, State::Starting | State::Ready | State::Stopping)
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Event {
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
    Retired,
}

/// The end of a server, with its circumstances.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Exit {
    pub status: Status,
    pub disk: Disk,
    /// Whether it came during the first start, where a wrong setting is the likely cause.
    pub is_at_start: bool,
    /// Whether the cluster may have removed its node.
    pub is_leaving: bool,
    /// Whether the service has never opened a port, and ends without any fault.
    pub ends_by_itself: bool,
    /// Its restarts so far, the pause before the last one, and how long it has run since.
    pub restarts: u32,
    pub last_pause: Span,
    pub incarnation: Span,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Status {
    Success,
    #[default]
    Failure,
    /// The shell could not find or execute a program.
    NotExecuted,
    Segfault,
}

impl Status {
    pub(crate) fn of(end: &End) -> Status {
        match end {
            End::Exited(0) => Status::Success,
            End::Exited(126 | 127) => Status::NotExecuted,
            _ => Status::Failure,
        }
    }
}

/// What a server has just met on its disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Disk {
    #[default]
    Sound,
    /// It was full, or a sync has failed.
    Failing,
    Damaged,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    Nothing,
    RunSetup,
    RunServer,
    Terminate,
    Kill,
    /// It has obeyed a stop, and starts when that is over.
    Rest,
    Complete,
    Restart(Span),
    /// To exit is a correct answer to a full or damaged disk, or to its removal, so it restarts.
    Excuse,
    StayDown,
    /// It is an optional job that has failed.
    Skip,
    /// The run ends, because no restart is left.
    Exhaust,
    /// The run ends with a violation.
    Fail,
    /// The run ends undecided.
    GiveUp,
}

pub(crate) fn next(policy: &Policy, state: State, event: Event) -> (State, Action) {
    use State::*;
    match (state, event) {
        (Ended, Event::UpgradeBegins) => (Waiting, Action::Nothing),
        (Ended, _) | (_, Event::Retired) => (Ended, Action::Nothing),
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

    // Some exits are decided by their circumstances. For the others, the policy says what follows.
    let then = match (exit.status, exit.disk) {
        (Status::Success, _) if is_job => return (State::Ended, Action::Complete),
        (Status::Success | Status::Failure, _) if exit.is_leaving => {
            return (State::Waiting, Action::Excuse);
        }
        (Status::Success, Disk::Sound) => policy.after_success,
        (Status::NotExecuted, Disk::Sound) if policy.is_job() && !policy.is_optional => {
            return (State::Waiting, Action::GiveUp);
        }
        // A wild pointer is no answer to an error.
        (_, Disk::Sound) | (Status::Segfault, Disk::Failing) => policy.after_failure,
        _ => return (State::Waiting, Action::Excuse),
    };

    match then {
        Then::Restart if policy.attempts.is_none_or(|max| exit.restarts < max) => {
            (State::Waiting, Action::Restart(pause(policy, exit)))
        }
        _ if policy.is_optional => (State::Ended, Action::Skip),
        Then::Restart => (State::Waiting, Action::Exhaust),
        _ if exit.is_at_start && !policy.is_job() => (State::Waiting, Action::GiveUp),
        Then::Fail => (State::Waiting, Action::Fail),
        Then::StayDown => (State::Ended, Action::StayDown),
    }
}

fn pause(policy: &Policy, exit: Exit) -> Span {
    if !policy.backs_off {
        RETRY
    } else if exit.incarnation >= LONG_LIFE {
        PAUSES.0
    } else {
        (exit.last_pause * 2).clamp(PAUSES.0, PAUSES.1)
    }
}

#[cfg(test)]
mod tests {
    use super::{Action::*, Event::*, State::*, *};
    use crate::server::spec::options::OnExit;
    use containers::compose::Restart as Docker;

    fn policy(on_exit: OnExit, restart: Option<Docker>) -> Policy {
        Policy::new(Readiness::Port, on_exit, restart)
    }

    #[test]
    fn each_event_leads_to_its_state() {
        let server = policy(OnExit::Fail, None);
        let job = policy(OnExit::Done, None);
        let checked = Policy { readiness: Readiness::HealthCheck, ..server };
        for (policy, state, event, result) in [
            (server, Waiting, Due { needs_setup: true }, (SettingUp, RunSetup)),
            (server, SettingUp, Sign(Readiness::Port), (SettingUp, Nothing)),
            (server, SettingUp, StopOrdered, (SettingUp, Nothing)),
            (server, SettingUp, SetupEnded, (Waiting, Nothing)),
            (server, Waiting, Due { needs_setup: false }, (Starting, RunServer)),
            (server, Starting, Sign(Readiness::Port), (Ready, Nothing)),
            (job, Starting, Sign(Readiness::Port), (Starting, Nothing)),
            (checked, Starting, Sign(Readiness::Port), (Starting, Nothing)),
            (checked, Starting, Sign(Readiness::HealthCheck), (Ready, Nothing)),
            (checked, Ready, CheckFailed, (Starting, Nothing)),
            (server, Ready, StopOrdered, (Stopping, Terminate)),
            (server, Ready, GraceOver, (Ready, Nothing)),
            (server, Stopping, Sign(Readiness::Port), (Stopping, Nothing)),
            (server, Stopping, StopOrdered, (Stopping, Nothing)),
            (server, Stopping, GraceOver, (Stopping, Kill)),
            (server, Stopping, Exited(Exit::default()), (Waiting, Rest)),
            (server, Ready, MachineLost, (Waiting, Nothing)),
            (job, Ended, MachineLost, (Ended, Nothing)),
            (job, Ended, UpgradeBegins, (Waiting, Nothing)),
        ] {
            assert_eq!(next(&policy, state, event), result, "{state:?} {event:?}");
        }
    }

    #[test]
    fn each_exit_has_its_action() {
        let server = policy(OnExit::Fail, None);
        let job = policy(OnExit::Done, None);
        let once = policy(OnExit::Fail, Some(Docker::No));
        let always = policy(OnExit::Restart, Some(Docker::Always));
        let twice =
            Policy { attempts: Some(2), ..policy(OnExit::Restart, Some(Docker::OnFailure)) };
        let failure = Exit::default();
        let ms = Span::millis;
        let [success, missing, segfault] = [Status::Success, Status::NotExecuted, Status::Segfault]
            .map(|status| Exit { status, ..failure });
        let early = Exit { is_at_start: true, ..failure };
        let finished = Exit { ends_by_itself: true, ..success };
        for (policy, exit, action) in [
            (server, failure, Fail),
            (server, finished, Fail),
            (server, early, GiveUp),
            (server, Exit { disk: Disk::Failing, ..failure }, Excuse),
            (server, Exit { disk: Disk::Failing, ..segfault }, Fail),
            (server, Exit { disk: Disk::Damaged, ..segfault }, Excuse),
            (policy(OnExit::StayDown, None), failure, StayDown),
            (policy(OnExit::Restart, None), early, Restart(RETRY)),
            (server, Exit { is_leaving: true, ..failure }, Excuse),
            (server, Exit { is_leaving: true, ..segfault }, Fail),
            (job, success, Complete),
            (job, early, Fail),
            (job, missing, GiveUp),
            (Policy { is_optional: true, ..job }, failure, Skip),
            (once, finished, Complete),
            (once, success, Fail),
            (always, finished, Restart(ms(100))),
            (always, Exit { last_pause: ms(400), ..failure }, Restart(ms(800))),
            (always, Exit { last_pause: ms(51_200), ..failure }, Restart(ms(60_000))),
            (
                always,
                Exit { last_pause: ms(400), incarnation: ms(10_000), ..failure },
                Restart(ms(100)),
            ),
            (twice, Exit { restarts: 1, ..failure }, Restart(ms(100))),
            (twice, Exit { restarts: 2, ..failure }, Exhaust),
            (twice, success, Fail),
        ] {
            assert_eq!(next(&policy, Ready, Exited(exit)).1, action, "{policy:?} {exit:?}");
        }
    }
}
