//! The objects of one node. Each has a version vector, which is its digest, and travels as a whole.

use super::counter::Counter;
use super::dotted::Dotted;
use super::list::List;
use super::service::{DataType, Op, Value};
use super::{Bug, Bugs, CrdtOptions};
use crate::node::{Replica, Rules, Site};
use crate::text::write_keys;
use common::vector_clock::VectorClock;
use serde::Serialize;
use sim_core::VecMap;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

/// The objects that have been updated. Messages and records share them with the node.
#[derive(Clone, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Objects(pub(super) VecMap<DataType, Arc<Object>>);

#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Object {
    pub seen: VectorClock,
    state: State,
}

#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
enum State {
    Counter(Counter),
    Set(Dotted),
    Register(Dotted),
    List(List),
}

impl Object {
    fn new(of: DataType) -> Arc<Object> {
        let state = match of {
            DataType::Counter => State::Counter(Counter::default()),
            DataType::Set => State::Set(Dotted::default()),
            DataType::Register => State::Register(Dotted::default()),
            DataType::List => State::List(List::default()),
        };
        Arc::new(Object { seen: VectorClock::default(), state })
    }

    fn update(&mut self, op: Op, site: &Site<Bugs>) {
        let node = site.id;
        let bugs = site.policy;
        self.seen.widen(site.nodes as usize);
        self.seen.increment(node);
        let dot = (node, self.seen.get(node));
        match (&mut self.state, op) {
            (State::Counter(counter), Op::Count(amount)) => counter.add(node, amount, bugs),
            (State::Set(set), Op::Add(value)) => set.add(dot, value, bugs),
            (State::Set(set), Op::Remove(value)) => set.remove(value),
            (State::Register(register), Op::Write(value)) => register.write(dot, value),
            (State::List(list), Op::Insert { index, value }) => {
                list.insert((self.seen.sum(), node.index()), index.into(), value, bugs);
            }
            (State::List(list), Op::Delete { index }) => list.delete(index.into()),
            (State::List(list), Op::Clear) => list.clear(bugs),
            _ => unreachable!("an operation names its object"),
        }
    }

    fn merge(&mut self, other: &Object, bugs: Bugs) {
        match (&mut self.state, &other.state) {
            (State::Counter(own), State::Counter(new)) => own.merge(new, bugs),
            (State::Set(own), State::Set(new)) => own.merge(&self.seen, new, &other.seen, bugs),
            (State::Register(own), State::Register(new)) => {
                own.merge(&self.seen, new, &other.seen, bugs);
                if bugs.on(Bug::SiblingsDropped) {
                    own.keep_one();
                }
            }
            (State::List(own), State::List(new)) => own.merge(new, bugs),
            _ => unreachable!("objects are stored by their type"),
        }
        self.seen.merge(&other.seen);
    }

    pub(crate) fn value(&self) -> Value {
        let sorted = |dotted: &Dotted| dotted.values().into_iter().map(i64::from).collect();
        match &self.state {
            State::Counter(counter) => Value(DataType::Counter, vec![counter.value()]),
            State::Set(set) => Value(DataType::Set, sorted(set)),
            State::Register(register) => Value(DataType::Register, sorted(register)),
            State::List(list) => {
                Value(DataType::List, list.visible().map(|(_, value)| value.into()).collect())
            }
        }
    }

    fn size(&self) -> usize {
        let vector = 8 * self.seen.width();
        vector
            + match &self.state {
                State::Counter(_) => 2 * vector,
                State::Set(dotted) | State::Register(dotted) => 16 * dotted.len(),
                State::List(list) => 28 * list.len(),
            }
    }
}

impl Replica for Objects {
    type Digest = BTreeMap<DataType, VectorClock>;
    type Service = Objects;
    type Config = CrdtOptions;
    type Policy = Bugs;

    fn rules(config: &CrdtOptions) -> (Rules, Bugs) {
        let bugs = Bugs::of(&config.bugs);
        (Rules { compacts_to_news: bugs.on(Bug::CompactionKeepsOnlyNews), ..config.rules() }, bugs)
    }

    fn execute(&self, op: &Op, site: &Site<Bugs>) -> (Value, Option<Objects>) {
        let name = op.object();
        let mut object = self.0.get(&name).cloned().unwrap_or_else(|| Object::new(name));
        if let Op::Read(_) = op {
            return (object.value(), None);
        }
        Arc::make_mut(&mut object).update(*op, site);
        (object.value(), Some(Objects(VecMap::from_iter([(name, object)]))))
    }

    fn merge(&mut self, updates: &Objects, site: &Site<Bugs>) -> Option<Objects> {
        let mut news = Objects::default();
        for (name, new) in &updates.0 {
            let own = self.0.entry(*name).or_insert_with(|| Object::new(*name));
            match (own.seen.includes(&new.seen), new.seen.includes(&own.seen)) {
                (true, _) => continue,
                (_, true) => *own = new.clone(),
                _ => Arc::make_mut(own).merge(new, site.policy),
            }
            news.0.insert(*name, own.clone());
        }
        (!news.0.is_empty()).then_some(news)
    }

    fn digest(&self) -> Self::Digest {
        self.0.iter().map(|(name, object)| (*name, object.seen.clone())).collect()
    }

    fn lacks(&self, digest: &Self::Digest) -> bool {
        digest
            .iter()
            .any(|(name, seen)| self.0.get(name).is_none_or(|own| !own.seen.includes(seen)))
    }

    fn missing_in(&self, digest: &Self::Digest, _: Bugs) -> Option<Objects> {
        let mut missing = self.clone();
        missing.0.retain(|name, own| digest.get(name).is_none_or(|seen| !seen.includes(&own.seen)));
        (!missing.0.is_empty()).then_some(missing)
    }

    fn size(&self) -> usize {
        self.0.values().map(|object| object.size()).sum()
    }

    /// Each record has whole objects.
    fn compacts_log(&self) -> bool {
        self.0.values().any(|object| object.seen.sum().is_multiple_of(32))
    }

    fn digest_size(digest: &Self::Digest) -> usize {
        digest.values().map(|seen| 8 * seen.width()).sum()
    }
}

impl fmt::Debug for Objects {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A trace has this text for each step, so it must not grow with a set or a list.
        const SHOWN: usize = 12;
        let text = |object: &Object| {
            let mut value = object.value();
            let more = value.1.len().saturating_sub(SHOWN);
            value.1.truncate(SHOWN);
            let more = if more == 0 { String::new() } else { format!(" and {more} more") };
            format!("{value:?}{more}, seen {:?}", object.seen)
        };
        write_keys(f, self.0.iter().map(|(name, object)| (name, text(object))))
    }
}
