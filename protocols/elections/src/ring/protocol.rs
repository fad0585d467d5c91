//! Ring elections as a `Protocol`: promises, sizes and time limits.

use super::Ring;
use super::config::Algorithm;
use super::invariants::Invariants;
use harness::conduct::OneLeader;
use harness::promise::SYNCHRONOUS;
use harness::{ClosedForm, Configured, Description, Protocol, Setup};
use sim_core::fault::FaultKind;
use sim_core::{CompactSort, Property, SettingWarning, Span};

pub(super) use crate::properties::*;

pub(super) const BOUNDED_HOPS: Property =
    Property::safety("bounded-hops", "no message goes around the ring more than twice");
pub(super) const LIST_ONCE: Property =
    Property::safety("list-once", "an election message lists each node once, in ring order");
pub(super) const SMALLER_SWALLOWED: Property =
    Property::safety("smaller-swallowed", "a node never forwards a candidate with a lower number");
pub(super) const OWN_NAME_ONCE: Property = Property::safety(
    "own-name-once",
    "a node in an election does not nominate itself a second time",
);
pub(super) const LATER_ELECTION_STANDS: Property = Property::safety(
    "later-election-stands",
    "a node never returns to the leader of an earlier election",
);
pub(super) const BOUNDED_WAIT: Property =
    Property::safety("bounded-wait", "every wait for an election or a new leader has a timeout");

const CLOSED_FORMS: &[ClosedForm] = &[ClosedForm {
    measure: "messages-per-election",
    formula: "2n²",
    of: |n| 2 * n * n,
    about: "the first election, which every node starts: each list goes around the ring once, \
            and then its result does",
}];

impl Protocol for Ring {
    type Safety = Invariants;

    fn about() -> &'static str {
        "leader election on a ring, by a list of live nodes (Tanenbaum and van Steen) or by Chang and Roberts (1979)"
    }

    /// Describes what ring elections promise, how the simulator checks it, and which clusters they support.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;
        let algorithm = options.algorithm;

        Description::<Self>::new()
            // The promises need a network that delivers every message in time.
            .promise(SYNCHRONOUS, &[LEADERS_AGREE, HIGHEST_LEADS, NO_LOWER_LEADER, BOUNDED_HOPS])
            .promise(SYNCHRONOUS, &[LIST_ONCE, SMALLER_SWALLOWED, OWN_NAME_ONCE])
            .promise(SYNCHRONOUS, &[LATER_ELECTION_STANDS, BOUNDED_WAIT, LIVE_AGAIN])
            // Late or lost acknowledgements can multiply the messages until they flood the ring.
            .promise(&[SYNCHRONOUS, &[FaultKind::Cut]].concat(), &[LEADER_AGAIN])
            .check(ONE_LEADER, |_, _| Box::<OneLeader>::default())
            .duties::<super::duties::Duties>()
            // A message and its acknowledgement must fit into `answer`.
            .max_delay(Span((config.answer.0 / 2).saturating_sub(1)), "answer")
            // A property is judged only if it applies to the algorithm, and if the run has put it to the test.
            .without(&[CATCH_UP])
            .only_if(algorithm == Algorithm::List, &[LIST_ONCE])
            .only_if(algorithm == Algorithm::ChangRoberts, &[SMALLER_SWALLOWED, OWN_NAME_ONCE])
            .evidence_from("campaigns", &[BOUNDED_HOPS, LIST_ONCE, SMALLER_SWALLOWED])
            .evidence_from("campaigns", &[OWN_NAME_ONCE, BOUNDED_WAIT])
            .evidence_from("leads", &[NO_LOWER_LEADER, LATER_ELECTION_STANDS])
            // The cluster: one live node is enough for an election.
            .closed_forms(CLOSED_FORMS)
            .nodes(1..=100)
            .nodes_to_tolerate(|faults| faults.saturating_add(1))
            .can_make_progress(|nodes| nodes.live().count() > 0)
            .recovery_time(|settings| {
                (config.settling(settings.nodes) * 2 + Span::secs(1)).in_tenths()
            })
            // The checks compare the leaders only after the time for an election and a heartbeat.
            .time_after_recovery(|settings| {
                config.settling(settings.nodes) + config.heartbeat + Span::millis(100)
            })
            .timeouts(&[("silence", config.silence), ("answer", config.answer)])
            .timeouts_in_trips(&[("answer", 1..=1), ("heartbeat", 1..=1), ("silence", 2..=2)])
            .shortest_timer(config.answer.min(config.heartbeat))
            // The options and the planted bugs.
            .validate(validate)
            .warnings(warnings)
            .bugs(|config| &mut config.bugs)
    }
}

fn warnings(setup: &Setup<'_, Ring>) -> Vec<SettingWarning> {
    let mut used = setup.config.order.clone();
    used.retain(|number| (1..=setup.settings.nodes).contains(number));
    let changed =
        || SettingWarning::changed("order", format!("{used:?}"), "the other nodes do not exist");
    (used != setup.config.order).then(changed).into_iter().collect()
}

fn validate(config: Configured<'_, Ring>) -> Option<String> {
    let min = |span: Span| span < Span::millis(1);
    let mut order = config.order.clone();
    order.compact_sort_by(Ord::cmp);
    let is_odd = order.windows(2).any(|pair| pair[0] == pair[1]) || order.first() == Some(&0);
    common::first_complaint(&[
        (is_odd, "order must contain node numbers from 1, each at most once"),
        (min(config.answer), "answer must be at least 1ms"),
        (min(config.heartbeat), "heartbeat must be at least 1ms"),
        (
            config.silence < config.heartbeat + Span(config.answer.0 / 2),
            "silence must be at least heartbeat plus half of answer (the longest message delay); otherwise a \
             live leader counts as dead",
        ),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ring::Config;
    use harness::described;
    use harness::promise::table;

    #[test]
    fn the_table_lists_the_promises_of_the_code() {
        table::assert_says(
            include_str!("PROMISES.md"),
            &described::promises::<Ring>(&Config::default()),
        );
    }

    #[test]
    fn an_order_contains_each_node_at_most_once() {
        let complaint = |order: &[u32]| {
            described::complaint::<Ring>(&Config { order: order.to_vec(), ..Config::default() })
        };
        assert_eq!(complaint(&[3, 1, 2]), None);
        assert!(complaint(&[1, 1]).is_some() && complaint(&[0]).is_some());
    }
}
