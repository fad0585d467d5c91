//! The first lines of a report: the verdict, and what the scenario shows.

use crate::collect_btree::tree;
use crate::colour::{BAD, GOOD, NAME, WARN};
use crate::layout::Layout;
use crate::verdict::{Headline, meant};
use crate::words::{counted, cut, join, whole, width, wrap};
use anstyle::Style;
use results::judge::Judgement;
use results::outcome::Verdict;
use results::sorted::VecSet;
use results::summary::{Expectation, Summary};

/// Where the lines below the verdict start: behind the word.
const INDENT: usize = 7;

/// The verdict, the title, and what a reader must know to understand them. `planted` are bugs of the scenario itself.
pub(super) fn text(summary: &Summary, planted: &[String], layout: Layout) -> String {
    let meant = meant(summary);
    let headline = Headline::of(summary);
    let mut out = verdict(word(headline.verdict), &summary.scenario, &headline.text, layout);
    for caveat in &headline.caveats {
        for (index, line) in wrap(caveat, layout.width - INDENT - 2).iter().enumerate() {
            out += &format!("{:INDENT$}{} {line}\n", "", if index == 0 { '-' } else { ' ' });
        }
    }

    // Below a list of caveats, a title without a label would read like one more of them.
    let is_labelled = !headline.caveats.is_empty() && !summary.title.is_empty();
    let title = format!("{}{}", if is_labelled { "Scenario: " } else { "" }, summary.title);
    for text in [title, lesson(summary, &meant, planted)] {
        if !text.is_empty() {
            lines(&mut out, &text, layout);
        }
    }
    out
}

/// Only the verdict and the title, so that a violation can follow at once.
pub(super) fn short(summary: &Summary, layout: Layout) -> String {
    let headline = Headline::of(summary);
    let mut out = verdict(word(headline.verdict), &summary.scenario, &headline.text, layout);
    lines(&mut out, &summary.title, layout);
    out
}

/// What [`short`] leaves out, in sentences without a full stop.
pub(super) fn remarks(summary: &Summary, planted: &[String]) -> Vec<String> {
    let mut all = Headline::of(summary).caveats;
    all.extend(lesson(summary, &meant(summary), planted).strip_suffix('.').map(str::to_owned));
    all
}

/// Returns the verdict on what protocols or variants have in common or not.
pub(super) fn between(
    scenario: &str,
    contenders: &[String],
    expectations: &[Expectation],
    layout: Layout,
) -> String {
    let names = join(contenders);
    let found = Judgement::between(expectations).verdict;

    let needs = expectations.iter().find_map(|expectation| expectation.needs);
    let result = match (found, needs) {
        (Verdict::Broken, _) => "an expectation in [expect.between] was not met".to_owned(),
        (Verdict::Holds, None) => format!("{names} compare as the scenario expects"),
        (Verdict::Holds, Some(needs)) => {
            let runs = counted(needs, "run");
            format!("nothing failed so far, but the expectations that compare them need {runs}")
        }
        _ => "the runs could not decide an expectation that compares them".to_owned(),
    };
    verdict(word(found), scenario, &result, layout)
}

pub(crate) fn word(verdict: Verdict) -> (&'static str, Style) {
    match verdict {
        Verdict::Holds => ("HOLDS ", GOOD),
        Verdict::NotJudged => ("NOT JUDGED", WARN),
        Verdict::Broken => ("BROKEN", BAD),
        Verdict::Unknown => ("UNDECIDED", WARN),
    }
}

/// `HOLDS  raft/soak: all 100 runs kept every promise`. Scripts search for the first word.
///
/// The name is never cut: its end distinguishes the variants. If it is longer than a line, it continues below.
pub(crate) fn verdict(
    (word, style): (&str, Style),
    name: &str,
    result: &str,
    layout: Layout,
) -> String {
    let mut out = layout.colour.paint(style, word) + " ";
    let mut before = word.len() + 1;

    // Break a long name into lines, before an `@` if there is one.
    let mut name = whole(name);
    while before + width(&name) >= layout.width {
        let fitting = cut(&name, layout.width - before).chars().count() - 1;
        let end = name.char_indices().nth(fitting.max(1)).map_or(name.len(), |(at, _)| at);
        let last_at_sign = name[..end].rfind('@').filter(|at| *at > 0);
        let rest = name.split_off(last_at_sign.unwrap_or(end));
        out += &format!("{}\n{:INDENT$}", layout.colour.paint(NAME, &name), "");
        name = rest;
        before = INDENT;
    }

    // Write as much of the result as fits behind the name. To find out, wrap it behind a dummy word of dashes that is
    // as long as the line so far, and then remove that word.
    let start = "-".repeat(before + width(&name) + 1);
    let mut text = wrap(&format!("{start} {result}"), layout.width).into_iter();
    let first = text.next().unwrap_or_default();
    let end = first.get(start.len()..).unwrap_or_default();
    out += &format!("{}:{end}\n", layout.colour.paint(NAME, &name));

    // Write the rest of the result below.
    let rest = text.collect::<Vec<_>>().join(" ");
    if !rest.is_empty() {
        lines(&mut out, &rest, layout);
    }
    out
}

pub(crate) fn lines(out: &mut String, text: &str, layout: Layout) {
    for line in wrap(text, layout.width - INDENT) {
        out.push_str(format!("{}{line}", " ".repeat(INDENT)).trim_end());
        out.push('\n');
    }
}

/// Returns what a scenario shows that is meant to show a violation, and why that says nothing against the protocol.
fn lesson(summary: &Summary, meant: &[&Expectation], planted: &[String]) -> String {
    if meant.is_empty() {
        return String::new();
    }

    let names: Vec<String> =
        meant.iter().map(|expectation| crate::verdict::named(&expectation.text)).collect();
    let names = match names.len() {
        many @ 5.. => format!("{many} properties"),
        _ => join(&names),
    };
    let mut text = format!("This scenario is meant to show a violation of {names}.");

    // Collect the kinds of fault that have put the violations outside of a promise.
    let is_never_promised = |name: &str| {
        summary.properties.iter().any(|counts| counts.property == name && counts.is_never_promised)
    };
    let kinds: VecSet<String> = tree(
        summary
            .broken
            .iter()
            .filter(|violation| !violation.promised && !is_never_promised(&violation.property))
            .flat_map(|violation| {
                violation.uncovered_faults.iter().map(|kind| format!("`{kind}`"))
            }),
    );

    // The reason is a planted bug, or a fault under which the property is not promised.
    if !planted.is_empty() {
        let word = if planted.len() == 1 { "bug" } else { "bugs" };
        text += &format!(" It plants the {word} {}.", join(planted));
    } else if !kinds.is_empty() {
        let kinds: Vec<String> = kinds.into_iter().collect();
        let them = if meant.len() == 1 { "it" } else { "them" };
        let kinds = join(&kinds);
        text += &format!(" {} does not promise {them} under {kinds}.", summary.protocol);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::colour::Colour;

    #[test]
    fn a_long_name_stays_whole() {
        for length in 0..130 {
            let name = format!("{}.toml@{}", "f".repeat(length), "timeout-150ms..300ms-".repeat(3));
            let layout = Layout::new(Colour::Never, Some(60));
            let text = verdict(("BROKEN", BAD), &name, "2 of 3 runs failed", layout);
            assert!(text.lines().all(|line| width(line) <= 60), "{text}");
            let letters: String = text.split_whitespace().collect();
            assert_eq!(letters, format!("BROKEN{name}:2of3runsfailed"));
        }
    }

    #[test]
    fn a_long_verdict_continues_below() {
        let layout = Layout::new(Colour::Always, Some(60));
        let result = "all 100 runs kept every promise, but the clients sent no requests";
        let text = verdict(("HOLDS ", GOOD), "raft/soak", result, layout);
        assert!(
            text.contains("HOLDS ") && text.ends_with("\n       clients sent no requests\n"),
            "{text:?}"
        );
        assert!(text.lines().all(|line| width(line) < 60 + 24));
    }
}
