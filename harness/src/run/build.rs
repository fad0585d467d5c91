//! Builds the world of a job, with its clients and observers. Only this needs the protocol's own types, so it is all
//! that the crate of a protocol compiles for a run.

use super::clients;
use super::observers::Observers;
use super::simulation::{Follow, Simulation, TypedSimulation};
use crate::description::{Configured, with_default};
use crate::{Job, Protocol, ProtocolInfo, TraceDetail};
use sim_core::World;

/// [`build`] for one protocol.
pub type Build = fn(BuildRequest<'_>);

/// What to build, and what to do with it. The simulation borrows from the builder, so it cannot be returned.
pub struct BuildRequest<'a> {
    pub(super) job: &'a Job<'a>,
    pub(super) info: &'static ProtocolInfo,
    pub(super) then: &'a mut dyn FnMut(&mut dyn Simulation),
}

/// Builds the simulation of a job, and hands it over.
pub fn build<P: Protocol>(request: BuildRequest<'_>) {
    with_simulation::<P>(request.info, request.job, None, &mut |sim| (request.then)(sim));
}

/// Like [`build`], with the protocol's types. `follow` lets the simulation follow an exact order of events.
#[inline(never)]
pub(super) fn with_simulation<P: Protocol>(
    info: &'static ProtocolInfo,
    job: &Job<'_>,
    follow: Option<Follow<P>>,
    then: &mut dyn FnMut(&mut TypedSimulation<'_, P>),
) {
    // Fit the options of the servers and of the clients to each other. The promises depend on both.
    let mut config = job.options.get::<P::Config>().clone();
    let clients::Fitted { mut clients, policy, warnings } =
        with_default::<P, _>(|description| clients::fit(description, info, job, &mut config));
    let options = Configured { config: &config, cluster_size: Some(job.settings.nodes) };
    let description = P::describe(options).with_service(&policy);

    // Create the observers. The clients learn how many equal replies they need, and their check gets their settings.
    let mut observers = Observers::<P>::new(job, &description);
    observers.checks = description.checks(&config, &job.expected);
    if let Some(clients) = &mut clients {
        clients.matching = (description.contract.matching)(job.settings.nodes);
        if let Some(check) = &mut observers.client_check {
            check.configure(&policy);
            check.start(clients, &job.settings);
        }
    }

    // Create the world. Fill its disks, if the scenario starts from a given state.
    let all_clients = clients::all::<P::Service>(job, clients.as_ref());
    let mut world =
        World::new(job.settings.clone(), config.clone(), all_clients, job.plan.clone(), job.seed)
            .with_guests(clients::guests(job))
            .with_client_policy(policy);
    if let Some(start) = description.start {
        start(&mut world, &mut observers.history);
    }
    if job.extras.random_events {
        world.write_out();
    }
    if job.extras.moments {
        world.learn_moments();
    }
    if job.extras.trace >= TraceDetail::Steps {
        world.narrate();
    }

    then(&mut TypedSimulation { info, follow, description, clients, warnings, world, observers });
}
