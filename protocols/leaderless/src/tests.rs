//! Shows the checks a correct run in which one kind of effect is missing or changed.

use crate::clocks::Clocks;
use crate::clocks::properties::*;
use crate::dynamo::properties::*;
use crate::dynamo::{Dynamo, Record};
use crate::snapshots::ChandyLamport;
use crate::snapshots::properties::*;
use checkers::kit::Tampered;
use harness::{Protocol, described};
use sim_core::{Effect, Process};

/// Tests all invariants of a protocol.
type Checks<'a, P> = Tampered<'a, P, <P as Protocol>::Safety>;

#[test]
fn each_mechanism_of_dynamo_is_missed() {
    for (property, kind) in [
        (REQUESTS_ROUTED, "forward"),
        (REQUESTS_ROUTED, "alive"),
        (QUORUM_ROUNDS, "write"),
        (READS_REPAIR, "repair"),
        (BACKGROUND_WORK, "hashes"),
    ] {
        Checks::<Dynamo>::assert_finds_missing(&Default::default(), property, kind);
    }
}

fn dynamo(options: &str) -> <Dynamo as Process>::Config {
    serde_json::from_str(options).expect("valid options")
}

#[test]
fn pending_replicas_must_be_asked() {
    let config = dynamo(r#"{ "ring-changes": [{ "at": "1s", "join": "n5" }] }"#);
    Checks::<Dynamo>::assert_finds(&config, QUORUM_ROUNDS, &|effect| {
        let to = sim_core::context::Target::One(sim_core::NodeId(4));
        let Effect::Send { to: node, message } = effect else { return false };
        *node == to && Dynamo::KINDS[Dynamo::kind(message)] == "write"
    });
}

#[test]
fn options_that_exclude_each_other_are_refused() {
    for (options, advice) in [
        (r#""sloppy": true, "hint-window": "1s""#, "write hint-window"),
        (r#""sessions": true, "tombstones": "expire""#, "write sessions = false"),
        (r#""sloppy": true, "ring-changes": [{ "at": "1s", "join": "n4" }]"#, "strict quorums"),
        (r#""ring-changes": [{ "at": "1s", "join": "n0" }]"#, "either join or leave"),
        (
            r#""ring-changes": [{ "at": "1s", "join": "n1", "leave": "n2" }]"#,
            "either join or leave",
        ),
        (
            r#""ring-changes": [{ "at": "2s", "join": "n1" }, { "at": "1s", "join": "n2" }]"#,
            "out of order",
        ),
        (
            r#""ring-changes": [{ "at": "1s", "join": "n1" }, { "at": "2s", "join": "n1" }]"#,
            "twice in a row",
        ),
    ] {
        let complaint = described::complaint::<Dynamo>(&dynamo(&format!("{{ {options} }}")));
        assert!(complaint.is_some_and(|text| text.contains(advice)), "{options}");
    }
}

#[test]
fn fresh_reads_are_promised_only_where_they_hold() {
    for (options, is_promised) in [
        (r#""coordinator": "any", "hint-window": "1s""#, true),
        (r#""ring-changes": [{ "at": "1s", "leave": "n1" }], "auto-bootstrap": false"#, true),
        (r#""ring-changes": [{ "at": "1s", "join": "n1" }], "auto-bootstrap": false"#, false),
        (r#""tombstones": "expire""#, false),
        (r#""tombstones": "reap""#, false),
    ] {
        let promises = described::promises::<Dynamo>(&dynamo(&format!("{{ {options} }}")));
        assert_eq!(
            promises.iter().any(|one| one.property == FRESH_READS.name),
            is_promised,
            "{options}"
        );
    }
}

#[test]
fn versions_under_another_key_are_found() {
    for property in [VALID_VALUES, VERSIONS_STORED] {
        Checks::<Dynamo>::assert_finds(&Default::default(), property, &|effect| {
            if let Effect::Append { record: Record::Copy(key, _), .. } = effect {
                key.0 += 1;
            }
            false
        });
    }
}

#[test]
fn clocks_must_send_their_messages() {
    Checks::<Clocks>::assert_finds(&Default::default(), EVENTS_COUNTED, &|effect| {
        matches!(effect, Effect::Send { .. })
    });
}

#[test]
fn snapshots_need_their_channels_and_their_application() {
    let config = Default::default();
    Checks::<ChandyLamport>::assert_finds_missing(&config, RELIABLE_CHANNELS, "ack");
    Checks::<ChandyLamport>::assert_finds_missing(&config, APPLICATION_RUNS, "transfer");
}
