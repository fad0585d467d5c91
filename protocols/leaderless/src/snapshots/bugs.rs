//! Planted bugs of the snapshot algorithm, which test the checkers.

common::planted_bugs! {
    RecordAfterMarker "record-after-marker" ["channel-states"] []
        "The application takes a step between the markers and the recording of its state.",
        "violates the marker-sending rule of Chandy and Lamport, TOCS 1985";
    MarkerAfterMessage "marker-after-message" ["consistent-cut"] []
        "The application takes a step between the recording of its state and the markers.",
        "violates the marker-sending rule";
    NoChannelRecord "no-channel-record" ["snapshot-total"] []
        "A snapshot ignores the messages in flight.",
        "violates the marker-receiving rule";
    SecondMarkerRerecords "second-marker-rerecords" ["consistent-cut"] []
        "A node records its state again at each marker.",
        "violates the marker-receiving rule";
    ConcurrentIdsMixed "concurrent-ids-mixed" ["channel-states"] []
        "A marker of one snapshot stops the recording of its channel for all snapshots.",
        "concurrent snapshots need separate recordings";
    NoMarkerBack "no-marker-back" ["snapshot-ends"] []
        "A node sends no marker to the initiator.",
        "violates the marker-sending rule";
    GrantInFlightIgnored "grant-in-flight-ignored" ["no-phantom-deadlock"] []
        "The deadlock detector counts a node as blocked although its grant is in a channel.",
        "a global state includes the channels";
    OnlyMutualWaits "only-mutual-waits" ["deadlock-detected"] []
        "The deadlock detector finds only cycles of two nodes.",
        "a cycle in the wait-for graph can have any length";
}
