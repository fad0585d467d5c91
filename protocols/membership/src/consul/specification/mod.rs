//! What the catalog of one data center must answer. It shares only the types of operations and replies with it.

mod keys;

use super::api::{Behavior, Call, Op, Query, Reply, SessionId, Terms, Update};
use super::catalog::Catalog;
use super::config::SessionChecks;
use super::rules::{Access, Resource, Token};
use checkers::model::Specification;
use keys::Keys;
use sim_core::{NodeId, Span, VecMap, VecSet};

type RuleTable = VecMap<NodeId, VecMap<Resource, Access>>;

/// The resource of a call, the client's access to it, and whether this is enough. None for the operator's calls.
pub(super) fn permission(
    rules: &RuleTable,
    client: NodeId,
    call: Call,
) -> Option<(Resource, Access, bool)> {
    let resource = match call {
        Call::SetRule(..) => return None,
        Call::Lookup | Call::LookupIn(_) | Call::Watch(Query::Service(_), ..) => Resource::Service,
        Call::Acquire(_) | Call::Release(_) => Resource::Key,
        Call::Get(_) | Call::Write(..) | Call::Watch(Query::Key(_), ..) => Resource::Key,
        Call::Create(_) | Call::Renew(_) | Call::Destroy(_) => Resource::Session,
        Call::Open(..) | Call::Close(_) => Resource::Session,
    };
    let access = *rules.get(&client).and_then(|own| own.get(&resource)).unwrap_or(&Access::Write);
    Some((resource, access, access == Access::Write || access == Access::Read && only_reads(call)))
}

pub(super) fn only_reads(call: Call) -> bool {
    matches!(call, Call::Lookup | Call::LookupIn(_) | Call::Get(_) | Call::Watch(..))
}

/// Whether a session may exist, given the health of its node and of its owner's instance.
pub(super) fn may_exist(terms: &Terms, has_node_failed: bool, passes: bool) -> bool {
    terms.checks == SessionChecks::None
        || !has_node_failed && (passes || terms.checks == SessionChecks::Node)
}

#[derive(Default)]
pub(super) struct CatalogSpecification {
    failed: VecSet<NodeId>,
    /// The instances whose check passes, each after its node.
    passing: VecSet<(NodeId, NodeId)>,
    /// Each with the number of its renewals.
    sessions: VecMap<SessionId, (Terms, u64)>,
    created: u64,
    /// The session that has the lock, with its lock-delay. If the session has ended, the delay runs.
    holder: Option<(SessionId, Span)>,
    grants: u64,
    rules: RuleTable,
    rule_changes: u64,
    keys: Keys,
    /// The sessions that existed after the last operation, each with whether it deletes its keys and delays them.
    behaviors: VecMap<SessionId, (bool, bool)>,
}

impl CatalogSpecification {
    fn is_holder(&self, id: SessionId) -> bool {
        self.holder.is_some_and(|(holder, _)| holder == id)
    }

    /// Executes a call of a client, and returns the reply that the catalog must give.
    fn call(&mut self, call: Call) -> Reply {
        match call {
            // Service discovery.
            Call::Lookup => {
                let healthy = self.passing.iter().filter(|(node, _)| !self.failed.contains(node));
                return Reply::Instances(healthy.map(|(_, instance)| *instance).collect());
            }
            Call::LookupIn(service) => {
                let instances = self.keys.service(service, &self.failed).into_iter();
                let healthy = instances.filter(|(_, is_up)| *is_up);
                return Reply::Instances(healthy.map(|(instance, _)| instance).collect());
            }

            // The key-value store.
            Call::Get(key) => return self.keys.read(Query::Key(key), &self.failed),
            Call::Watch(query, ..) => return self.keys.read(query, &self.failed),
            Call::Write(key, write) => {
                return self.keys.write(key, write, &|id| self.sessions.contains_key(&id));
            }

            // Sessions.
            Call::Create(terms) | Call::Open(terms, _) => {
                let deletes_keys = matches!(call, Call::Open(_, Behavior::Delete));
                return self.create_session(terms, deletes_keys);
            }
            Call::Renew(id) => match self.sessions.get_mut(&id) {
                Some((_, renewals)) => *renewals += 1,
                None => return Reply::NoSession,
            },
            Call::Destroy(id) | Call::Close(id) => _ = self.sessions.remove(&id),

            // The lock. During a lock-delay, the session that has ended still counts as the holder.
            Call::Acquire(id) => {
                let Some((terms, _)) = self.sessions.get(&id) else { return Reply::NoSession };
                if self.holder.is_none() {
                    self.grants += 1;
                    self.holder = Some((id, terms.lock_delay));
                }
                return if self.is_holder(id) { Reply::Acquired(self.grants) } else { Reply::Busy };
            }
            Call::Release(id) if self.is_holder(id) && self.sessions.contains_key(&id) => {
                self.holder = None
            }
            Call::Release(_) => {}

            // The access rules.
            Call::SetRule(client, resource, access) => {
                self.rules.entry(client).or_default().insert(resource, access);
                self.rule_changes += 1;
            }
        }
        Reply::Done
    }

    /// Creates a session. One whose checks fail ends at once, and uses up no id.
    fn create_session(&mut self, terms: Terms, deletes_keys: bool) -> Reply {
        let id = self.created + 1;
        self.behaviors.insert(id, (deletes_keys, terms.lock_delay > Span::ZERO));
        self.sessions.insert(id, (terms, 0));
        self.end_sessions();

        if !self.sessions.contains_key(&id) {
            return Reply::NoSession;
        }
        self.created = id;
        Reply::Session(id)
    }

    /// Applies an update that the leader has proposed.
    fn update(&mut self, update: &Update) -> Reply {
        // The keys and the indexes of services change first, because this depends on the old state of the node.
        match update {
            Update::NodeFailed(node) if !self.failed.contains(node) => self.keys.change_node(*node),
            Update::NodeAlive(node) if self.failed.contains(node) => self.keys.change_node(*node),
            Update::NodeFailed(_) | Update::NodeAlive(_) => self.keys.on_report(),
            Update::EndDelay(id) => self.keys.delayed.retain(|_, by| by != id),
            _ => {}
        }

        match update {
            // The health of nodes and instances.
            Update::Services(node, all) => {
                self.keys.register(*node, all);
                let checks =
                    all.iter().map(|(instance, (_, passes))| (*instance, *passes)).collect();
                self.update(&Update::Instances(*node, checks));
            }

            Update::NodeFailed(node) => _ = self.failed.insert(*node),
            Update::NodeAlive(node) => _ = self.failed.remove(node),
            Update::Instances(node, all) => {
                self.passing.retain(|(host, _)| host != node);
                for (instance, _) in all.iter().filter(|(_, passes)| **passes) {
                    self.passing.insert((*node, *instance));
                }
            }

            // An update has no effect if it became outdated on its way through the log.
            Update::Expire(id, expected) => {
                if self.sessions.get(id).is_some_and(|(_, renewals)| renewals == expected) {
                    self.sessions.remove(id);
                }
            }
            Update::EndDelay(id) if self.is_holder(*id) && !self.sessions.contains_key(id) => {
                self.holder = None
            }
            Update::CopyRules(copy) if copy.version > self.rule_changes => {
                self.rules = copy.by_client.clone();
                self.rule_changes = copy.version;
            }
            Update::EndDelay(_) | Update::CopyRules(_) => {}
        }
        Reply::Done
    }

    fn end_sessions(&mut self) {
        self.sessions.retain(|_, (terms, _)| {
            may_exist(
                terms,
                self.failed.contains(&terms.node),
                self.passing.contains(&(terms.node, terms.owner)),
            )
        });
        self.holder.take_if(|(id, delay)| *delay == Span::ZERO && !self.sessions.contains_key(id));
        self.behaviors.retain(|id, (deletes, delays)| {
            let exists = self.sessions.contains_key(id);
            if !exists {
                self.keys.end_session(*id, *deletes, *delays);
            }
            exists
        });
    }
}

impl Specification<Catalog> for CatalogSpecification {
    fn check(&mut self, op: &Op, reply: &Reply) -> Result<(), String> {
        self.keys.next_operation();
        let required = match op {
            Op::Call(_, Token::Management, call) => self.call(*call),
            Op::Call(_, Token::Of(client), call) => match permission(&self.rules, *client, *call) {
                Some((.., true)) => self.call(*call),
                _ => Reply::Denied,
            },
            Op::Update(_, update) => self.update(update),
            Op::Direct(_) => Reply::Denied,
        };
        self.end_sessions();
        if *reply == required { Ok(()) } else { Err(format!("{required:?}")) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consul::api::Write;
    use crate::consul::layout::Dc;
    use sim_core::{Rng, Service};

    fn draw(rng: &mut Rng) -> Op {
        let index = rng.below(2) as u32;
        let id = rng.below(3) + 1;
        let third = rng.below(3) as usize;
        let owner = NodeId::client(index);
        let node = NodeId(index);
        let lock_delay = Span(rng.below(2));
        let checks = [SessionChecks::None, SessionChecks::Node, SessionChecks::Service][third];
        let resource = [Resource::Service, Resource::Session, Resource::Key][third];
        let token = if rng.below(2) == 0 { Token::Management } else { Token::Of(owner) };
        let call = |call| Op::Call(Dc(0), token, call);
        let update = |update| Op::Update(Dc(0), update);
        let key = rng.below(2) as u32;
        let value = rng.below(2);
        let read = rng.below(8);
        let terms = Terms { owner, node, checks, ttl: None, lock_delay };
        let writes = [
            Write::Put(value),
            Write::Cas(value, read),
            Write::Delete,
            Write::DeleteCas(read),
            Write::Acquire(value, id),
            Write::Acquire(value, id),
            Write::Release(value, id),
        ];
        match rng.below(26) {
            0 => call(Call::Lookup),
            1 => call(Call::Create(terms)),
            2 => call(Call::Renew(id)),
            3 => call(Call::Destroy(id)),
            4 => call(Call::Release(id)),
            5 => call(Call::SetRule(
                owner,
                resource,
                [Access::Deny, Access::Read, Access::Write][id as usize - 1],
            )),
            6 => update(Update::NodeFailed(node)),
            7 => update(Update::NodeAlive(node)),
            8 => update(Update::Services(node, [(owner, (key, third > 0))].into())),
            9 => update(Update::Expire(id, index.into())),
            10 => update(Update::EndDelay(id)),
            11 => update(Update::Services(node, [].into())),
            12 => call(Call::LookupIn(key)),
            13 => call(Call::Watch(Query::Service(key), 0, Span::ZERO)),
            14 | 15 => call(Call::Get(key)),
            16 => call(Call::Open(terms, [Behavior::Release, Behavior::Delete][key as usize])),
            17..23 => call(Call::Write(key, writes[rng.index(writes.len())])),
            _ => call(Call::Acquire(id)),
        }
    }

    fn agrees(bugs: &[String]) -> bool {
        (0..300).all(|seed| {
            let mut catalog = Catalog::with_bugs(bugs);
            let mut rng = Rng::named(1, seed);
            let mut specification = CatalogSpecification::default();
            (0..150)
                .map(|_| draw(&mut rng))
                .all(|op| specification.check(&op, &catalog.apply(&op)).is_ok())
        })
    }

    #[test]
    fn it_accepts_the_catalog_and_refuses_each_of_its_bugs() {
        assert!(agrees(&[]));
        for bug in [
            "lookup-ignores-node",
            "session-ignores-check",
            "ttl-not-reset",
            "lock-outlives-session",
            "lock-delay-skipped",
            "lock-index-reset",
            "read-allows-write",
            "cas-ignores-index",
            "delete-keeps-index",
            "session-keeps-keys",
            "lookup-ignores-service",
        ] {
            assert!(!agrees(&[bug.to_owned()]), "{bug}");
        }
    }
}
