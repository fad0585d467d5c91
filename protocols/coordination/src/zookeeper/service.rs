//! The tree of ZooKeeper together with the payment database that its clients use.

use super::tree::{Tree, TreeOp, TreeReply};
use crate::resources::payments::{Paid, Pay, PaymentOps, Payments};
use serde::Serialize;

pub(super) type Context = sim_core::ClientContext<ZooKeeperService>;

/// What one correct copy of the tree and one of the database would do.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct ZooKeeperService {
    pub(super) tree: Tree,
    pub(super) payments: Payments,
}

/// An operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum ZooKeeperOp {
    /// An operation of the tree.
    Tree(TreeOp),
    /// A payment.
    Pay(Pay),
}

/// A reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum ZooKeeperReply {
    /// A reply of the tree.
    Tree(TreeReply),
    /// The result of a payment.
    Paid(Paid),
}

impl PaymentOps for ZooKeeperService {
    fn payment(op: &ZooKeeperOp) -> Option<&Pay> {
        if let ZooKeeperOp::Pay(pay) = op { Some(pay) } else { None }
    }
    fn paid(paid: Paid) -> ZooKeeperReply {
        ZooKeeperReply::Paid(paid)
    }
}
