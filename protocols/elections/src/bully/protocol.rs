//! Bully as a `Protocol`: its promises, sizes and time limits.

use super::Bully;
use super::config::Variant;
use super::invariants::Invariants;
use checkers::properties;
use harness::conduct::OneLeader;
use harness::promise::SYNCHRONOUS;
use harness::{ClosedForm, Configured, Description, Protocol};
use sim_core::fault::FaultKind;
use sim_core::{Property, Span};

pub(super) use crate::properties::*;

pub(super) const TRUTHFUL_ANSWERS: Property = properties::TRUTHFUL_ANSWERS
    .means("clients hear only of leaders that really led in the named epoch");
pub(super) const BULLIES: Property =
    Property::safety("bullies", "a node replies to every ELECTION message from a lower node");
pub(super) const ONE_ELECTION_AT_A_TIME: Property = Property::safety(
    "one-election-at-a-time",
    "a node that runs an election does not start a second one",
);
pub(super) const BOUNDED_WAIT: Property = Property::safety(
    "bounded-wait",
    "after an OK, a node waits for the new leader only until a timeout",
);
pub(super) const SAME_COORDINATOR: Property = Property::safety(
    "same-coordinator",
    "nodes outside an election always agree on the coordinator",
);
pub(super) const SAME_TASK: Property =
    Property::safety("same-task", "working nodes with the same coordinator have the same task");

/// Further promises of the textbook variant. The original variant has neither ELECTION nor OK messages.
const TEXTBOOK: &[Property] = &[BULLIES, ONE_ELECTION_AT_A_TIME, BOUNDED_WAIT];
/// Further promises of the original variant.
const ORIGINAL: &[Property] = &[SAME_COORDINATOR, SAME_TASK];

const CLOSED_FORMS: &[ClosedForm] = &[ClosedForm {
    measure: "messages-per-election",
    formula: "n² + n - 2",
    of: |n| (n * n + n).saturating_sub(2),
    about: "the first election, which every node starts: one ELECTION message and one OK for \
            each pair of nodes, and two announcements from the highest node to each other \
            node, if all delays are equal",
}];

impl Protocol for Bully {
    type Safety = Invariants;

    fn about() -> &'static str {
        "leader election: the highest live node leads (Garcia-Molina, 1982); textbook and original \
         variant"
    }

    /// Describes what Bully promises, how the simulator checks it, and which clusters it supports.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;
        let is_textbook = config.variant == Variant::Textbook;

        Description::<Self>::new()
            // Most promises need a network that delivers every message in time.
            .promise(SYNCHRONOUS, &[LEADERS_AGREE, HIGHEST_LEADS, NO_LOWER_LEADER])
            .promise(SYNCHRONOUS, &[TRUTHFUL_ANSWERS, LIVE_AGAIN])
            .promise_if(is_textbook, SYNCHRONOUS, TEXTBOOK)
            .promise_if(!is_textbook, SYNCHRONOUS, ORIGINAL)
            // Nodes store nothing, and a leader keeps announcing itself.
            .promise(
                &Vec::from_iter(FaultKind::BASIC.into_iter().filter(|kind| !kind.is_lie())),
                &[LEADER_AGAIN],
            )
            .check(ONE_LEADER, |_, _| Box::<OneLeader>::default())
            .duties::<super::duties::Duties>()
            // A message and its answer must fit into `answer`.
            .max_delay(Span((config.answer.0 / 2).saturating_sub(1)), "answer")
            // A property is judged only if it applies to the variant, and if the run has put it to the test.
            .without(&[CATCH_UP])
            .only_if(is_textbook, TEXTBOOK)
            .only_if(!is_textbook, ORIGINAL)
            .only_when(|setup| setup.clients.is_some(), &[TRUTHFUL_ANSWERS])
            .evidence_from("campaigns", &[BULLIES, ONE_ELECTION_AT_A_TIME, BOUNDED_WAIT])
            .evidence_from("leads", &[NO_LOWER_LEADER, TRUTHFUL_ANSWERS, SAME_COORDINATOR])
            .evidence_from("leads", &[SAME_TASK])
            // The cluster: one live node is enough for an election.
            .closed_forms(CLOSED_FORMS)
            .nodes(1..=100)
            .nodes_to_tolerate(|faults| faults.saturating_add(1))
            .can_make_progress(|nodes| nodes.live().count() > 0)
            .recovery_time(|_| (config.settling() * 2 + Span::secs(1)).in_tenths())
            // The checks compare the leaders only after the time for an election and a heartbeat.
            .time_after_recovery(|_| config.settling() + config.heartbeat + Span::millis(100))
            .timeouts(&[("silence", config.silence), ("answer", config.answer)])
            .timeouts_in_trips(&[
                ("answer", 1..=1),
                ("coordinator", 2..=2),
                ("heartbeat", 1..=1),
                ("silence", 2..=2),
            ])
            .shortest_timer(config.answer.min(config.heartbeat))
            // The options and the planted bugs.
            .validate(validate)
            .bugs(|config| &mut config.bugs)
    }
}

fn validate(config: Configured<'_, Bully>) -> Option<String> {
    let min = |span: Span| span < Span::millis(1);
    let delay = Span(config.answer.0 / 2);
    common::first_complaint(&[
        (min(config.answer), "answer must be at least 1ms"),
        (min(config.heartbeat), "heartbeat must be at least 1ms"),
        (
            config.coordinator < config.answer + delay,
            "coordinator must be at least 1.5 times answer: the higher node first waits for replies itself, and \
             then its announcement takes up to half of that time",
        ),
        (
            config.silence < config.heartbeat + delay,
            "silence must be at least heartbeat plus half of answer (the longest message delay); otherwise a \
             live leader counts as dead",
        ),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bully::Config;
    use harness::described;
    use harness::promise::{Promise, table};

    #[test]
    fn the_table_lists_the_promises_of_both_variants() {
        let original = Config { variant: Variant::Original, ..Config::default() };
        let mut promised = described::promises::<Bully>(&original);
        let is_textbooks =
            |promise: &Promise| TEXTBOOK.iter().any(|it| it.name == promise.property);
        promised.extend(
            described::promises::<Bully>(&Config::default()).into_iter().filter(is_textbooks),
        );
        table::assert_says(include_str!("PROMISES.md"), &promised);
    }

    #[test]
    fn each_variant_promises_only_what_applies_to_it() {
        let promises = |variant, property: &str| {
            let config = Config { variant, ..Config::default() };
            described::promises::<Bully>(&config).iter().any(|promise| promise.property == property)
        };
        assert!(ORIGINAL.iter().all(|property| !promises(Variant::Textbook, property.name)));
        assert!(TEXTBOOK.iter().all(|property| !promises(Variant::Original, property.name)));
    }

    #[test]
    fn time_limits_must_allow_for_message_delays() {
        let tight = Config {
            answer: Span::millis(20),
            coordinator: Span::millis(30),
            silence: Span::millis(60),
            ..Config::default()
        };
        assert_eq!(described::complaint::<Bully>(&tight), None);
        let short = Config { coordinator: Span::millis(29), ..tight.clone() };
        assert!(
            described::complaint::<Bully>(&short).is_some_and(|why| why.starts_with("coordinator"))
        );
        let short = Config { silence: Span::millis(59), ..tight };
        assert!(
            described::complaint::<Bully>(&short).is_some_and(|why| why.starts_with("silence"))
        );
    }
}
