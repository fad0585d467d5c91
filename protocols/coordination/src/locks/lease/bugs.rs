//! Planted bugs of lease leadership.

use crate::properties::{FENCED, MUTUAL_EXCLUSION, POWERED_OFF_FIRST, WRITES_AGAIN};

common::planted_bugs! {
    ExpiryFromAck "expiry-from-ack" [MUTUAL_EXCLUSION] [Cut]
        "The leader counts its lease from the answer, and not from its request.",
        "breaks a rule in Ongaro's thesis, figure 6.3";
    NoDriftMargin "no-drift-margin" [MUTUAL_EXCLUSION] [Cut ClockDrift]
        "The leader relies on the whole lease, although its clock may run slower than the grantor's.",
        "breaks a rule in Ongaro's thesis, section 6.4.1";
    AbsoluteDeadline "absolute-deadline" [MUTUAL_EXCLUSION] [Cut]
        "The grantor sends the end of the lease as a time of day, and the leader compares it with its own clock.",
        "etcd #13294 explains why a lease has a length and no deadline";
    GrantorForgets "grantor-forgets" [MUTUAL_EXCLUSION] [Crash]
        "After a restart, the grantor grants the lease at once, although the last one may still run.",
        "breaks a rule in Gray and Cheriton, \"Leases\", 1989";
    TokenNotStored "token-not-stored" [FENCED] [Crash Pause]
        "The storage keeps the newest fencing token only in memory.",
        "breaks a rule in Kleppmann, \"How to do distributed locking\", 2016";
    AsksOnce "asks-once" [WRITES_AGAIN] [Cut]
        "A candidate does not ask for the lease again if its request was not answered.",
        "breaks the rule that a lease can be taken after it has expired";
    TakeoverUnconfirmed "takeover-unconfirmed" [POWERED_OFF_FIRST] [Pause]
        "If the power switch does not answer in time, the grantor names a new leader anyway.",
        "breaks the rule that a takeover waits until fencing has succeeded";
    SwitchConfirmsEarly "switch-confirms-early" [POWERED_OFF_FIRST] [Pause]
        "The power switch confirms an order when it arrives, and cuts the power later.",
        "breaks the rule that a fence agent reports success only when the power is off";
}
