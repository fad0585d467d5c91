//! What a partition costs a business. Only the answers to clients count, so the measures fit any store.

use super::{Action, Item, Key, Op, Reply, Store, Value};
use checkers::kit::Highlights;
use checkers::model::{ClientAct, ClientCheck, TimedViolation};
use sim_core::{ClientEffect, Ending, Highlight, RequestId, Span, Time, VecMap, VecSet};

/// A younger like may still be on its way to the replica that is read.
const GRACE: Span = Span::secs(2);

#[derive(Default)]
pub(crate) struct Damage {
    open: VecMap<RequestId, (Time, Op)>,
    unserved: u64,
    /// For keys with a limit: the confirmed items, their sum, and the limit.
    sold: VecMap<Key, (VecSet<Item>, u64, u32)>,
    /// The confirmations beyond a limit, with the sum and the limit.
    excesses: Highlights<(Key, u64, u32)>,
    likes: Vec<(Time, Item)>,
    /// The start and the result of the last read of the likes.
    last_count: Option<(Time, Vec<Value>)>,
}

impl Damage {
    fn ended(&mut self, id: RequestId, ending: &Ending<Reply>, now: Time) {
        let Some((called, op)) = self.open.remove(&id) else { return };
        let Ending::Ok(reply) = ending else {
            self.unserved += 1;
            return;
        };
        match (op.key, op.action, reply) {
            (Key::LIKES, Action::Add { item, .. }, Reply::Written(_)) => {
                self.likes.push((now, item));
            }
            (Key::LIKES, _, Reply::Values(values, _)) => {
                self.last_count = Some((called, values.clone()));
            }
            (key, Action::Add { item, limit: Some(limit) }, Reply::Written(_)) => {
                let (sold, sum, highest) = self.sold.entry(key).or_default();
                *highest = limit.max(*highest);
                if sold.insert(item) {
                    *sum += u64::from(item.amount);
                }
                if *sum > u64::from(*highest) {
                    self.excesses.push(now, (key, *sum, *highest));
                }
            }
            _ => {}
        }
    }

    fn beyond_limit(&self, key: Key) -> Option<u64> {
        self.sold.get(&key).map(|(_, sum, limit)| sum.saturating_sub((*limit).into()))
    }

    fn lost_likes(&self) -> Option<u64> {
        let (read, counted) = self.last_count.as_ref()?;
        let counted: VecSet<Item> = counted.iter().flat_map(Value::items).copied().collect();
        let due = self.likes.iter().filter(|(at, _)| *at + GRACE <= *read);
        Some(due.filter(|(_, like)| !counted.contains(like)).count() as u64)
    }
}

impl ClientCheck<Store> for Damage {
    fn observe(&mut self, act: &ClientAct<'_, Store>) {
        for effect in act.effects {
            match effect {
                ClientEffect::Invoke { id, op } => {
                    drop(self.open.insert(*id, (act.at, op.clone())))
                }
                ClientEffect::Return { id, ending } => self.ended(*id, ending, act.at),
                _ => {}
            }
        }
    }

    fn found(&self) -> Vec<TimedViolation> {
        Vec::new()
    }

    fn highlights(&self) -> Vec<Highlight> {
        self.excesses.show(|&(key, sum, limit)| {
            let text = format!("the confirmed adds to {key:?} reach {sum}; the limit is {limit}");
            ("adds beyond a limit", text)
        })
    }

    fn counts(&self) -> Vec<(&'static str, u64)> {
        let counts = [
            ("unserved", Some(self.unserved)),
            ("overdraft", self.beyond_limit(Key::ACCOUNT)),
            ("oversold-seats", self.beyond_limit(Key::SEATS)),
            ("lost-likes", self.lost_likes()),
        ];
        counts.into_iter().filter_map(|(name, count)| Some((name, count?))).collect()
    }
}
