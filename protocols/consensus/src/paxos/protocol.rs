//! Paxos's entry in the catalogue of protocols.

use super::Paxos;
use super::config::BackOff;
use crate::single_decree::promises;
use harness::{Configured, Description, Protocol};
use sim_core::{NodeSet, SettingWarning};

impl Protocol for Paxos {
    type Safety = super::invariants::Invariants;

    fn about() -> &'static str {
        "single-decree Paxos: independent decisions, which any node may propose (Lamport, 1998 and 2001)"
    }

    fn describe(options: Configured<'_, Self>) -> Description<'_, Self> {
        let is_safe = options.cluster_size.is_none_or(|nodes| options.quorums().intersect(nodes));
        promises::describe::<Self>(options.pace(), options.back_off == BackOff::Random)
            .promises_only_if(is_safe)
            .can_make_progress(|nodes| {
                let up = nodes.live().map(|(machine, _)| nodes.identity(machine)).collect();
                nodes.config().quorums().are_met(NodeSet::first(nodes.len() as u32), up)
            })
            .duties::<super::duties::Duties>()
            .durable("its promises and votes", |a, b| a.node.has_acceptors_of(&b.node))
            .shown_as(|paxos| paxos.node.show_acceptors(usize::MAX).join("; "))
            .durable("its decisions", |a, b| {
                a.node.learner.decisions() == b.node.learner.decisions()
            })
            .shown_as(|paxos| format!("{:?}", paxos.node.learner.decisions()))
            .starts_from(options.start.len(), super::start::fill_disks)
            .validate(|options| options.start_complaint().or_else(|| options.complaint()))
            .warnings(|setup| {
                let never_pauses = setup.config.back_off == BackOff::None;
                let mut all =
                    SettingWarning::all_ignored(&[(never_pauses, "pause", "`back-off` is `none`")]);
                all.append(&mut setup.config.quorums().warnings(setup.settings.nodes));
                all
            })
            .bugs(|config| &mut config.bugs)
            .unmask(super::bugs::Bug::config)
    }
}
