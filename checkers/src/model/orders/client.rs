//! Clients that place orders and ask about them.

use super::{EACH, Order, OrderOp, Orders, TIGHT};
use crate::client::{Paced, Sends, Workload};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::ClientContext;

/// The options of clients of the shop. All of them are weights, relative to each other.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct OrderLoad {
    /// The weight of orders that can succeed, relative to the other weights.
    pub good: u32,
    /// The weight of orders that compete for scarce resources: the customer has little money, and the article is nearly
    /// sold out.
    pub tight: u32,
    /// The weight of orders for zero items, which fail when the order is created.
    pub empty: u32,
    /// The weight of orders from a customer without money, which fail at the payment.
    pub poor: u32,
    /// The weight of orders for a sold-out article, which fail at the reservation.
    pub sold_out: u32,
    /// The weight of orders to an address without delivery, which fail at shipping.
    pub unreachable: u32,
    /// The weight of queries for the status of an order or the stock of an article.
    pub questions: u32,
}

impl Default for OrderLoad {
    fn default() -> Self {
        OrderLoad {
            good: 8,
            tight: 4,
            empty: 1,
            poor: 2,
            sold_out: 2,
            unreachable: 3,
            questions: 4,
        }
    }
}

/// A client that places orders, one after another.
pub type OrderClient = Paced<OrderWorkload>;

/// The operations of a client of the shop.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct OrderWorkload {
    load: OrderLoad,
    index: u32,
    count: u32,
    placed: u32,
}

impl Workload for OrderWorkload {
    type Service = Orders;
    type Load = OrderLoad;

    fn loads() -> Vec<(&'static str, OrderLoad)> {
        let none = OrderLoad {
            good: 0,
            tight: 0,
            empty: 0,
            poor: 0,
            sold_out: 0,
            unreachable: 0,
            questions: 0,
        };
        vec![
            ("orders", OrderLoad::default()),
            ("good-orders", OrderLoad { good: 1, ..none.clone() }),
            ("uncreatable-orders", OrderLoad { empty: 1, ..none.clone() }),
            ("unpaid-orders", OrderLoad { poor: 1, ..none.clone() }),
            ("sold-out-orders", OrderLoad { sold_out: 1, ..none.clone() }),
            ("unshippable-orders", OrderLoad { unreachable: 1, ..none }),
        ]
    }

    fn new(load: &OrderLoad, index: u32, count: u32) -> OrderWorkload {
        OrderWorkload { load: load.clone(), index, count, placed: 0 }
    }

    fn next(&mut self, ctx: &mut ClientContext<Orders>) -> OrderOp {
        self.draw(ctx)
    }

    fn sends(&self, _: &OrderOp) -> Sends {
        Sends::ToLeader
    }
}

impl OrderWorkload {
    /// The number of this client's order `n`, from 1.
    fn number(&self, n: u32) -> u64 {
        u64::from(n - 1) * u64::from(self.count.max(1)) + u64::from(self.index) + 1
    }

    /// Draws a random order or question by the weights of the load.
    fn draw(&mut self, ctx: &mut ClientContext<Orders>) -> OrderOp {
        // Draw the kind of operation, as a place in the list of weights.
        const TIGHT_LIMITS: usize = 1;
        const EMPTY: usize = 2;
        const POOR: usize = 3;
        const SOLD_OUT: usize = 4;
        const UNREACHABLE: usize = 5;
        const QUESTION: usize = 6;
        let OrderLoad { good, tight, empty, poor, sold_out, unreachable, questions } = self.load;
        let weights = [good, tight, empty, poor, sold_out, unreachable, questions].map(u64::from);
        let total: u64 = weights.iter().sum();
        let kind = crate::model::pick_by_weight(&weights, ctx.rng().below(total.max(1)));
        if kind == Some(QUESTION) {
            return self.question(ctx);
        }

        // Draw an order that can succeed.
        let mut among = |from: u32, to: u32| from + ctx.rng().below(u64::from(to - from)) as u32;
        let customer = among(1, TIGHT);
        let article = among(1, TIGHT);
        let place = among(1, EACH as u32);
        let pieces = among(1, 6);
        self.placed += 1;
        let order = self.number(self.placed);
        let good = Order { order, customer, article, pieces, place };

        // Change it for the other kinds: to a customer and an article with tight limits, or so that one of its steps
        // must fail. Customer 0 has no money, article 0 is sold out, and place 0 cannot be reached.
        OrderOp::Place(match kind {
            Some(TIGHT_LIMITS) => Order {
                customer: among(TIGHT, EACH as u32),
                article: among(TIGHT, EACH as u32),
                ..good
            },
            Some(EMPTY) => Order { pieces: 0, ..good },
            Some(POOR) => Order { customer: 0, ..good },
            Some(SOLD_OUT) => Order { article: 0, ..good },
            Some(UNREACHABLE) => Order { place: 0, ..good },
            _ => good,
        })
    }

    /// Asks about one of its own orders, or about an article that other clients also buy.
    fn question(&mut self, ctx: &mut ClientContext<Orders>) -> OrderOp {
        if self.placed > 0 && ctx.rng().below(2) == 0 {
            let back = ctx.rng().below(2).min(u64::from(self.placed) - 1) as u32;
            return OrderOp::Status { order: self.number(self.placed - back) };
        }
        OrderOp::Stock { article: ctx.rng().below(EACH as u64) as u32 }
    }
}
