//! Between a description and the single hooks that [`Protocol`] had before it. Each is the default of the other, so
//! older protocols run, and older code can still call the hooks of a protocol that has a description.

use super::{Configured, Description, Fixed};
use crate::protocol::Protocol;
use sim_core::Added;

/// Reads the protocol's own description. A protocol without one gets that of [`Description::new`], which has the
/// defaults of all hooks, and `read` also gets `false` then.
pub(crate) fn own<P: Protocol, T>(
    config: &P::Config,
    added: &Added,
    read: impl FnOnce(&Description<'_, P>, bool) -> T,
) -> T {
    let description = P::describe(Configured { config, added, is_for_hook: true });
    read(&description, !description.terms.has_hooks)
}

/// Builds a description from the single hooks of a protocol. This is the default of [`Protocol::describe`].
pub(crate) fn from_hooks<P: Protocol>(options: Configured<'_, P>) -> Description<'_, P> {
    let Configured { config, added, is_for_hook } = options;
    let mut description = Description::<P>::new();
    description.terms.has_hooks = true;

    // Return the empty description if the default of a hook asks for it. Reading the hooks would recurse for ever.
    if is_for_hook {
        return description;
    }

    // Read the hooks that do not depend on the options. `TESTED_BY` lists properties by fact; turn it into pairs.
    let evidence = P::TESTED_BY
        .iter()
        .flat_map(|(fact, properties)| properties.iter().map(|property| (*property, *fact)));
    description.fixed = Fixed {
        liveness: P::ENDINGS.to_vec(),
        evidence: evidence.collect(),
        decides_in_order: P::decides_in_order(),
        causes_by_name: P::implied_by,
        ..description.fixed
    };

    // Read the promises, and the bounds on clock drift and delay that they assume.
    description.terms.promises = P::promises_with(config, added);
    for property in crate::run::properties::<P>(P::ENDINGS) {
        if let Some(ppm) = P::drift_bound(config, property) {
            description.terms.max_drift.push((property, ppm));
        }
    }
    description.terms.max_delay = P::delay_bound(config).map(|bound| (bound, ""));
    description.terms.check_every = P::check_every(config);
    description.terms.program = Box::new(|| P::external(config));

    // Set these fields directly, because no builder method takes their hooks as they are.
    description.applies = Some(P::applies);
    description.unfinished.push(P::unfinished);
    description.fixed.roles = P::roles();
    description.fixed.has_own_roles = description.fixed.roles != crate::protocol::election_roles();
    description.planting.plant_added = Some(P::plant_added);
    description.planting.unmask = Some(Box::new(P::unmask));

    // Pass the remaining hooks to the builder.
    description
        .nodes(P::sizes())
        .nodes_to_tolerate(P::tolerating)
        .measures(P::own_measures())
        .closed_forms(P::CLOSED_FORMS)
        .added_kinds(P::ADDED_KINDS)
        .byzantine_nodes(|nodes| P::liars(config, nodes))
        .matching(|nodes| P::matching(config, nodes))
        .can_make_progress(P::can_go_on)
        .members(P::members)
        .voters(P::voters)
        .open_change(P::open_change)
        .recovery_time(|settings| P::settle_with(config, added, settings))
        .catch_up_time(|settings, slots| P::bring_up(config, settings, slots))
        .time_after_recovery(|settings| P::afterglow(config, settings))
        .shortest_timer(P::shortest_timer(config))
        .validate(|options| P::complaint_with(options.config, options.added))
        .warnings(P::warnings)
        .derive(P::derive)
        .bugs_by_hand(P::bugs(), P::plant, P::is_mutated_with)
        .service_bugs(P::service_bugs)
        .adapter(|adapter| {
            adapter.usual_causes = P::USUAL_CAUSES;
            adapter.first_node = P::FIRST_NODE;
            adapter.refuses = P::refuses;
            adapter.versions = P::versions;
            adapter.around_run = P::around_run;
            adapter.runs_twice = P::runs_twice;
        })
}
