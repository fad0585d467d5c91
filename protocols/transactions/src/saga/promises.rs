//! The properties that sagas promise.

use checkers::properties;
use sim_core::Property;

pub(super) const SAGA_ATOMICITY: Property = Property::safety(
    "saga-atomicity",
    "a saga either completes all steps or undoes those that it did",
);
pub(super) const STEPS_ONCE: Property =
    Property::safety("steps-once", "each step and each compensation takes effect at most once");
pub(super) const UNDO_WHAT_WAS_DONE: Property = Property::safety(
    "undo-what-was-done",
    "only completed steps are undone, and they are not done again",
);
pub(super) const REVERSE_ORDER: Property = Property::safety(
    "reverse-order",
    "steps run one after another and are undone in reverse order",
);
pub(super) const NO_RETURN_PAST_PIVOT: Property = Property::safety(
    "no-return-past-pivot",
    "no step is undone after the pivot, the point of no return",
);
pub(super) const MESSAGE_IFF_STATE: Property = Property::safety(
    "message-iff-state",
    "a service reports only transactions that are on its disk",
);
pub(super) const ORDER_PER_KEY: Property =
    Property::safety("order-per-key", "events about one item are handled in their original order");
pub(super) const TRUTHFUL_OUTCOMES: Property = Property::safety(
    "truthful-outcomes",
    "the outcome that a client receives is final and correct",
);
pub(super) const CONSERVATION: Property =
    Property::safety("conservation", "money and stock add up whenever no saga is in progress");
pub(super) const NEVER_NEGATIVE: Property =
    Property::safety("never-negative", "no balance and no stock is ever negative");
pub(super) const MARKS_EXCLUDE: Property = Property::safety(
    "marks-exclude",
    "only the saga that holds a semantic lock changes the locked data",
);
pub(super) const SAGAS_END: Property =
    Property::liveness("sagas-end", "every saga that starts also ends");
pub(super) const OUTBOX_DRAINS: Property = Property::liveness(
    "outbox-drains",
    "every committed event is acknowledged or becomes a dead letter",
);
pub(super) const LOCKS_RELEASED: Property =
    Property::liveness("locks-released", "no semantic lock remains after its saga has ended");
pub(super) const LIVE_AGAIN: Property = properties::LIVE_AGAIN.means(
    "after all faults have healed, the cluster completes new requests within the time limit",
);
