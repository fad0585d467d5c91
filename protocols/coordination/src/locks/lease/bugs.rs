//! Planted bugs of lease leadership.

use crate::properties::{FENCED, MUTUAL_EXCLUSION, POWERED_OFF_FIRST, WRITES_AGAIN};

harness::planted_bugs! {
    ExpiryFromAck "expiry-from-ack" [MUTUAL_EXCLUSION] [Cut]
        "The leader measures its lease from the grantor's response, instead of from its own request.",
        "breaks a rule in Ongaro's thesis, figure 6.3";
    NoDriftMargin "no-drift-margin" [MUTUAL_EXCLUSION] [Cut ClockDrift]
        "The leader relies on the full lease time, although its clock may run slower than the grantor's.",
        "breaks a rule in Ongaro's thesis, section 6.4.1";
    AbsoluteDeadline "absolute-deadline" [MUTUAL_EXCLUSION] [Cut]
        "The grantor sends the end of the lease as a time of day, and the leader compares it with its own clock.",
        "etcd #13294 explains why a lease has a length and no deadline";
    GrantorForgets "grantor-forgets" [MUTUAL_EXCLUSION] [Crash]
        "After a restart, the grantor grants a new lease at once, although the previous one may still be valid.",
        "breaks a rule in Gray and Cheriton, \"Leases\", 1989";
    TokenNotStored "token-not-stored" [FENCED] [Crash Pause]
        "The storage keeps the newest fencing token only in memory.",
        "breaks a rule in Kleppmann, \"How to do distributed locking\", 2016";
    AsksOnce "asks-once" [WRITES_AGAIN] [Cut]
        "A candidate does not ask for the lease again if its request got no response.",
        "breaks the rule that a lease can be taken after it has expired";
    TakeoverUnconfirmed "takeover-unconfirmed" [POWERED_OFF_FIRST] [Pause]
        "If the power switch does not respond in time, the grantor names a new leader anyway.",
        "breaks the rule that a leader change waits until fencing has succeeded";
    SwitchConfirmsEarly "switch-confirms-early" [POWERED_OFF_FIRST] [Pause]
        "The power switch confirms a command as soon as it arrives, and powers the node off only later.",
        "breaks the rule that a fence agent reports success only when the power is off";
}
