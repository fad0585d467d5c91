//! How a plan aims a fault at requests that only the run knows. It is a form of the event `crash-point`.

use super::CRASH_POINT;

/// How far a request has come. The end of a connection that has opened it is the *sender*, and the other its *peer*.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
#[allow(missing_docs)] // `STAGES` describes them
pub enum Stage {
    BeforeRequest,
    RequestSent,
    RequestRead,
    BeforeAnswer,
    AnswerSent,
    AnswerRead,
}

const STAGES: [(Stage, &str); 6] = [
    (Stage::BeforeRequest, "before it sends"),
    (Stage::RequestSent, "after it sends"),
    (Stage::RequestRead, "after it reads"),
    (Stage::BeforeAnswer, "before it answers"),
    (Stage::AnswerSent, "after it answers"),
    (Stage::AnswerRead, "after it gets the answer to"),
];

impl Stage {
    /// Whether the sender passes it, and not its peer.
    pub fn is_at_sender(self) -> bool {
        matches!(self, Stage::BeforeRequest | Stage::RequestSent | Stage::AnswerRead)
    }
}

/// Which requests get the faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Pick {
    /// One kind after the other.
    InTurn {
        /// Runs with successive rounds start at kinds that are far apart.
        round: u32,
        /// How many requests of a kind in a row.
        times: u32,
    },
    /// Those that an earlier fault seems to have caused.
    InRecovery,
    /// Those of a periodic job.
    Late {
        /// The number of the job's write at which they begin, or 0 for its first request.
        write: u32,
    },
}

const IN_TURN: &str = " the next kind of request (round ";
const IN_RECOVERY: &str = " a request of a recovery";
const LATE: &str = " a request of a periodic job (write ";

/// The event that a fault waits for.
pub fn event(stage: Stage, pick: Pick) -> String {
    let when = STAGES[stage as usize].1;
    match pick {
        Pick::InTurn { round, times } => format!("{CRASH_POINT} {when}{IN_TURN}{round}, {times}x)"),
        Pick::InRecovery => format!("{CRASH_POINT} {when}{IN_RECOVERY}"),
        Pick::Late { write } => format!("{CRASH_POINT} {when}{LATE}{write})"),
    }
}

/// The reverse of [`event`].
pub fn read(event: &str) -> Option<(Stage, Pick)> {
    let text = event.strip_prefix(CRASH_POINT)?.trim_start();
    let (stage, when) = STAGES.iter().find(|(_, when)| text.starts_with(when))?;
    let which = &text[when.len()..];
    if which == IN_RECOVERY {
        return Some((*stage, Pick::InRecovery));
    } else if let Some(write) = which.strip_prefix(LATE) {
        return Some((*stage, Pick::Late { write: write.strip_suffix(')')?.parse().ok()? }));
    }
    let (round, times) = which.strip_prefix(IN_TURN)?.strip_suffix("x)")?.split_once(',')?;
    let times = times.trim_start().parse().ok().filter(|times| *times > 0)?;
    Some((*stage, Pick::InTurn { round: round.parse().ok()?, times }))
}
