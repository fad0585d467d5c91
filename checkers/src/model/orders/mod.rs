//! Orders: a shop of four services, each with its own data. An order is created, charged, reserved, shipped and
//! confirmed. If a step fails, all earlier steps are undone and the order is cancelled.
//!
//! [`Orders`] holds the data of all four services, and each service uses its own part. As a model, it executes an
//! order in one step, while a saga executes it step by step.

mod client;

pub use client::{OrderClient, OrderLoad};

use crate::model::{Judged, Model};
use serde::Serialize;
use sim_core::Service;
use std::collections::BTreeMap;

/// The number of customers, articles and places. With the first of each, no order succeeds: the customer has no
/// money, the article is sold out, and there is no delivery to the place.
pub const EACH: usize = 9;
/// Customers and articles from this number on have little money or stock, so that orders compete for it.
pub const TIGHT: u32 = 5;
/// The price of one piece of any article.
pub const PRICE: i64 = 20;
/// The money of a rich customer, and of a poor one.
const MONEY: [i64; 2] = [10_000_000, 240];
/// The stock of a common article, and of a rare one.
const PIECES: [i64; 2] = [1_000_000, 16];

/// The number of services: orders, payments, stock and shipping.
pub const SERVICES: usize = 4;
/// The names of the steps, in order.
pub const STEPS: [&str; 5] = ["create", "charge", "reserve", "ship", "confirm"];

/// An order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Order {
    /// Its number.
    pub order: u64,
    /// The customer who pays.
    pub customer: u32,
    /// The article.
    pub article: u32,
    /// The number of pieces. An order for zero pieces cannot be created.
    pub pieces: u32,
    /// The place of delivery.
    pub place: u32,
}

impl Order {
    /// Its price.
    pub fn price(&self) -> i64 {
        i64::from(self.pieces) * PRICE
    }
}

/// The operations of the shop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum OrderOp {
    /// Executes this order.
    Place(Order),
    /// Asks for the status of an order.
    Status {
        /// Its number.
        order: u64,
    },
    /// Asks how many pieces of an article are free.
    Stock {
        /// The article.
        article: u32,
    },
}

/// The status of an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Status {
    /// It is in progress.
    Pending,
    /// It is paid and shipped.
    Confirmed,
    /// It failed, and all its steps were undone.
    Cancelled,
}

/// Why an order was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Rejection {
    /// It asks for zero pieces.
    Empty,
    /// The customer cannot pay.
    NoMoney,
    /// There are not enough pieces.
    SoldOut,
    /// There is no delivery to this place.
    NoWay,
    /// Another order has locked what it needs.
    Busy,
    /// A service did not answer in time.
    Late,
}

/// The replies of the shop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum OrderReply {
    /// The order is confirmed.
    Completed,
    /// The order failed, and everything that it had changed was restored.
    Rejected {
        /// The step that failed, from 1.
        step: u32,
        /// The reason.
        why: Rejection,
    },
    /// The status of an order. None if the order is unknown.
    Is(Option<Status>),
    /// The number of free pieces.
    Free(i64),
}

/// The data of the four services.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Orders {
    orders: BTreeMap<u64, (Status, Order)>,
    money: [i64; EACH],
    /// The money that customers have paid.
    till: i64,
    free: [i64; EACH],
    reserved: [i64; EACH],
    shipped: [i64; EACH],
    #[serde(skip)]
    totals: Totals,
}

/// Sums over all orders, so that a check need not read them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Totals {
    pending: i64,
    /// The pieces of each article in confirmed orders.
    confirmed: [i64; EACH],
}

impl Totals {
    fn add(&mut self, (status, order): (Status, Order), times: i64) {
        match status {
            Status::Pending => self.pending += times,
            Status::Confirmed => {
                self.confirmed[order.article as usize] += times * i64::from(order.pieces)
            }
            Status::Cancelled => {}
        }
    }
}

impl Default for Orders {
    fn default() -> Self {
        let none = [0; EACH];
        let money = stocked(MONEY);
        let free = stocked(PIECES);
        Orders {
            orders: BTreeMap::new(),
            money,
            till: 0,
            free,
            reserved: none,
            shipped: none,
            totals: Totals::default(),
        }
    }
}

/// Nothing for the first, much for those before [`TIGHT`], and little for the others.
fn stocked([much, little]: [i64; 2]) -> [i64; EACH] {
    let mut list = [much; EACH];
    list[0] = 0;
    list[TIGHT as usize..].fill(little);
    list
}

impl Orders {
    /// Whether a step can be executed, from 1. This changes nothing.
    pub fn allows(&self, order: &Order, step: u32) -> bool {
        match step {
            1 => order.pieces > 0,
            2 => self.money[order.customer as usize] >= order.price(),
            3 => self.free[order.article as usize] >= i64::from(order.pieces),
            4 => order.place > 0,
            _ => true,
        }
    }

    /// Executes a step, from 1.
    pub fn execute(&mut self, order: &Order, step: u32) {
        let article = order.article as usize;
        let pieces = i64::from(order.pieces);
        match step {
            1 => self.note(order, Status::Pending),
            2 => self.pay(order, order.price()),
            3 => self.reserve(article, pieces),
            4 => self.shipped[article] += pieces,
            _ => self.note(order, Status::Confirmed),
        }
    }

    /// Undoes a step, from 1. Only the first three steps can be undone.
    pub fn compensate(&mut self, order: &Order, step: u32) {
        match step {
            1 => self.note(order, Status::Cancelled),
            2 => self.pay(order, -order.price()),
            _ => self.reserve(order.article as usize, -i64::from(order.pieces)),
        }
    }

    fn note(&mut self, order: &Order, status: Status) {
        if let Some(before) = self.orders.insert(order.order, (status, *order)) {
            self.totals.add(before, -1);
        }
        self.totals.add((status, *order), 1);
    }

    fn pay(&mut self, order: &Order, price: i64) {
        self.money[order.customer as usize] -= price;
        self.till += price;
    }

    fn reserve(&mut self, article: usize, pieces: i64) {
        self.free[article] -= pieces;
        self.reserved[article] += pieces;
    }

    /// The reply to a question.
    ///
    /// # Panics
    ///
    /// Never. A new order is not a question, and gets the reply for an unknown order.
    pub fn look(&self, op: &OrderOp) -> OrderReply {
        match *op {
            OrderOp::Stock { article } => OrderReply::Free(self.free[article as usize]),
            OrderOp::Status { order } | OrderOp::Place(Order { order, .. }) => {
                OrderReply::Is(self.orders.get(&order).map(|(status, _)| *status))
            }
        }
    }

    /// Why a step failed.
    pub fn rejection(step: u32) -> Rejection {
        match step {
            1 => Rejection::Empty,
            2 => Rejection::NoMoney,
            3 => Rejection::SoldOut,
            _ => Rejection::NoWay,
        }
    }

    /// A sentence about an amount that is negative, if there is one.
    pub fn shortage(&self) -> Option<String> {
        let below = |list: &[i64; EACH]| list.iter().position(|n| *n < 0);
        let of = |what: &str, list: &[i64; EACH]| {
            below(list).map(|which| format!("{what} {which}: {}", list[which]))
        };
        of("money of customer", &self.money)
            .or_else(|| of("free pieces of article", &self.free))
            .or_else(|| of("reserved pieces of article", &self.reserved))
            .or_else(|| (self.till < 0).then(|| format!("the till: {}", self.till)))
    }

    /// A sentence about amounts that do not add up while no order is in progress, if there are any. The arguments are
    /// the data of each service.
    pub fn imbalance([orders, payments, stock, shipping]: [&Orders; 4]) -> Option<String> {
        // Each order must have ended.
        let Totals { pending, confirmed } = orders.totals;
        if pending > 0
            && let Some((_, open)) =
                orders.orders.values().find(|(status, _)| *status == Status::Pending)
        {
            return Some(format!("order {} is neither confirmed nor cancelled", open.order));
        }

        // The till must hold the price of the confirmed orders, and no money may appear or vanish.
        let due = confirmed.iter().sum::<i64>() * PRICE;
        if payments.till != due {
            return Some(format!("customers paid {} for orders that cost {due}", payments.till));
        }
        let money: i64 = payments.money.iter().sum();
        let had: i64 = stocked(MONEY).iter().sum();
        if money + payments.till != had {
            let held = money + payments.till;
            return Some(format!("customers and the till hold {held}, but opened with {had}"));
        }

        // No piece may appear or vanish, and exactly the ordered pieces must be reserved and shipped.
        for (article, ordered) in confirmed.into_iter().enumerate() {
            let free = stock.free[article];
            let reserved = stock.reserved[article];
            let had = stocked(PIECES)[article];
            let shipped = shipping.shipped[article];
            let adds_up = free + reserved == had && reserved == shipped && shipped == ordered;
            if !adds_up {
                return Some(format!(
                    "article {article}: {had} pieces, {free} free, {reserved} reserved, {shipped} shipped, \
                     {ordered} ordered"
                ));
            }
        }
        None
    }
}

impl Service for Orders {
    type Op = OrderOp;
    type Reply = OrderReply;
    type Client = OrderClient;

    /// The newest orders, and what differs from the start.
    fn show_status(&self) -> Option<sim_core::Status> {
        let mut shown = sim_core::Status::default();
        let start = Orders::default();
        for (id, (status, _)) in self.orders.iter().rev().take(5) {
            shown.add("orders", id, &format!("{status:?}").to_lowercase(), &"");
        }
        let lists = [
            ("money of customers", &self.money, &start.money),
            ("reserved items", &self.reserved, &start.reserved),
            ("shipped items", &self.shipped, &start.shipped),
        ];
        for (group, now, before) in lists {
            for place in (0..EACH).filter(|place| now[*place] != before[*place]) {
                shown.add(group, &place, &now[place], &format_args!("was {}", before[place]));
            }
        }
        Some(shown)
    }

    fn apply(&mut self, op: &OrderOp) -> OrderReply {
        let OrderOp::Place(order) = op else { return self.look(op) };
        for step in 1..=STEPS.len() as u32 {
            if !self.allows(order, step) {
                (1..step).rev().for_each(|done| self.compensate(order, done));
                return OrderReply::Rejected { step, why: Orders::rejection(step) };
            }
            self.execute(order, step);
        }
        OrderReply::Completed
    }

    fn is_read(op: &OrderOp) -> bool {
        !matches!(op, OrderOp::Place(_))
    }

    fn show_op(op: &OrderOp) -> String {
        match op {
            OrderOp::Place(Order { order, customer, article, pieces, place }) => {
                format!("place {order} by {customer} for {pieces} of {article} to {place}")
            }
            OrderOp::Status { order } => format!("status {order}"),
            OrderOp::Stock { article } => format!("stock {article}"),
        }
    }

    fn describe_op(op: &OrderOp) -> Option<String> {
        Some(match op {
            OrderOp::Place(Order { order, article, pieces, .. }) => {
                format!("place order {order} for {pieces} of article {article}")
            }
            OrderOp::Status { order } => format!("report the status of order {order}"),
            OrderOp::Stock { article } => format!("report the stock of article {article}"),
        })
    }

    fn describe_reply(reply: &OrderReply) -> Option<String> {
        let OrderReply::Rejected { why, .. } = reply else { return None };
        let why = match why {
            Rejection::Empty => "the order is empty",
            Rejection::NoMoney => "the customer cannot pay",
            Rejection::SoldOut => "the article is sold out",
            Rejection::NoWay => "there is no delivery to this place",
            Rejection::Busy => "another order holds a lock",
            Rejection::Late => "a step took too long",
        };
        Some(format!("rejected, because {why}"))
    }

    fn is_declined(reply: &OrderReply) -> bool {
        matches!(reply, OrderReply::Rejected { .. })
    }

    fn is_refused(reply: &OrderReply) -> bool {
        matches!(reply, OrderReply::Rejected { why, .. } if !matches!(why, Rejection::Busy | Rejection::Late))
    }

    fn show_reply(reply: &OrderReply) -> String {
        match reply {
            OrderReply::Completed => "completed".into(),
            OrderReply::Rejected { step, why } => {
                let name = STEPS.get(*step as usize - 1).copied().unwrap_or("unknown");
                format!("rejected, cannot {name}: {why:?}")
            }
            OrderReply::Is(None) => "unknown".into(),
            OrderReply::Is(Some(status)) => format!("{status:?}").to_lowercase(),
            OrderReply::Free(pieces) => format!("{pieces} free"),
        }
    }

    fn read_op(text: &str) -> Option<OrderOp> {
        let number = |word: &str| word.parse().ok();
        let one_of = |word: &str| number(word).filter(|n| (*n as usize) < EACH);
        match text.split_whitespace().collect::<Vec<_>>().as_slice() {
            ["place", order, "by", customer, "for", pieces, "of", article, "to", place] => {
                Some(OrderOp::Place(Order {
                    order: order.parse().ok()?,
                    customer: one_of(customer)?,
                    article: one_of(article)?,
                    pieces: number(pieces)?,
                    place: one_of(place)?,
                }))
            }
            ["status", order] => Some(OrderOp::Status { order: order.parse().ok()? }),
            ["stock", article] => Some(OrderOp::Stock { article: one_of(article)? }),
            _ => None,
        }
    }
}

/// A question about an order in progress returns its current state, so these replies are not checked.
impl Model for Orders {
    const JUDGED: Judged<Orders> = Judged::Beliefs;
}

#[cfg(test)]
mod tests {
    use super::*;

    fn apply(orders: &mut Orders, text: &str) -> String {
        Orders::show_reply(&orders.apply(&Orders::read_op(text).unwrap()))
    }

    #[test]
    fn operations_read_what_they_show() {
        for text in ["place 7 by 1 for 3 of 2 to 4", "status 7", "stock 2"] {
            assert_eq!(Orders::show_op(&Orders::read_op(text).unwrap()), text);
        }
        for text in ["", "place 7", "place 7 by 99 for 3 of 2 to 4", "stock 9", "status x"] {
            assert_eq!(Orders::read_op(text), None, "{text}");
        }
    }

    #[test]
    fn a_failed_order_is_cancelled_and_changes_nothing_else() {
        let mut orders = Orders::default();
        let failing = [
            ("place 1 by 1 for 0 of 1 to 1", "rejected, cannot create: Empty"),
            ("place 2 by 0 for 1 of 1 to 1", "rejected, cannot charge: NoMoney"),
            ("place 3 by 1 for 1 of 0 to 1", "rejected, cannot reserve: SoldOut"),
            ("place 4 by 1 for 1 of 1 to 0", "rejected, cannot ship: NoWay"),
        ];
        for (text, reply) in failing {
            assert_eq!(apply(&mut orders, text), reply);
        }
        let fresh = Orders { orders: orders.orders.clone(), ..Orders::default() };
        assert_eq!(orders, fresh);
        assert_eq!(Orders::imbalance([&orders; 4]), None);
        assert_eq!(apply(&mut orders, "status 4"), "cancelled");
        assert_eq!(apply(&mut orders, "status 1"), "unknown");
    }

    #[test]
    fn a_completed_order_is_paid_and_shipped() {
        let mut orders = Orders::default();
        assert_eq!(apply(&mut orders, "place 1 by 5 for 12 of 5 to 1"), "completed");
        assert_eq!(apply(&mut orders, "stock 5"), "4 free");
        assert_eq!(apply(&mut orders, "status 1"), "confirmed");
        assert_eq!(
            apply(&mut orders, "place 2 by 5 for 1 of 5 to 1"),
            "rejected, cannot charge: NoMoney"
        );
        assert_eq!(
            apply(&mut orders, "place 3 by 6 for 5 of 5 to 1"),
            "rejected, cannot reserve: SoldOut"
        );
        assert_eq!(Orders::imbalance([&orders; 4]), None);
        assert_eq!(orders.shortage(), None);
    }

    #[test]
    fn amounts_that_do_not_add_up_are_reported() {
        let order = Order { order: 1, customer: 1, article: 1, pieces: 2, place: 1 };
        let mut orders = Orders::default();
        orders.execute(&order, 1);
        assert!(Orders::imbalance([&orders; 4]).unwrap().contains("neither"));
        orders.execute(&order, 5);
        assert!(
            Orders::imbalance([&orders; 4]).unwrap().contains("paid 0 for orders that cost 40")
        );
        orders.execute(&order, 2);
        orders.execute(&order, 3);
        assert!(Orders::imbalance([&orders; 4]).unwrap().contains("2 reserved, 0 shipped"));
        orders.compensate(&order, 2);
        orders.compensate(&order, 2);
        assert!(orders.shortage().unwrap().contains("till"));
    }
}
