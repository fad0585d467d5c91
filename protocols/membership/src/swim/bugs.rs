//! Planted bugs of SWIM, which test the checkers.

use crate::properties::*;

harness::planted_bugs! {
    NoIndirectProbe "no-indirect-probe" [INDIRECT_PROBES] [Loss]
        "A member suspects a silent target without asking other members to probe it.",
        "DAOS-11274";
    RelayAlwaysAcks "relay-always-acks" [CRASHES_DETECTED] [Crash]
        "A relay acknowledges a probe before the target has answered.",
        "breaks the rule in section 3.1 of the SWIM paper";
    AckNotRecorded "ack-not-recorded" [JUSTIFIED_SUSPICION] []
        "A response cancels the ping's timeout, but the probe still fails at the end of the period.",
        "breaks the rule in section 3.1 of the SWIM paper";
    ShuffleEachPeriod "shuffle-each-period" [BOUNDED_PROBE_GAP] []
        "A member shuffles its list before each probe, instead of once per round.",
        "breaks the rule in section 4.3 of the SWIM paper";
    SuspectIsDead "suspect-is-dead" [TIME_TO_REFUTE] [Pause]
        "One failed probe declares a member dead, although suspicion is on.",
        "breaks the rule in section 4.2 of the SWIM paper";
    SuspicionSurvivesRejoin "suspicion-survives-rejoin" [TIME_TO_REFUTE] [Pause]
        "The timer of a refuted suspicion keeps running, and ends a later suspicion of the same member too early.",
        "DAOS-19148";
    RefuteNotGreater "refute-not-greater" [MEMBERS_REJOIN] [Pause]
        "A member refutes with the incarnation number of the accusation instead of a higher one.",
        "breaks the override rules of SWIM, section 4.2";
    RestartIgnoresPast "restart-ignores-past" [MEMBERS_REJOIN] [Crash]
        "A member restarts with incarnation 0, and does not refute accusations with higher numbers.",
        "compare NodeDB #243: a restart at incarnation 0";
    OthersRaiseIncarnation "others-raise-incarnation" [OWN_INCARNATION] [Loss]
        "A member that hears from a suspect raises the suspect's incarnation number itself.",
        "breaks the rule in section 4.2 of the SWIM paper";
    AliveOverridesEqual "alive-overrides-equal" [UPDATE_ORDER] [Loss]
        "An old `alive` overrides an accusation with the same incarnation number.",
        "compare Habitat #5571";
    DeadKeepsIncarnation "dead-keeps-incarnation" [UPDATE_ORDER] [Cut]
        "Newer accusations of a dead member are ignored, so an older `alive` can revive it.",
        "al8n/memberlist #197";
    DeadNeverContacted "dead-never-contacted" [MEMBERS_REJOIN] [Cut]
        "Members never contact dead members, so the sides of a long partition stay apart.",
        "breaks the reconnection in HashiCorp's memberlist and Serf";
    NoGossipRounds "no-gossip-rounds" [UPDATES_SPREAD] [Crash]
        "Updates travel only on probes, although `fanout` asks for rounds of gossip.",
        "breaks the gossip in HashiCorp's memberlist";
    TimeoutIsPeriod "timeout-is-period" [PROBE_PACE] []
        "A member waits a whole period for a response, which leaves no time for indirect probes.",
        "breaks the rule in section 3.1 of the SWIM paper";
    NoTcpPing "no-tcp-ping" [TCP_FALLBACK] [Loss]
        "A member only asks relays, although `tcp-pings` asks for a second ping over TCP.",
        "breaks the fallback ping in HashiCorp's memberlist";
    TcpAnswerIgnored "tcp-answer-ignored" [JUSTIFIED_SUSPICION] [Loss]
        "A member suspects a target that has answered over TCP.",
        "breaks the fallback ping in HashiCorp's memberlist";
    JoinsOnce "joins-once" [JOINS_SPREAD] [Cut]
        "A joining node contacts its seed member only once, and stays alone if this fails.",
        "breaks a rule of retry-join in HashiCorp's Serf";
    LeftNeverReturns "left-never-returns" [JOINS_SPREAD] []
        "A node that rejoins does not override the entry that says it has left.",
        "breaks the refutation in HashiCorp's memberlist";
    LeavesSilently "leaves-silently" [PLANNED_CHANGES] []
        "A node stops without announcing that it leaves, so the others declare it dead.",
        "breaks a rule of Leave in HashiCorp's memberlist";
    LeftCopiedAsSuspect "left-copied-as-suspect" [LEAVES_SPREAD] [Cut]
        "An exchange of lists treats a member that has left like a dead one.",
        "compare Serf #510: push-pull did not repair a missed leave";
    DeadListedAsLeft "dead-listed-as-left" [TRUTHFUL_LEAVES] [Crash]
        "In a group with joins or leaves, the end of a suspicion marks the suspect as left instead of dead.",
        "breaks a rule of deadNode in HashiCorp's memberlist";
}
