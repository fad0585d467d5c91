//! Counterexamples of failures.

use crate::build::{forgotten_vote, ms, stale_read};
use reports::{Colour, counterexample, steps};
use results::summary::SeedViolation;
use results::trace::TraceCause;

#[test]
fn two_leaders_in_one_term() {
    let (trace, violation) = forgotten_vote();
    let about = "at most one leader in a term";
    insta::assert_snapshot!(counterexample::counterexample(
        &violation,
        about,
        &trace,
        Colour::Never
    ));
}

#[test]
fn the_story_of_a_stale_read_lists_its_operations() {
    let (trace, violation) = stale_read();
    let about = "reads and writes look as if one copy had done them in order";
    insta::assert_snapshot!(counterexample::counterexample(
        &violation,
        about,
        &trace,
        Colour::Never
    ));
}

#[test]
fn operations_are_found_by_their_words() {
    let (trace, violation) = stale_read();
    let why = "c2's get x returned 1, which no order allows after c1's put x 2 = ok".into();
    let told = counterexample::counterexample(
        &SeedViolation { why, ..violation },
        "",
        &trace,
        Colour::Never,
    );
    assert!(told.contains("  c1#5     put x 2"), "{told}");
    assert!(told.contains("  c2#3     get x"), "{told}");
}

#[test]
fn the_story_of_a_restart_shows_the_forgotten_vote() {
    let (trace, violation) = forgotten_vote();
    let boot = trace.steps.iter().rfind(|step| step.cause == TraceCause::Boot);
    let boot = boot.expect("n3 restarts last");
    let why = "n3 restarted and lost its vote for n2 in term 4".into();
    let violation = SeedViolation { step: Some(boot.number), at: Some(boot.at), why, ..violation };
    let told = counterexample::counterexample(&violation, "", &trace, Colour::Never);
    assert!(told.contains("n3 gets n2's ask (term 4), and sends vote to n2"), "{told}");
    assert!(told.contains("this violates election-safety"), "{told}");
}

#[test]
fn heartbeats_do_not_crowd_out_what_matters() {
    let (trace, violation) = forgotten_vote();
    let told = counterexample::counterexample(&violation, "", &trace, Colour::Never);
    assert!(!told.contains("append"), "{told}");
    for needed in
        ["n1 crashes", "n3 crashes", "n3 gets n2's ask", "n3 gets n1's ask", "n3 restarts"]
    {
        assert!(told.contains(needed), "{needed} is missing:\n{told}");
    }
}

#[test]
fn a_planted_bug_changes_only_the_mark() {
    let (mut trace, violation) = forgotten_vote();
    let blind = counterexample::counterexample(&violation, "", &trace, Colour::Never);
    let steps = |text: &str| {
        let diagram = text.lines().take_while(|line| !line.contains("╳ crash"));
        String::from_iter(diagram.filter(|line| !line.contains("first changes")))
    };

    for index in (0..trace.steps.len()).step_by(7) {
        trace.details.first_difference = Some(index);
        let marked = counterexample::counterexample(&violation, "", &trace, Colour::Never);
        assert_eq!(steps(&marked), steps(&blind));
        assert_eq!(
            marked.contains("first changes"),
            Some(trace.steps[index].number) <= violation.step
        );
    }
}

#[test]
fn colour_changes_no_word() {
    let (trace, violation) = forgotten_vote();
    let plain = counterexample::counterexample(&violation, "a property", &trace, Colour::Never);
    let coloured = counterexample::counterexample(&violation, "a property", &trace, Colour::Always);
    assert!(coloured.contains('\u{1b}') && !plain.contains('\u{1b}'));
    assert_eq!(stripped(&coloured), plain);
}

fn stripped(text: &str) -> String {
    let mut out = String::new();
    let mut parts = text.split('\u{1b}');
    out.push_str(parts.next().unwrap_or_default());
    for part in parts {
        out.push_str(part.split_once('m').map_or(part, |(_, rest)| rest));
    }
    out
}

#[test]
fn a_listing_of_a_window() {
    let (trace, _) = forgotten_vote();
    insta::assert_snapshot!(steps::steps(&trace, ms(5_000), ms(5_393), Colour::Never));
}

#[test]
fn a_window_without_steps_says_so() {
    let (trace, _) = forgotten_vote();
    let listing = steps::steps(&trace, ms(90_000), ms(91_000), Colour::Never);
    assert!(listing.starts_with("no step from 90s to 91s"), "{listing}");
}

#[test]
fn a_run_that_was_not_written_down() {
    let told = counterexample::counterexample(
        &SeedViolation::default(),
        "",
        &Default::default(),
        Colour::Never,
    );
    assert!(told.contains("No steps were recorded"), "{told}");
}
