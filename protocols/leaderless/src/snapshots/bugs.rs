//! Planted bugs of the snapshot algorithm, which test the checkers.

use super::properties::*;

harness::planted_bugs! {
    RecordAfterMarker "record-after-marker" [CHANNEL_STATES] []
        "The application takes a step after the markers are sent, but before its state is recorded.",
        "violates the marker-sending rule of Chandy and Lamport, TOCS 1985";
    MarkerAfterMessage "marker-after-message" [CONSISTENT_CUT] []
        "The application takes a step after its state is recorded, but before the markers are sent.",
        "violates the marker-sending rule";
    NoChannelRecord "no-channel-record" [SNAPSHOT_TOTAL] []
        "A snapshot ignores the messages in flight.",
        "violates the marker-receiving rule";
    SecondMarkerRerecords "second-marker-rerecords" [CONSISTENT_CUT] []
        "A node records its state again at each marker.",
        "violates the marker-receiving rule";
    ConcurrentIdsMixed "concurrent-ids-mixed" [CHANNEL_STATES] []
        "A marker of one snapshot stops the recording of its channel for all snapshots.",
        "concurrent snapshots need separate recordings";
    NoMarkerBack "no-marker-back" [SNAPSHOT_ENDS] []
        "A node sends no marker to the initiator.",
        "violates the marker-sending rule";
    GrantInFlightIgnored "grant-in-flight-ignored" [NO_PHANTOM_DEADLOCK] []
        "The deadlock detector counts a node as blocked although the grant of its lock is in flight.",
        "a global state includes the channels";
    OnlyMutualWaits "only-mutual-waits" [DEADLOCK_DETECTED] []
        "The deadlock detector finds only cycles of two nodes.",
        "a cycle in the wait-for graph can have any length";
}
