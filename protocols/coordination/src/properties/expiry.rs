//! `timely-expiry`: each session has a timeout of its expiry, and none expires earlier in true time.

use super::DRIFT;
use super::oracle::Leases;
use super::report::Report;
use crate::properties::TIMELY_EXPIRY;
use sim_core::{NodeId, Span, Time, VecMap};

/// By session: its client, and when this client sent the last renewal that the log has executed.
#[derive(Default)]
pub(crate) struct Expiry(VecMap<u64, (NodeId, Time)>);

impl Expiry {
    /// A server has confirmed a renewal that was sent at this time, without the log.
    pub(crate) fn renew(&mut self, session: u64, sent: Time) {
        self.0.get_mut(&session).into_iter().for_each(|(_, last)| *last = sent.max(*last));
    }

    /// Judges the timeouts of the service after the log has executed a request that was sent at `report.now()`.
    pub(crate) fn observe(
        &mut self,
        sender: NodeId,
        leases: &mut Leases,
        timeouts: &[Span],
        report: &mut Report,
    ) {
        if let Some(session) = leases.renewed.take() {
            self.0.insert(session, (sender, report.now()));
            Self::judge_timeouts(leases, timeouts, report);
        }
        if let Some((session, expiry)) = leases.expired.take() {
            self.judge_expiry(session, expiry, report);
        }
    }

    /// Judges that the service has one timeout for each open session, with the right length.
    fn judge_timeouts(leases: &Leases, timeouts: &[Span], report: &mut Report) {
        let expiries = || leases.open.values().map(|(expiry, _)| expiry);
        let why = || {
            let right = list(&mut expiries());
            let actual = list(&mut timeouts.iter());
            format!(
                "the open sessions must expire after [{right}], but the service has the timeouts [{actual}]"
            )
        };
        report.judge(TIMELY_EXPIRY, expiries().ne(timeouts).then(why));
    }

    /// Judges that a session has not expired too early after its last renewal.
    fn judge_expiry(&self, session: u64, expiry: Span, report: &mut Report) {
        let Some(&(client, renewed)) = self.0.get(&session) else { return };
        report.highlight("expired sessions", client, session, |client, session| {
            format!("session {session} of {client} expires")
        });

        // A session must last as long as its expiry, less the drift that is allowed for the leader's clock.
        let lasted = report.now() - renewed;
        let is_early =
            u128::from(lasted.0) * u128::from(1_000_001 + DRIFT) < u128::from(expiry.0) * 1_000_000;
        let why = || {
            let lasted = lasted.short();
            format!("session {session} expired {lasted} after {client} had renewed it for {expiry}")
        };
        report.judge(TIMELY_EXPIRY, is_early.then(why));
    }
}

fn list(spans: &mut dyn Iterator<Item = &Span>) -> String {
    spans.map(Span::to_string).collect::<Vec<_>>().join(", ")
}
