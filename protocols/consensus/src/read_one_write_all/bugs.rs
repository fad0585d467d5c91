//! Planted bugs of read-one-write-all, which test the checkers.

use super::protocol::{EXACTLY_ONCE, LINEARIZABLE};
use harness::planted_bugs;

planted_bugs! {
    CommitBeforeAll "commit-before-all" [LINEARIZABLE] [Cut]
        "A write succeeds as soon as a majority has it, although a read asks only one copy.",
        "ignores R + W > N: Gifford, Weighted Voting, SOSP 1979";
    ReadDoesNotWait "read-does-not-wait" [LINEARIZABLE] []
        "A read does not wait for prepared writes, so it can miss a value that another read has \
         already returned.",
        "violates the rule for reads; the new-old inversion of Attiya, Bar-Noy and Dolev, JACM \
         1995";
    ReadPrepared "read-prepared" [LINEARIZABLE] []
        "A read returns a prepared write that other copies may not have received.",
        "a dirty read: Gray and Reuter, Transaction Processing, 1993, chapter 7";
    AckBeforeSync "ack-before-sync" [LINEARIZABLE] [Crash]
        "A copy acknowledges a write before the write is on its disk.",
        "robustmq #2039; compare ZOOKEEPER-4646";
    RetryWrittenAgain "retry-written-again" [EXACTLY_ONCE LINEARIZABLE] [Loss]
        "A write that the client retries is executed a second time.",
        "no client sessions: Ongaro's thesis, section 6.3";
}
