//! The order saga with the steps create, charge, reserve, ship and confirm.

use super::Saga;
use super::layout::Layout;
use super::steps::{Kind, Sagas, Step, Steps, Why};
use checkers::model::orders::{self, OrderOp, OrderReply, Orders, Rejection};
use sim_core::observe::FaultPhase;
use sim_core::words::join;
use sim_core::{FaultStep, Highlight, Invariant, NodeId, Nodes, VecMap, Violation};
use smallvec::SmallVec;

/// The numbers of the shop's services.
const ORDERS: u32 = 0;
const PAYMENTS: u32 = 1;
const STOCK: u32 = 2;
const SHIPPING: u32 = 3;
const NAMES: [&str; orders::SERVICES] = ["order", "payment", "stock", "shipping"];

/// Names the services of a node at its first fault, for the timeline of the run. What clients see needs no check: each
/// question goes to a single service.
#[derive(Clone, Debug, Default)]
pub struct Hosts {
    layout: Option<Layout>,
    named: VecMap<NodeId, Highlight>,
}

impl Invariant<Saga<Orders>> for Hosts {
    const PROPERTIES: &'static [&'static str] = &[];

    fn check(
        &mut self,
        nodes: &Nodes<Saga<Orders>>,
        step: &sim_core::Step<'_, Saga<Orders>>,
    ) -> Result<(), Violation> {
        self.layout = self.layout.or_else(|| nodes.process(step.machine).map(Saga::layout));
        Ok(())
    }

    fn fault(&mut self, _: &Nodes<Saga<Orders>>, step: &FaultStep<'_>) {
        let (Some(layout), FaultPhase::Starts) = (self.layout, step.phase) else { return };
        for node in step.hit {
            let own = (0..).zip(NAMES).filter(|(service, _)| layout.host(*service) == *node);
            let names: Vec<String> = own.map(|(_, name)| name.to_owned()).collect();
            if !names.is_empty() && !self.named.contains_key(node) {
                let plural = if names.len() > 1 { "s" } else { "" };
                let text = format!("{node} hosts the {} service{plural}", join(&names));
                self.named.insert(
                    *node,
                    Highlight { at: step.at, text, kind: "service hosts hit by a fault" },
                );
            }
        }
    }

    fn highlights(&self) -> Vec<Highlight> {
        self.named.values().cloned().collect()
    }
}

/// The steps create, charge and reserve can be undone. Shipping cannot, so it is the pivot. After it, the
/// order only has to be confirmed.
impl Sagas for Orders {
    const SERVICES: Option<u32> = Some(orders::SERVICES as u32);
    const SERVICE_NAMES: &'static [&'static str] = &NAMES;
    const STEP_NAMES: &'static [&'static str] = &[
        "create the order",
        "charge the payment",
        "reserve the stock",
        "ship",
        "confirm the order",
    ];
    type Views = Hosts;

    fn steps(op: &OrderOp, _: u32) -> Steps {
        let step = |service, kind| Step { service, kind };
        match op {
            OrderOp::Place(_) => Steps::from([
                step(ORDERS, Kind::Compensatable),
                step(PAYMENTS, Kind::Compensatable),
                step(STOCK, Kind::Compensatable),
                step(SHIPPING, Kind::Pivot),
                step(ORDERS, Kind::Retriable),
            ]),
            _ => Steps::new(),
        }
    }

    fn allows(&self, op: &OrderOp, step: u32) -> bool {
        matches!(op, OrderOp::Place(order) if self.allows(order, step))
    }

    fn execute(&mut self, op: &OrderOp, step: u32) {
        if let OrderOp::Place(order) = op {
            self.execute(order, step);
        }
    }

    fn compensate(&mut self, op: &OrderOp, step: u32) {
        if let OrderOp::Place(order) = op {
            self.compensate(order, step);
        }
    }

    /// The order itself, the customer's money, or the article's stock. Other sagas never change a parcel.
    fn touches(op: &OrderOp, step: u32) -> Option<u64> {
        let OrderOp::Place(order) = op else { return None };
        match step {
            1 | 5 => Some(order.order),
            2 => Some(order.customer.into()),
            3 => Some(order.article.into()),
            _ => None,
        }
    }

    fn aggregate(op: &OrderOp, step: u32) -> u64 {
        let OrderOp::Place(order) = op else { return 0 };
        match step {
            1 | 5 => order.order,
            2 => order.customer.into(),
            _ => order.article.into(),
        }
    }

    fn asks(op: &OrderOp, _: u32) -> SmallVec<[u32; 1]> {
        let service = if matches!(op, OrderOp::Stock { .. }) { STOCK } else { ORDERS };
        SmallVec::from([service])
    }

    fn look(&self, op: &OrderOp, _: u32, _: u32) -> OrderReply {
        self.look(op)
    }

    fn looks_at(op: &OrderOp, _: u32, _: u32) -> Vec<u64> {
        match *op {
            OrderOp::Stock { article } => vec![article.into()],
            OrderOp::Status { order } => vec![order],
            OrderOp::Place(_) => Vec::new(),
        }
    }

    fn gather(_: &OrderOp, _: u32, parts: Vec<OrderReply>) -> Option<OrderReply> {
        parts.into_iter().next()
    }

    fn completed(_: &OrderOp) -> OrderReply {
        OrderReply::Completed
    }

    fn rejected(_: &OrderOp, step: u32, why: Why) -> OrderReply {
        let why = match why {
            Why::Refused => Orders::rejection(step),
            Why::Busy => Rejection::Busy,
            Why::Late => Rejection::Late,
        };
        OrderReply::Rejected { step, why }
    }

    fn tells(reply: &OrderReply) -> Option<bool> {
        match reply {
            OrderReply::Completed => Some(true),
            OrderReply::Rejected { .. } => Some(false),
            OrderReply::Is(_) | OrderReply::Free(_) => None,
        }
    }

    fn shortage(&self) -> Option<String> {
        self.shortage()
    }

    fn imbalance(services: &[&Orders]) -> Option<String> {
        let services: Result<[&Orders; orders::SERVICES], _> = services.try_into();
        services.ok().and_then(Orders::imbalance)
    }
}

#[cfg(test)]
mod tests {
    use super::super::steps::point_of_no_return;
    use super::*;
    use sim_core::Service;

    #[test]
    fn the_point_of_no_return_is_shipping_or_else_the_last_step() {
        let op = Orders::read_op("place 1 by 1 for 1 of 1 to 1").unwrap();
        let mut steps = Orders::steps(&op, 4);
        assert_eq!(point_of_no_return(&steps), 4);
        steps.truncate(2);
        assert_eq!(point_of_no_return(&steps), 2);
        assert!(Orders::steps(&Orders::read_op("stock 1").unwrap(), 4).is_empty());
    }
}
