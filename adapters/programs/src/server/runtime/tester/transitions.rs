//! What the tester does next. These functions decide, and the tester only finds the facts and acts.

use crate::server::spec::steps::Stage;
use native::End;

/// When a place for a command is free.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Situation {
    pub stage: Stage,
    pub period: Period,
    /// Whether no command runs, and the services are ready for this stage.
    pub may_proceed: bool,
    /// The first command of the stage that has yet to pass.
    pub pending: Option<usize>,
    /// The rounds of all drivers that are left.
    pub rounds: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Period {
    Start,
    Faults,
    Recovery,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    Wait,
    DrawDriver,
    Run(usize),
    PlanRound,
    /// None after the last stage.
    Enter(Option<Stage>),
}

pub(crate) fn next(now: Situation) -> Action {
    match (now.stage, now.period, now.pending) {
        (Stage::Drivers, Period::Start, _) => Action::Wait,
        (Stage::Drivers, Period::Faults, _) => Action::DrawDriver,
        _ if !now.may_proceed => Action::Wait,
        (_, _, Some(command)) => Action::Run(command),
        (Stage::First, ..) => Action::Enter(Some(Stage::Drivers)),
        (Stage::Drivers, ..) if now.rounds > 0 => Action::PlanRound,
        (Stage::Drivers, ..) => Action::Enter(Some(Stage::Eventually)),
        (Stage::Eventually, ..) => Action::Enter(Some(Stage::Finally)),
        (Stage::Finally, ..) => Action::Enter(None),
    }
}

/// What the scenario says about the way in which a driver has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tolerance {
    Never,
    AfterFault,
    Always,
}

/// What the end of a command means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    Passed,
    Repeat,
    Violation,
    /// With these two, the run cannot follow its scenario.
    MissingProgram,
    FailedPreparation,
}

pub(crate) fn ending(stage: Stage, end: &End, tolerance: Tolerance, has_faults: bool) -> Ending {
    match (end, stage, tolerance) {
        (End::Exited(0), ..) => Ending::Passed,
        (End::Exited(126 | 127), ..) => Ending::MissingProgram,
        (_, Stage::First, _) => Ending::FailedPreparation,
        (_, Stage::Eventually, _) | (_, Stage::Drivers, Tolerance::Always) => Ending::Repeat,
        (_, Stage::Drivers, Tolerance::AfterFault) if has_faults => Ending::Repeat,
        _ => Ending::Violation,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STAGES: [Stage; 4] = [Stage::First, Stage::Drivers, Stage::Eventually, Stage::Finally];

    #[test]
    fn no_stage_ends_before_its_commands_have_passed() {
        for stage in STAGES {
            for period in [Period::Start, Period::Faults, Period::Recovery] {
                let done = Situation { stage, period, may_proceed: true, pending: None, rounds: 0 };
                let ends = |now| matches!(next(now), Action::Enter(_));
                assert_eq!(ends(done), stage != Stage::Drivers || period == Period::Recovery);
                assert!(!ends(Situation { pending: Some(0), ..done }));
                assert!(!ends(Situation { may_proceed: false, ..done }));
                assert_eq!(ends(Situation { rounds: 1, ..done }), stage != Stage::Drivers);
            }
        }
    }

    #[test]
    fn a_scenario_tolerates_only_the_failures_of_drivers() {
        let all = |tolerance, has_faults| {
            STAGES.map(|stage| ending(stage, &End::Exited(1), tolerance, has_faults))
        };
        let with = |driver| [Ending::FailedPreparation, driver, Ending::Repeat, Ending::Violation];
        assert_eq!(all(Tolerance::Never, true), with(Ending::Violation));
        assert_eq!(all(Tolerance::AfterFault, false), with(Ending::Violation));
        assert_eq!(all(Tolerance::AfterFault, true), with(Ending::Repeat));
        assert_eq!(all(Tolerance::Always, false), with(Ending::Repeat));
    }
}
