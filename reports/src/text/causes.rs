//! The failures of one fingerprint, by the last errors of the services.

use crate::colour::NAME;
use crate::layout::Layout;
use crate::verdict::named;
use crate::words::{self, counted, wrap};
use results::cause::Cause;
use results::summary::{SeedViolation, Summary};

pub(super) fn of<'a>(summary: &'a Summary, violation: &SeedViolation) -> Vec<&'a Cause> {
    let is_its = |cause: &&Cause| {
        cause.property == violation.property && cause.fingerprint == violation.fingerprint
    };
    summary.causes.iter().filter(is_its).collect()
}

/// Returns, for each fingerprint with known causes: a heading, and the seeds of each cause.
pub(super) fn text(summary: &Summary, layout: Layout) -> String {
    let mut out = String::new();
    // A fingerprint groups the failures of one kind. Skip a group without known causes.
    for group in super::violations::fingerprints(summary) {
        let causes = of(summary, group[0]);
        if causes.is_empty() || summary.seeds.run == 1 {
            continue;
        }

        let heading = format!(
            "Failures of {} by the last errors of the services (fingerprint {})",
            named(&group[0].property),
            group[0].fingerprint
        );
        out +=
            &format!("\n{}\n", layout.colour.paint(NAME, &wrap(&heading, layout.width).join("\n")));

        // A cause reads "seeds 3 and 8: in the first, `error` (also in 2 of 90 passed runs)".
        for cause in &causes {
            // Say that the error is that of the first run, because its ids and times can differ in the others.
            let example =
                if cause.sign.is_some() && cause.seeds.len() > 1 { "in the first, " } else { "" };
            let mut text = format!(
                "{}: {example}{}",
                words::seeds(&cause.seeds),
                cause.sign.as_deref().unwrap_or("none of these errors")
            );
            if cause.sign.is_some() && cause.passed > 0 {
                text += &format!(
                    " (also in {} of {})",
                    cause.passed_with_sign,
                    counted(cause.passed, "passed run")
                );
            }
            out += &format!("  {}\n", wrap(&text, layout.width - 4).join("\n    "));

            // If there are several causes, add the command that replays the first seed of each.
            if causes.len() > 1 {
                let mut replayable = group.iter().filter(|violation| !violation.replay.is_empty());
                if let Some(first) = replayable.find(|violation| violation.seed == cause.seeds[0]) {
                    out += &format!("    {}\n", first.replay);
                }
            }
        }
    }
    out
}
