//! The store together with the payment database that its clients use.
//!
//! A run has one service. The log replicates only the operations of the store; the database is a client.

use super::store::{Store, StoreOp, StoreReply};
use crate::resources::payments::{Paid, Pay, PaymentOps, Payments};
use serde::Serialize;

pub(super) type Context = sim_core::ClientContext<EtcdService>;

/// What one correct copy of the store and one of the database would do.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct EtcdService {
    pub(super) store: Store,
    pub(super) payments: Payments,
}

/// An operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum EtcdOp {
    /// An operation of the store.
    Store(StoreOp),
    /// A payment.
    Pay(Pay),
}

/// A reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum EtcdReply {
    /// A reply of the store.
    Store(StoreReply),
    /// The result of a payment.
    Paid(Paid),
}

impl PaymentOps for EtcdService {
    fn payment(op: &EtcdOp) -> Option<&Pay> {
        if let EtcdOp::Pay(pay) = op { Some(pay) } else { None }
    }
    fn paid(paid: Paid) -> EtcdReply {
        EtcdReply::Paid(paid)
    }
}
