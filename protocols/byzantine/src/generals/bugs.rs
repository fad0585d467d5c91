//! Planted bugs of the Byzantine generals, which test the checkers.

use super::protocol::{IC1, IC2, PRESCRIBED_CHOICE};
use harness::planted_bugs;

planted_bugs! {
    OmOneRoundShort "om-one-round-short" [IC1 IC2] [Equivocate]
        "The generals decide after m rounds instead of m + 1.",
        "the lower bound of m + 1 rounds: Fischer and Lynch, \"A lower bound for the time to \
         assure interactive consistency\", 1982";
    OmMajorityWithoutOwn "om-majority-without-own" [PRESCRIBED_CHOICE IC1 IC2] [Equivocate]
        "A lieutenant leaves the order that he received himself out of the majority vote.",
        "a mistake in restatements of step 3 of OM(m)";
    OmMissingSkipped "om-missing-skipped" [PRESCRIBED_CHOICE IC1] [Silence]
        "A missing message is ignored instead of counted as \"retreat\".",
        "breaks assumption A3 and the default order in section 3 of the Byzantine generals paper";
    OmFlatVote "om-flat-vote" [PRESCRIBED_CHOICE IC1 IC2] [Equivocate]
        "All messages of the last round count in one majority vote, instead of in nested majority \
         votes.",
        "a common mistake in implementations; with m = 1 it makes no difference";
    OmPathNotAuthenticated "om-path-not-authenticated" [IC1 IC2] [Forge]
        "A general trusts the list of senders inside a message, without checking who sent the message.",
        "breaks assumption A2 in section 3 of the Byzantine generals paper";
    OmCommanderInSubmajority "om-commander-in-submajority" [PRESCRIBED_CHOICE IC1] [Equivocate]
        "The commander's order is counted a second time in the votes about what the lieutenants \
         reported.",
        "a mistake in the recursion: OM(m - 1) has one general fewer";
    SmNoRelayLast "sm-no-relay-last" [IC1] [Equivocate]
        "An order that is new in the second-to-last round is not forwarded.",
        "breaks step 2(B) of the algorithm with signed messages, SM(m)";
    SmChoiceByArrival "sm-choice-by-arrival" [PRESCRIBED_CHOICE IC1] [Equivocate]
        "A lieutenant that has received several orders obeys the first one.",
        "in section 4 of the Byzantine generals paper, the choice does not depend on the order of arrival";
}
