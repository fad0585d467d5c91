//! The order of the nodes, by which Bully and Ring choose their leader.
//!
//! A violation counts only if the order is certain: the scenario states it, or the nodes print the numbers of their
//! commands as their names. Other numbers, such as ports, only suggest an order. If the nodes contradict that one, the
//! run asks the user instead of blaming the program.

use super::RunState;
use super::guesses::Guess;
use super::model::list_nodes;
use crate::workload::facts::Baseline;
use checkers::properties::{HIGHEST_LEADS, NO_LOWER_LEADER};
use sim_core::outcome::{Finding, Outcome};
use sim_core::{CompactSort, NodeId};

/// A number for each member, such as the first argument of its command. No two members have the same.
type Column = Vec<(NodeId, u64)>;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    Key,
    Ids,
    /// The log lines name the nodes by these numbers of their commands.
    Names,
    Guess,
}

pub(crate) struct Order {
    /// From the lowest to the highest.
    column: Column,
    origin: Origin,
}

/// The numbers in a command.
#[derive(Default)]
struct Numbers {
    plain: Vec<u64>,
    /// Those of folders and ports, which say where a node is, and need not say who it is.
    indices: Vec<u64>,
}

pub(super) fn numbers_in(text: &str) -> Vec<u64> {
    text.split(|letter: char| !letter.is_ascii_digit()).flat_map(str::parse).collect()
}

impl Numbers {
    fn of(command: &str, ports: &[u64]) -> Numbers {
        let mut numbers = Numbers::default();
        let mut previous = "";
        for word in command.split_whitespace() {
            let (folder, name) = match previous {
                "cd" => (word, ""),
                _ => word.rsplit_once('/').unwrap_or(("", word)),
            };
            previous = word;

            numbers.indices.extend(numbers_in(folder));
            for number in numbers_in(name) {
                let is_port = ports.contains(&number);
                if is_port { &mut numbers.indices } else { &mut numbers.plain }.push(number);
            }
        }
        numbers
    }
}

/// Returns each position at which all members have different numbers, sorted by these numbers.
fn columns(members: &[NodeId], numbers: &dyn Fn(NodeId) -> Vec<u64>) -> Vec<Column> {
    let rows = Vec::from_iter(members.iter().map(|node| (*node, numbers(*node))));
    let mut all = Vec::new();
    for position in 0..rows.iter().map(|(_, row)| row.len()).min().unwrap_or(0) {
        let mut column = Column::from_iter(rows.iter().map(|(node, row)| (*node, row[position])));
        column.compact_sort_by_key(|(_, number)| *number);
        if column.windows(2).all(|pair| pair[0].1 != pair[1].1) {
            all.push(column);
        }
    }
    all
}

/// Returns the first column, if all of them put the members in the same order.
fn agreed(columns: &[Column]) -> Option<&Column> {
    let first = columns.first()?;
    let agrees = |other: &Column| first.iter().zip(other).all(|(own, other)| own.0 == other.0);
    columns.iter().all(agrees).then_some(first)
}

/// Whether each name ends with the number that its node has in this column.
fn fits(column: &Column, names: &[(NodeId, String)]) -> bool {
    names.iter().all(|(node, name)| {
        let own = column.iter().find(|(member, _)| member == node);
        own.is_none_or(|(_, number)| numbers_in(name).last() == Some(number))
    })
}

impl Order {
    fn listed(nodes: &[NodeId], origin: Origin) -> Order {
        Order { column: nodes.iter().copied().zip(0..).collect(), origin }
    }

    fn of_ids(members: &[NodeId], ids: &[String]) -> Option<Order> {
        let id = |node: &NodeId| &ids[node.index()];
        let letters = |node: &NodeId| id(node).replace(|letter: char| letter.is_ascii_digit(), "");

        // Ids such as `node-1` and `node-2` have an order. A program may compare others in any way.
        if members.windows(2).all(|pair| letters(&pair[0]) == letters(&pair[1])) {
            let column = agreed(&columns(members, &|node| numbers_in(id(&node))))?.clone();
            return Some(Order { column, origin: Origin::Ids });
        }
        let is_alphabetical = members.windows(2).all(|pair| id(&pair[0]) < id(&pair[1]));
        is_alphabetical.then(|| Order::listed(members, Origin::Guess))
    }

    fn of_commands(
        members: &[NodeId],
        command: &dyn Fn(NodeId) -> String,
        baseline: &Baseline,
    ) -> Option<Order> {
        let numbers = |node| Numbers::of(&command(node), &baseline.ports);
        let plain = columns(members, &|node| numbers(node).plain);
        let mut indices = columns(members, &|node| numbers(node).indices);
        let names = &baseline.names;

        // If two plain numbers give different orders, either may be the priority of a node.
        if let Some(named) = plain.iter().find(|column| !names.is_empty() && fits(column, names)) {
            agreed(&plain)?;
            return Some(Order { column: named.clone(), origin: Origin::Names });
        }

        // Names that are nowhere in the commands, such as random ids, leave no reason for a guess.
        indices.retain(|column| fits(column, names));
        if !names.is_empty() && indices.is_empty() {
            return None;
        }
        let column = agreed(if plain.is_empty() { &indices } else { &plain })?.clone();
        Some(Order { column, origin: Origin::Guess })
    }

    pub(crate) fn nodes(&self) -> Vec<NodeId> {
        self.column.iter().map(|(node, _)| *node).collect()
    }

    /// Returns a sentence such as "Order: n1 < n2 < n3, from `ids`", without its full stop.
    pub(crate) fn describe(&self) -> String {
        let origin = match self.origin {
            Origin::Key => "from `order`",
            Origin::Ids => "from `ids`",
            Origin::Names => "from the numbers in the commands, which the log lines use as names",
            Origin::Guess => "which is only a guess",
        };
        format!("Order: {}, {origin}", list_nodes(&self.nodes(), " < "))
    }
}

impl RunState {
    /// The order of these members. None if nothing suggests one.
    pub(super) fn find_order(&self, members: &[NodeId], baseline: &Baseline) -> Option<Order> {
        let settings = &self.settings;
        if !settings.order.is_empty() {
            let has_all = members.iter().all(|node| settings.order.contains(node));
            return has_all.then(|| Order::listed(&settings.order, Origin::Key));
        }
        if !settings.ids.is_empty() {
            return Order::of_ids(members, &settings.ids);
        }
        Order::of_commands(members, &|node| self.command_of(node), baseline)
    }

    /// Names the order in each violation that depends on it, or takes the violation back if the order is uncertain.
    pub(super) fn doubt_order(&self, outcome: &mut Outcome) {
        let Some(order) = &self.set_up.order else { return };
        let properties = &[HIGHEST_LEADS.name, NO_LOWER_LEADER.name];

        // The run without faults names few leaders, so its names can fit the commands by chance.
        let is_certain = match order.origin {
            Origin::Key | Origin::Ids => true,
            Origin::Names => fits(&order.column, &self.evidence.names.known),
            Origin::Guess => false,
        };
        if is_certain {
            for Finding { property, reason, .. } in outcome.violations_mut() {
                let property = property.as_str();
                if properties.contains(&property) {
                    reason.remarks.push(order.describe());
                }
            }
            return;
        }

        let doubt = &format!(
            "the order {} is only a guess. List the nodes from the lowest to the highest in [server]; to confirm the \
             guess, write order = \"{}\"",
            list_nodes(&order.nodes(), " < "),
            list_nodes(&order.nodes(), " ")
        );
        Guess { name: "the order of the nodes", properties, doubt }.withdraw_violations(outcome);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The order of three commands, and whether it is certain, if the log lines call the node `leader` by `name`.
    fn order(commands: [&str; 3], leader: u32, name: &str) -> Option<(Vec<u32>, bool)> {
        let names = Vec::from_iter((!name.is_empty()).then(|| (NodeId(leader - 1), name.into())));
        let baseline = Baseline { names, ports: vec![7001, 7002, 7003], ..Baseline::default() };
        let command = |node: NodeId| commands[node.index()].to_owned();
        let order = Order::of_commands(&[0, 1, 2].map(NodeId), &command, &baseline)?;
        Some((order.nodes().iter().map(|node| node.0 + 1).collect(), order.origin != Origin::Guess))
    }

    #[test]
    fn only_printed_numbers_make_an_order_certain() {
        let ids = ["node 5", "node 20", "node 10"];
        assert_eq!(order(ids, 2, "P20"), Some((vec![1, 3, 2], true)));
        assert_eq!(order(ids, 2, ""), Some((vec![1, 3, 2], false)));
        assert_eq!(order(ids, 2, "8817"), None);

        let ports = ["node 7001", "node 7002", "node 7003"];
        assert_eq!(order(ports, 3, "http://localhost:7003/"), Some((vec![1, 2, 3], false)));
        assert_eq!(order(ports, 2, "zz"), None);

        let folders = ["p1/node", "p2/node", "p3/node"];
        assert_eq!(order(folders, 3, "3"), Some((vec![1, 2, 3], false)));
        assert_eq!(order(folders, 1, "8817"), None);

        let with_priorities = ["node 1 30", "node 2 10", "node 3 20"];
        assert_eq!(order(with_priorities, 1, "1"), None);
    }

    #[test]
    fn ports_and_folders_never_change_a_certain_order() {
        for commands in [
            ["node 1 7003", "node 2 7002", "node 3 7001"],
            ["p3/node 1", "a/node 2", "p1x2/node 3"],
            ["cd p2 && node 1", "cd p1 && node 2", "cd p3 && node 3"],
        ] {
            assert_eq!(order(commands, 3, "3"), Some((vec![1, 2, 3], true)), "{commands:?}");
        }
    }
}
