//! The replicated state of one data center: health, sessions, the lock, the keys and the access rules.

use super::api::{
    Behavior, Call, Index, Key, Op, Query, Registry, Reply, SessionId, Terms, Update, Write,
};
use super::bugs::{Bug, Bugs};
use super::clients::Participant;
use super::config::SessionChecks;
use super::invariants::Clients;
use super::layout::Dc;
use super::rules::{Access, Rules, Token};
use super::specification::CatalogSpecification;
use super::store::Store;
use crate::properties::{APPLICATION_RULES, CALLS_ANSWERED, LOCK_PROGRESS, LOCK_RECIPE};
use checkers::model::{ClientCheck, Model, ServicePromise, Specification};
use serde::Serialize;
use sim_core::Property;
use sim_core::{NodeId, Service, Span, VecMap, VecSet};

/// The state of one data center.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Catalog {
    /// The nodes that SWIM has declared dead.
    pub(super) failed: VecSet<NodeId>,
    pub(super) registries: VecMap<NodeId, Registry>,
    pub(super) sessions: VecMap<SessionId, Session>,
    last_session: SessionId,
    pub(super) lock: Lock,
    /// How often the lock was acquired. This is the fencing token.
    pub(super) lock_index: u64,
    pub(super) rules: Rules,
    bugs: Bugs,
    pub(super) store: Store,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Session {
    dc: Dc,
    pub terms: Terms,
    pub renewals: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(super) enum Lock {
    #[default]
    Free,
    Held(SessionId),
    /// This session ended while it held the lock.
    Delayed(SessionId, Session),
}

impl Catalog {
    /// The instances of a node, as its agent last reported them.
    pub fn registry(&self, node: NodeId) -> &Registry {
        static EMPTY: Registry = Registry::new();
        self.registries.get(&node).unwrap_or(&EMPTY)
    }

    /// The instances whose check passes and whose node has not failed.
    pub fn healthy(&self) -> Vec<NodeId> {
        let counts = |node| !self.failed.contains(node) || self.bugs.on(Bug::LookupIgnoresNode);
        let all = self
            .registries
            .iter()
            .filter(|(node, _)| counts(*node))
            .flat_map(|(_, registry)| registry);
        all.filter(|(_, passes)| **passes).map(|(instance, _)| *instance).collect()
    }

    /// Whether this is a blocking query that has no news yet. A server holds it back.
    pub fn blocks(&self, op: &Op) -> bool {
        let Op::Call(_, token, call @ Call::Watch(query, known, _)) = op else { return false };
        self.allows(*token, call) && self.store.index(*query) <= *known
    }

    /// The sessions whose lock-delay runs.
    pub(super) fn delays(&self) -> VecMap<SessionId, Session> {
        let mut all: VecMap<_, _> = self.store.delays.values().copied().collect();
        if let Lock::Delayed(id, session) = self.lock {
            all.insert(id, session);
        }
        all
    }

    fn read(&self, query: Query) -> Reply {
        let index = self.store.index(query);
        match query {
            Query::Key(key) => Reply::Entry(index, self.store.entries.get(&key).copied()),
            Query::Service(service) => {
                let all = self.store.members(service);
                let healthy = self.healthy();
                Reply::Service(
                    index,
                    all.iter().map(|instance| (*instance, healthy.contains(instance))).collect(),
                )
            }
        }
    }

    fn write(&mut self, key: Key, write: Write) -> Reply {
        match write {
            Write::Acquire(..) if self.store.delays.contains_key(&key) => Reply::Rejected,
            Write::Acquire(_, id) if !self.sessions.contains_key(&id) => Reply::NoSession,
            _ => self.store.write(key, write, self.bugs),
        }
    }

    /// Whether all checks of a session pass.
    fn supports(&self, terms: &Terms) -> bool {
        let is_alive = !self.failed.contains(&terms.node);
        match terms.checks {
            SessionChecks::None => true,
            SessionChecks::Node => is_alive,
            SessionChecks::Service => {
                is_alive && self.registry(terms.node).get(&terms.owner) == Some(&true)
            }
        }
    }

    pub(super) fn allows(&self, token: Token, call: &Call) -> bool {
        let Token::Of(client) = token else { return true };
        call.needs().is_some_and(|(resource, needed)| {
            let needed = if self.bugs.on(Bug::ReadAllowsWrite) { Access::Read } else { needed };
            self.rules.access(client, resource) >= needed
        })
    }

    /// Executes a call of a client. A call that has no result of its own returns `Reply::Done`.
    fn call(&mut self, dc: Dc, call: Call) -> Reply {
        match call {
            // Service discovery.
            Call::Lookup => return Reply::Instances(self.healthy()),
            Call::LookupIn(service) => {
                let mut all = self.healthy();
                let members = self.store.members(service);
                all.retain(|instance| {
                    members.contains(instance) || self.bugs.on(Bug::LookupIgnoresService)
                });
                return Reply::Instances(all);
            }

            // Sessions.
            Call::Create(terms) => return self.create(dc, terms),
            Call::Open(terms, behavior) => {
                let reply = self.create(dc, terms);
                if let (Reply::Session(id), Behavior::Delete) = (&reply, behavior) {
                    self.store.deleting.insert(*id);
                }
                return reply;
            }
            Call::Renew(id) => match self.sessions.get_mut(&id) {
                Some(_) if self.bugs.on(Bug::TtlNotReset) => {}
                Some(session) => session.renewals += 1,
                None => return Reply::NoSession,
            },
            Call::Destroy(id) | Call::Close(id) => self.invalidate(id, self.store.newest() + 1),

            // The lock.
            Call::Acquire(id) => return self.acquire(id),
            Call::Release(id) if self.lock == Lock::Held(id) => self.lock = Lock::Free,
            Call::Release(_) => {}

            // The key-value store, and the access rules.
            Call::Get(key) => return self.read(Query::Key(key)),
            Call::Watch(query, ..) => return self.read(query),
            Call::Write(key, write) => return self.write(key, write),
            Call::SetRule(client, resource, access) => self.rules.set(client, resource, access),
        }
        Reply::Done
    }

    fn create(&mut self, dc: Dc, terms: Terms) -> Reply {
        if !self.supports(&terms) {
            return Reply::NoSession;
        }
        self.last_session += 1;
        self.sessions.insert(self.last_session, Session { dc, terms, renewals: 0 });
        Reply::Session(self.last_session)
    }

    fn acquire(&mut self, id: SessionId) -> Reply {
        if !self.sessions.contains_key(&id) {
            return Reply::NoSession;
        }
        if self.lock == Lock::Free {
            self.lock = Lock::Held(id);
            self.lock_index += 1;
        }
        if self.lock == Lock::Held(id) { Reply::Acquired(self.lock_index) } else { Reply::Busy }
    }

    /// Ends a session, and in the same step takes its locks from it.
    fn invalidate(&mut self, id: SessionId, index: Index) {
        let Some(session) = self.sessions.remove(&id) else { return };
        self.store.end_session(id, session, index, self.bugs);
        if self.lock != Lock::Held(id) || self.bugs.on(Bug::LockOutlivesSession) {
            return;
        }
        let waits = session.terms.lock_delay > Span::ZERO && !self.bugs.on(Bug::LockDelaySkipped);
        self.lock = if waits { Lock::Delayed(id, session) } else { Lock::Free };
        if self.bugs.on(Bug::LockIndexReset) {
            self.lock_index = 0;
        }
    }

    /// Applies an update that the leader has proposed, and ends the sessions whose checks fail after it.
    fn update(&mut self, update: &Update) {
        let index = self.store.newest() + 1;
        match update {
            // The health of nodes and instances.
            Update::NodeFailed(node) => {
                let has_changed = self.failed.insert(*node);
                self.store.check_node(*node, has_changed, index);
            }
            Update::NodeAlive(node) => {
                let has_changed = self.failed.remove(node);
                self.store.check_node(*node, has_changed, index);
            }
            Update::Services(node, all) => {
                let checks = all.iter().map(|(instance, (_, passes))| (*instance, *passes));
                self.registries.insert(*node, checks.collect());
                self.store.register(*node, all, index);
            }
            Update::Instances(node, registry) => {
                _ = self.registries.insert(*node, registry.clone())
            }

            // A session expires only if it was not renewed since the leader proposed this.
            Update::Expire(id, renewals)
                if self.sessions.get(id).is_some_and(|session| session.renewals == *renewals) =>
            {
                self.invalidate(*id, index);
            }

            // The lock-delay after the end of this session is over.
            Update::EndDelay(id) => {
                self.store.delays.retain(|_, (by, _)| by != id);
                if matches!(self.lock, Lock::Delayed(by, _) if by == *id) {
                    self.lock = Lock::Free
                }
            }

            Update::CopyRules(rules) if rules.version > self.rules.version => {
                self.rules = rules.clone()
            }

            // These became outdated on their way through the log.
            Update::Expire(..) | Update::CopyRules(_) => {}
        }

        self.end_failed_sessions(index);
    }

    /// Ends each session of which a check fails.
    fn end_failed_sessions(&mut self, index: u64) {
        while !self.bugs.on(Bug::SessionIgnoresCheck)
            && let Some((id, _)) =
                self.sessions.iter().find(|(_, session)| !self.supports(&session.terms))
        {
            self.invalidate(*id, index);
        }
    }
}

impl Service for Catalog {
    type Op = Op;
    type Reply = Reply;
    type Client = Participant;

    fn with_bugs(ids: &[String]) -> Catalog {
        let bugs: Vec<Bug> = ids.iter().filter_map(|id| Bug::named(id)).collect();
        Catalog { bugs: Bugs::of(&bugs), ..Catalog::default() }
    }

    fn apply(&mut self, op: &Op) -> Reply {
        match op {
            Op::Call(dc, token, call) if self.allows(*token, call) => self.call(*dc, *call),
            Op::Call(..) | Op::Direct(_) => Reply::Denied,
            Op::Update(_, update) => {
                self.update(update);
                Reply::Done
            }
        }
    }

    /// Each data center is linearizable on its own.
    fn key(op: &Op) -> u64 {
        match op {
            Op::Call(dc, ..) | Op::Update(dc, _) => dc.0.into(),
            Op::Direct(_) => 0,
        }
    }

    fn is_read(op: &Op) -> bool {
        matches!(
            op,
            Op::Call(.., Call::Lookup | Call::LookupIn(_) | Call::Get(_) | Call::Watch(..))
        )
    }

    fn is_failure(reply: &Reply) -> bool {
        *reply == Reply::NoPath
    }

    /// Like Consul, the leader waits for twice the time to live.
    fn timeouts(&self) -> Vec<(Op, Span)> {
        let expiry = |(id, session): (&SessionId, &Session)| {
            Some((
                Op::Update(session.dc, Update::Expire(*id, session.renewals)),
                session.terms.ttl? * 2,
            ))
        };
        let mut all: Vec<_> = self.sessions.iter().filter_map(expiry).collect();
        for (id, session) in &self.delays() {
            all.push((Op::Update(session.dc, Update::EndDelay(*id)), session.terms.lock_delay));
        }
        all
    }

    fn show_reply(reply: &Reply) -> String {
        match reply {
            Reply::Options(_) => "Options".to_owned(),
            reply => format!("{reply:?}"),
        }
    }
}

impl Model for Catalog {
    const ENDINGS: &'static [&'static str] = &[CALLS_ANSWERED.name, LOCK_PROGRESS.name];

    fn specification() -> Option<Box<dyn Specification<Catalog>>> {
        Some(Box::<CatalogSpecification>::default())
    }

    fn promises() -> &'static [ServicePromise] {
        const fn always(Property { name, sentence, .. }: Property) -> ServicePromise {
            ServicePromise { property: name, except: &[], drift: None, words: sentence }
        }
        const {
            &[
                always(APPLICATION_RULES),
                always(LOCK_RECIPE),
                always(CALLS_ANSWERED),
                always(LOCK_PROGRESS),
            ]
        }
    }

    fn client_check() -> Option<Box<dyn ClientCheck<Catalog>>> {
        Some(Box::<Clients>::default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consul::rules::Resource;

    const OWNER: NodeId = NodeId::client(0);
    const NODE: NodeId = NodeId(0);

    fn call(catalog: &mut Catalog, call: Call) -> Reply {
        catalog.apply(&Op::Call(Dc::PRIMARY, Token::Of(OWNER), call))
    }

    fn create(catalog: &mut Catalog, checks: SessionChecks) -> Reply {
        let ttl = Some(Span::secs(10));
        let lock_delay = Span::secs(15);
        call(catalog, Call::Create(Terms { owner: OWNER, node: NODE, checks, ttl, lock_delay }))
    }

    #[test]
    fn each_failure_ends_only_the_sessions_that_depend_on_it() {
        let mut catalog = Catalog::default();
        assert_eq!(create(&mut catalog, SessionChecks::Service), Reply::NoSession);
        catalog.update(&Update::Instances(NODE, [(OWNER, true)].into()));
        for checks in [SessionChecks::None, SessionChecks::Node, SessionChecks::Service] {
            create(&mut catalog, checks);
        }
        assert!(catalog.sessions.keys().eq(&[1, 2, 3]));
        catalog.update(&Update::Instances(NODE, [(OWNER, false)].into()));
        assert!(catalog.sessions.keys().eq(&[1, 2]));
        catalog.update(&Update::NodeFailed(NODE));
        assert!(catalog.sessions.keys().eq(&[1]));
    }

    #[test]
    fn outdated_timeouts_change_nothing() {
        let mut catalog = Catalog::default();
        create(&mut catalog, SessionChecks::None);
        create(&mut catalog, SessionChecks::None);
        call(&mut catalog, Call::Renew(1));
        catalog.update(&Update::Expire(1, 0));
        assert_eq!(call(&mut catalog, Call::Acquire(1)), Reply::Acquired(1));
        catalog.update(&Update::Expire(1, 1));
        catalog.update(&Update::EndDelay(2));
        assert_eq!(call(&mut catalog, Call::Acquire(2)), Reply::Busy);
        catalog.update(&Update::EndDelay(1));
        assert_eq!(call(&mut catalog, Call::Acquire(2)), Reply::Acquired(2));
    }

    #[test]
    fn neither_a_client_nor_an_old_copy_restores_revoked_access() {
        let mut catalog = Catalog::default();
        catalog.rules.set(OWNER, Resource::Service, Access::Deny);
        call(&mut catalog, Call::SetRule(OWNER, Resource::Service, Access::Write));
        catalog.update(&Update::CopyRules(Rules::default()));
        assert_eq!(call(&mut catalog, Call::Lookup), Reply::Denied);
    }
}
