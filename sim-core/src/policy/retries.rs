//! How long a client waits before it tries again.

use crate::{Rng, Span, SpanRange};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Exponential backoff. These options belong to `[clients]`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Backoff {
    /// How long a client waits after a failed request or attempt. The wait starts at the lower end of this range, and
    /// doubles after each failure, up to the upper end. By default, there is no backoff.
    pub backoff: Option<SpanRange>,
    /// If true, each `backoff` wait is chosen at random between zero and its full length (full jitter), so that clients
    /// do not all retry at once.
    pub jitter: bool,
}

impl Backoff {
    /// The pause after this many failures in a row, from 1. None without backoff.
    pub fn pause(&self, failures: u32, rng: &mut Rng) -> Option<Span> {
        let SpanRange { from, to } = self.backoff?;
        let full = Span(from.0.saturating_mul(1 << failures.saturating_sub(1).min(63))).min(to);
        let min = if self.jitter { Span::micros(1).min(full) } else { full };
        Some(SpanRange { from: min, to: full }.draw(rng))
    }
}

/// How the client library of a product connects to its servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Reconnect {
    /// The pause before it tries the next server.
    pub pause: SpanRange,
    /// An additional pause when it has tried all servers.
    pub after_round: Span,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_the_limit_and_jitter_spreads_them() {
        let rng = &mut Rng::named(1, 1);
        let backoff = Some(SpanRange::millis(100, 500));
        let plain = Backoff { backoff, jitter: false };
        let pauses = [1, 2, 3, 4, 200].map(|failures| plain.pause(failures, rng).unwrap());
        assert_eq!(pauses, [100, 200, 400, 500, 500].map(Span::millis));
        let jittered = Backoff { backoff, jitter: true };
        let pauses: Vec<Span> = (0..1_000).filter_map(|_| jittered.pause(3, rng)).collect();
        let early = pauses.iter().filter(|pause| **pause < Span::millis(200)).count();
        assert!((450..550).contains(&early) && pauses.iter().all(|one| *one <= Span::millis(400)));
        assert_eq!(Backoff::default().pause(1, rng), None);
    }
}
