//! Tests invariants: shows them a correct run in which some effects are missing or changed.

use sim_core::drive::timed;
use sim_core::{
    Cause, Client, ClientSettings, ClientStep, Effect, Nodes, Observer, Process, Property, Safety,
    Service, Settings, Span, SpanRange, Step, Time, VecSet, World,
};

/// Changes an effect, and returns whether it is hidden.
type Edit<'a, P> = &'a dyn Fn(&mut Effect<P>) -> bool;

/// Tests that the invariants `S` notice a wrong step of the process `P`, without a planted bug.
///
/// The nodes run unchanged. Only the invariants see edited effects: a function gets each effect, can change it, and
/// returns true to hide it. They see the steps of nodes and clients, but no faults.
///
/// ```
/// # use checkers::kit::Tampered;
/// # use sim_core::{Effect, Process, Property, Safety};
/// const STORED: Property = Property::safety("stored", "a node stores each value that it accepts");
///
/// # fn test<Node: Process, Invariants: Safety<Node>>() {
/// Tampered::<Node, Invariants>::assert_finds(&Default::default(), STORED, &|effect| {
///     matches!(effect, Effect::Append { .. })
/// });
/// # }
/// ```
#[non_exhaustive]
pub struct Tampered<'a, P: Process, S> {
    edit: Edit<'a, P>,
    safety: S,
    violated: VecSet<&'static str>,
}

impl<'a, P: Process, S: Safety<P>> Tampered<'a, P, S> {
    /// An observer for a [`World`] that the test drives itself.
    pub fn new(edit: Edit<'a, P>) -> Self {
        Tampered { edit, safety: S::default(), violated: VecSet::default() }
    }

    /// Whether the steps so far violate this property.
    pub fn violates(&self, property: Property) -> bool {
        self.violated.contains(&property.name)
    }

    /// Runs 5 nodes for 4 s without faults, once with this edit and once without it. If the service has loads, 3
    /// clients use the first one.
    ///
    /// # Panics
    ///
    /// Unless the property fails with the edit and holds without it.
    #[track_caller]
    pub fn assert_finds(config: &P::Config, property: Property, edit: Edit<'_, P>) {
        let fails = |edit: Edit<'_, P>| Tampered::<P, S>::new(edit).run(config).violates(property);
        assert!(!fails(&|_| false), "`{}` fails without the edit", property.name);
        assert!(fails(edit), "`{}` holds with the edit", property.name);
    }

    /// Like [`assert_finds`](Self::assert_finds), with an edit that hides the messages of one of [`Process::KINDS`].
    #[track_caller]
    pub fn assert_finds_missing(config: &P::Config, property: Property, kind: &str) {
        Self::assert_finds(config, property, &|effect| match effect {
            Effect::Send { message, .. } => P::KINDS[P::kind(message)] == kind,
            _ => false,
        });
    }

    fn run(mut self, config: &P::Config) -> Self {
        let mut clients = Vec::new();
        if let Some((_, load)) = <P::Service as Service>::Client::loads().into_iter().next() {
            let settings = ClientSettings {
                think: SpanRange::millis(1, 20),
                interval: None,
                timeout: Span::secs(1),
                patience: Span::secs(3),
                persists_from: Time::NEVER,
                operations: 0,
                until: Time::NEVER,
                matching: Default::default(),
                policy: Default::default(),
                load,
                written: None,
            };
            clients = (0..3).map(|index| Client::new(&settings, index, 3)).collect();
        }

        let settings = Settings { nodes: 5, clients: clients.len() as u32, ..Settings::default() };
        let mut world = World::<P>::new(settings, config.clone(), clients, Default::default(), 1);
        world.start(&mut self);
        timed::run(&mut world, Time::ZERO + Span::secs(4), 1_000_000, &mut self);
        self
    }
}

impl<P: Process, S: Safety<P>> Observer<P> for Tampered<'_, P, S> {
    fn observe(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        let mut effects = step.effects.to_vec();
        effects.retain_mut(|effect| !(self.edit)(effect));
        let cause = match step.cause {
            Cause::Boot => Cause::Boot,
            Cause::Message { from, message } => Cause::Message { from, message },
            Cause::Request(request) => Cause::Request(request),
            Cause::Timer(timer) => Cause::Timer(timer),
            Cause::Synced => Cause::Synced,
            Cause::Killed => Cause::Killed,
        };
        let step = Step { cause, effects: &effects, ..*step };
        self.safety
            .check(nodes, &step, &mut |violation| _ = self.violated.insert(violation.property));
    }

    fn client(&mut self, step: &ClientStep<'_, P>) {
        self.safety
            .check_client(step, &mut |violation| _ = self.violated.insert(violation.property));
    }
}
