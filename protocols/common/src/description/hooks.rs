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

/// The default of [`Protocol::describe`].
pub(crate) fn from_hooks<P: Protocol>(options: Configured<'_, P>) -> Description<'_, P> {
    let Configured { config, added, is_for_hook } = options;
    let mut it = Description::<P>::new();
    it.terms.has_hooks = true;
    if is_for_hook {
        return it;
    }
    let evidence = P::TESTED_BY.iter().flat_map(|(fact, all)| all.iter().map(|one| (*one, *fact)));
    it.fixed = Fixed {
        liveness: P::ENDINGS.to_vec(),
        evidence: evidence.collect(),
        decides_in_order: P::decides_in_order(),
        causes_by_name: P::implied_by,
        ..it.fixed
    };
    it.terms.promises = P::promises_with(config, added);
    for property in crate::run::properties::<P>(P::ENDINGS) {
        it.terms.max_drift.extend(P::drift_bound(config, property).map(|ppm| (property, ppm)));
    }
    it.terms.max_delay = P::delay_bound(config).map(|bound| (bound, ""));
    it.terms.check_every = P::check_every(config);
    it.terms.program = Box::new(|| P::external(config));
    it.applies = Some(P::applies);
    it.unfinished.push(P::unfinished);
    it.fixed.roles = P::roles();
    it.fixed.has_own_roles = it.fixed.roles != crate::protocol::election_roles();
    it.planting.plant_added = Some(P::plant_added);
    it.planting.unmask = Some(Box::new(P::unmask));
    it.nodes(P::sizes())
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
            (adapter.usual_causes, adapter.first_node) = (P::USUAL_CAUSES, P::FIRST_NODE);
            (adapter.refuses, adapter.versions) = (P::refuses, P::versions);
            (adapter.around_run, adapter.runs_twice) = (P::around_run, P::runs_twice);
        })
}
