//! Sagas as a `Protocol`: promises, roles and time limits.

use super::bugs::Bug;
use super::config::{Config, Locks, Style};
use super::design::Design;
use super::invariants::duties::Duties;
use super::invariants::{self, Invariants, durable};
use super::layout::Layout;
use super::promises::*;
use super::{Saga, Sagas};
use checkers::properties::CATCH_UP;
use harness::promise::CRASH_RECOVERY;
use harness::{Configured, Description, Protocol};
use sim_core::fault::{Role, Target};
use sim_core::{Settings, Span};

impl<S: Sagas> Protocol for Saga<S> {
    type Safety = Invariants<S>;

    fn about() -> &'static str {
        "transaction in steps that are undone if a later step fails (Garcia-Molina and Salem, 1987)"
    }

    /// Describes what sagas promise, how the simulator checks it, and which clusters they support.
    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let config = options.config;
        let shortest_retry = config.resend.min(config.redelivery);
        let has_locks = config.locks != Locks::None;

        // A scenario may list its own steps. A weak design gives up some of the promises.
        let design = if S::IS_LISTED { Design::of(config) } else { Design::default() };
        let is_weak = design.is_weak();
        let design_for_times = design.clone();
        let design_for_hosts = design.clone();

        // Check the duties only for the built-in sagas. They assume that a service answers at once.
        let base = Description::<Self>::new();
        let base = if S::IS_LISTED { base } else { base.duties::<Duties>() };

        base.work(design.0.as_ref().map(|plan| plan.work()))
            .checks_operations(move |text| super::own::validate_operation(&design, text))
            .only_if(!is_weak, &invariants::OF_SOUND_DESIGNS)
            // The promises hold under crashes and restarts.
            .promise(CRASH_RECOVERY, &[SAGA_ATOMICITY, STEPS_ONCE, UNDO_WHAT_WAS_DONE])
            .promise(CRASH_RECOVERY, &[REVERSE_ORDER, NO_RETURN_PAST_PIVOT, MESSAGE_IFF_STATE])
            .promise(CRASH_RECOVERY, &[ORDER_PER_KEY, TRUTHFUL_OUTCOMES, CONSERVATION])
            .promise_if(S::can_run_short(), CRASH_RECOVERY, &[NEVER_NEGATIVE])
            .promise_if(has_locks, CRASH_RECOVERY, &[MARKS_EXCLUDE])
            .promise(CRASH_RECOVERY, &[SAGAS_END, OUTBOX_DRAINS, LOCKS_RELEASED, LIVE_AGAIN])
            .deadlines(&[SAGAS_END, OUTBOX_DRAINS, LOCKS_RELEASED], invariants::unfinished)
            // A node must recover these parts of its state from its disk.
            .durable("its rows and locks", durable::rows)
            .durable("its outbox", durable::outbox)
            .durable("its sagas", durable::sagas)
            // A property is judged only if it applies to the options, and if the run has put it to the test.
            .without(&[CATCH_UP])
            .only_if(S::can_run_short(), &[NEVER_NEGATIVE])
            .only_if(has_locks, &[MARKS_EXCLUDE, LOCKS_RELEASED])
            .evidence_from("begins", &[SAGA_ATOMICITY, TRUTHFUL_OUTCOMES, MESSAGE_IFF_STATE])
            .evidence_from("begins", &[CONSERVATION, SAGAS_END, OUTBOX_DRAINS, LOCKS_RELEASED])
            .evidence_from("does", &[STEPS_ONCE, UNDO_WHAT_WAS_DONE, REVERSE_ORDER])
            .evidence_from("does", &[NO_RETURN_PAST_PIVOT, ORDER_PER_KEY, NEVER_NEGATIVE])
            .evidence_from("does", &[MARKS_EXCLUDE])
            // The cluster: its size, and the roles and hosts that faults can name.
            .nodes(2..=100)
            .roles(&[
                ("orchestrator", Target::The(Role::Leader)),
                ("a-service", Target::A(Role::Follower)),
                ("a-follower", Target::A(Role::Follower)),
                ("followers", Target::Every(Role::Follower)),
            ])
            .hosts(move |nodes| {
                Layout::of::<S>(config, nodes).named_hosts(&design_for_hosts, S::SERVICE_NAMES)
            })
            // Each service exists only once, so every node may be needed.
            .can_make_progress(|nodes| nodes.live().count() == nodes.len())
            // The time limits.
            .recovery_time(move |settings| recovery_time(config, &design_for_times, settings))
            .timeouts(&[("step-timeout", config.step_timeout)])
            .shortest_timer(shortest_retry.min(config.heartbeat).min(config.watch_every()))
            // The options and the planted bugs.
            .connect(|config, clients| S::inform_clients(config, &mut clients.load))
            .validate(|options| {
                if S::IS_LISTED && options.locks != Locks::None {
                    let why =
                        "`locks` needs shared data, which the steps in `steps` do not have; remove it";
                    return Some(why.into());
                }
                let has_parallel = options.listed.steps.iter().any(|step| step.parallel);
                if has_parallel && options.style == Style::Choreographed {
                    let why = "`parallel` steps need an orchestrator; write style = \"orchestrated\"";
                    return Some(why.into());
                }
                options.complaint()
            })
            .warnings(|setup| setup.config.warnings())
            .bugs_where(|config| &mut config.bugs, S::shows)
            .has_own_bugs(S::IS_LISTED)
            .unmask(Bug::config)
    }
}

/// A saga may have to run all its steps and undo them again. An orchestrated saga may need repeated
/// requests and the full time limit for each step. For a choreographed one, the watchdog may have to ask,
/// and dead letters may have to be sent again, at each step. Other sagas may then have waited for its
/// locks.
fn recovery_time(config: &Config, design: &Design, settings: &Settings) -> Span {
    let delay = settings.network.longest_delay() + settings.costs.sync.to * 8;
    let each = match config.style {
        Style::Orchestrated => config.step_timeout + config.resend * 4,
        Style::Choreographed => config.watchdog + config.redelivery * 4,
    };
    let takeover = if config.fail_over { config.takeover * 8 } else { Span::ZERO };
    let listed = design.0.as_ref().map_or(&[][..], |plan| &plan.listed);
    let work = Span(listed.iter().map(|step| step.duration.to.0).sum()) * 3;
    ((each + delay * 4) * (2 * listed.len().max(5) as u64) + work + takeover + Span::secs(2))
        .in_tenths()
}

#[cfg(test)]
mod tests {
    use super::*;
    use checkers::model::orders::Orders;
    use harness::described;
    use harness::promise::table;

    #[test]
    fn the_table_lists_the_promises_of_the_code() {
        let marks = Config { locks: Locks::Refuse, ..Config::default() };
        let promised = described::promises::<Saga<Orders>>(&marks);
        table::assert_says(include_str!("PROMISES.md"), &promised);
    }
}
