//! The rate limit. `within-limit`: a window admits at most its permits. `no-needless-wait`: it refuses a request only
//! if they are taken.

use super::{Call, CallResult, Check, Note, Observation, Report, Run};
use crate::properties::{NO_NEEDLESS_WAIT, WITHIN_LIMIT};
use sim_core::{NodeId, VecMap};

#[derive(Default)]
pub(crate) struct Rate {
    window: u64,
    admitted: u32,
    /// The requests for a permit of this window that the service has not refused.
    taken: u32,
    /// By client: the window of its last read.
    asked: VecMap<NodeId, u64>,
}

impl Rate {
    /// Counts a request that a client admits, and judges that the window has a permit for it.
    fn admit(&mut self, client: NodeId, run: &Run, report: &mut Report) {
        let limit = run.load.permits;
        let period = run.load.period;
        self.admitted += 1;
        let count = self.admitted;
        report.complete(true);
        report.count("throttled", false);

        let why = || {
            format!(
                "{client} sent request {count} in a window of {period}, but the limit is {limit}"
            )
        };
        report.judge(WITHIN_LIMIT, (count > limit).then(why));
        report.judge(NO_NEEDLESS_WAIT, None);

        if count == limit {
            report.highlight("full windows", client, limit.into(), |client, limit| {
                format!("{client} uses permit {limit}, the last of this window")
            });
        }
    }

    /// Judges that a client refuses a request only if all permits are taken.
    fn refuse(&self, client: NodeId, limit: u32, report: &mut Report) {
        report.count("throttled", true);
        let taken = self.taken;
        let why = || {
            format!(
                "{client} refused a request although only {taken} of {limit} permits were taken"
            )
        };
        report.judge(NO_NEEDLESS_WAIT, (taken < limit).then(why));
    }
}

impl Check for Rate {
    /// Counts the permits of the current window, and judges each request that a client admits or refuses.
    fn observe(
        &mut self,
        client: NodeId,
        seen: Observation<'_>,
        run: &mut Run,
        report: &mut Report,
    ) {
        // Reset the counts in a new window, which starts with all of its permits.
        let window = report.now().0 / run.load.period.0;
        if window > self.window {
            self.window = window;
            self.admitted = 0;
            self.taken = 0;
        }

        let is_in_time = self.asked.get(&client) == Some(&self.window);
        match seen {
            // A client reads, and then asks for a permit. This counts only if both are in the same window.
            Observation::Result(Call::Get(..), ..) => _ = self.asked.insert(client, self.window),
            Observation::Call(Call::Edit(..)) if is_in_time => self.taken += 1,
            Observation::Result(Call::Edit(..), _, CallResult::Conflict) if is_in_time => {
                self.taken -= 1
            }
            Observation::Result(Call::Edit(..), _, CallResult::Done) if !is_in_time => {
                run.progress.setback(client)
            }

            Observation::Note(Note::Admits(..)) => self.admit(client, run, report),
            Observation::Note(Note::Throttles) => self.refuse(client, run.load.permits, report),
            _ => {}
        }
    }
}
