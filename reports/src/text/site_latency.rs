//! The table of the latency at each site.

use crate::small::tables::Table;
use crate::words::brief;
use results::Span;
use results::latency::{PHASES, SiteLatency};

/// Empty if the network has no sites.
pub(crate) fn tables(all: &[SiteLatency]) -> Vec<Table> {
    let mut rows = Vec::new();
    for row in all
        .chunk_by(|a, b| (&a.site, &a.kind) == (&b.site, &b.kind))
        .filter(|row| !row[0].kind.is_empty())
    {
        let cells = PHASES.map(|phase| match row.iter().find(|latency| latency.phase == phase) {
            Some(latency) => format!("{} ({})", brief(Span(latency.p50)), brief(Span(latency.p99))),
            None => "-".to_owned(),
        });
        rows.push([&[format!("{} at {}", row[0].kind, row[0].site)][..], &cells].concat());
    }

    let heads = &["requests", "before any fault", "during faults", "after faults"];
    let notes = vec![
        "Each cell has the p50 latency of the successful requests, and their p99 in brackets."
            .into(),
    ];
    Vec::from_iter((!rows.is_empty()).then_some(Table {
        title: "Latency by site",
        heads,
        rows,
        notes,
    }))
}
