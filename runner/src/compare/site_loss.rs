//! The loss of each site, as a situation. All nodes of the site crash, and its clients go on.

use super::probes::{Prober, only_fault, quarter_in_seconds};
use super::situations;
use sim_core::compared::Contender;
use sim_core::compared::median::FEWEST;
use sim_core::compared::situation::Phase;
use sim_core::outage::End;
use sim_core::sites::Sites;
use sim_core::{Span, Time};

pub(super) fn add(contender: &mut Contender, prober: &mut Prober<'_, '_>) {
    let Some(sites) = Sites::of(&prober.runner.scenario.network) else { return };
    let nodes = contender.summary.nodes.first().copied().unwrap_or(0);
    let quarter = quarter_in_seconds(contender);

    for site in sites.names.iter().filter(|site| !sites.at(site, nodes, 0).is_empty()) {
        let settings = [
            format!("duration={}s", 3 * quarter),
            only_fault(
                contender,
                prober.runner,
                Some(format!(r#"{{at="{quarter}s",crash="{site}"}}"#)),
            ),
        ];
        for run in prober.run(contender, &settings, 0..FEWEST) {
            for mut figures in run.record.situations {
                if figures.phase == Phase::DuringWritten {
                    (figures.phase, figures.title) =
                        (Phase::SiteDown, format!("While {site} is down"));
                    let end = Time::ZERO + Span::secs(3 * quarter);
                    if let Some(outage) =
                        figures.outage.as_mut().filter(|it| it.since + it.length >= end)
                    {
                        // The site returns only because the run ends.
                        outage.end = End::Never;
                        outage.length = end.since(outage.since);
                    }
                    situations::add(&mut contender.situations, run.outcome.seed, figures);
                }
            }
        }
    }
}
