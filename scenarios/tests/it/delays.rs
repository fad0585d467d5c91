//! Delays as people measure them: what is read, drawn, refused and written back.

use super::all;
use scenarios::format::{Scenario, read, schema, write};
use sim_core::foreign::Delays;
use sim_core::{Rng, Span};
use support::Peer;

const TABLE: &str = r#"{ p50 = "2ms", p99 = "20ms", "p99.9" = "200ms", max = "1s" }"#;
/// The writes of LinkedIn's Voldemort on disks, as Bailis et al. fitted them.
const DISK: &str =
    r#"[{ weight = "38%", min = "1.05ms", shape = 1.51 }, { weight = 0.62, mean = "5.464ms" }]"#;

fn text(network: &str) -> String {
    format!("title = \"\"\nprotocol = \"raft\"\nnodes = 3\nduration = \"1s\"\n[network]\n{network}")
}

fn reads(text: &str) -> Scenario {
    read(text.as_bytes(), "delays", &all()).unwrap_or_else(|all| panic!("{}", all.render(false)))
}

/// 200 000 delays, in milliseconds.
fn drawn(delay: &str) -> Vec<f64> {
    let delays = Delays::of(&reads(&text(&format!("delay = {delay}"))).network);
    let mut rng = Rng::named(3, 5);
    (0..200_000).map(|_| delays.draw(&mut rng).0 as f64 / 1e6).collect()
}

/// Each share of the delays is longer than its time, within four standard errors.
fn assert_beyond(delays: &[f64], expected: &[(f64, f64)]) {
    let count = delays.len() as f64;
    for &(time, share) in expected {
        let found = delays.iter().filter(|delay| **delay > time).count() as f64 / count;
        let error = (share * (1.0 - share) / count).sqrt();
        assert!((found - share).abs() <= 4.0 * error, "{found} and not {share} exceed {time} ms");
    }
}

#[test]
fn a_table_gives_its_percentiles() {
    let given = [(2.0, 0.5), (20.0, 0.01), (200.0, 0.001), (1000.0, 0.0)];
    // Halfway between two percentiles, the share is their geometric mean.
    let between = [(1.0, 0.5_f64.sqrt()), (11.0, 0.005_f64.sqrt()), (600.0, 0.000_5)];
    assert_beyond(&drawn(TABLE), &[&given[..], &between].concat());
    let open = drawn(r#"{ min = "1ms", p90 = "2ms" }"#);
    assert_beyond(&open, &[(0.999, 1.0), (2.0, 0.1), (3.0, 0.01), (4.0, 0.001)]);
}

#[test]
fn a_pareto_delay_has_its_tail() {
    let delays = drawn(r#"{ min = "1ms", shape = 2 }"#);
    assert_beyond(&delays, &[(0.999, 1.0), (2.0, 0.25), (10.0, 0.01), (50.0, 0.000_4)]);
}

/// The shares are 0.38 (1.05 / t)^1.51 + 0.62 exp(-t / 5.464).
#[test]
fn a_mixture_follows_its_weights() {
    assert_beyond(
        &drawn(DISK),
        &[(1.0, 0.896_3), (3.0, 0.435_9), (10.0, 0.112_1), (50.0, 0.001_18)],
    );
    let parts = r#"[{ weight = 0, range = "9ms" }, { weight = "25%", range = "1ms" },
        { weight = "75%", range = "2ms" }]"#;
    assert_beyond(&drawn(parts), &[(0.5, 1.0), (1.5, 0.75), (2.5, 0.0)]);
}

/// Compares exact numbers, to detect platforms that draw different ones.
#[test]
fn all_platforms_draw_the_same_delays() {
    assert_eq!(drawn(TABLE)[..3], [5.189_176, 2.343_047, 0.219_295]);
    assert_eq!(drawn(DISK)[..3], [1.745_782, 3.174_251, 1.077_988]);
}

#[test]
fn the_longest_delay_covers_all_parts_and_kinds() {
    for (network, millis) in [
        (format!("delay = {TABLE}"), 1_000),
        (r#"delay = { min = "1ms", p90 = "2ms" }"#.into(), 3),
        (r#"delay = { p50 = "1ms", "p99.9" = "70ms" }"#.into(), 70),
        (r#"delay = { min = "1ms", shape = 2 }"#.into(), 10),
        (
            r#"delay = [{ weight = 0.999, mean = "1ms" }, { weight = 0.001, range = "2s" }]"#
                .into(),
            2_000,
        ),
        (r#"delay-of.vote = "1ms""#.into(), 10),
        (r#"delay-of.vote = "80ms""#.into(), 80),
        ("topology = \"one-room\"\ndelay-of.vote = \"3ms\"".into(), 3),
    ] {
        assert_eq!(
            reads(&text(&network)).network.longest_delay(),
            Span::millis(millis),
            "{network}"
        );
    }
}

#[test]
fn sized_each_form_fits_the_schema_and_is_written_back() {
    let mut schema = Peer::schema(&schema(&all()));
    let others = [r#"{ min = "235us", shape = 10 }"#, r#"{ mean = "3ms" }"#, r#""1ms..2ms""#];
    for delay in [TABLE, DISK].into_iter().chain(others) {
        for network in [
            format!("delay = {delay}"),
            format!("delay = {delay}\ndelay-of = {{ vote = {DISK}, append-reply = {delay} }}"),
            format!("topology = \"star\"\ndelay-of.vote = {delay}"),
        ] {
            let first = reads(&text(&network));
            let written = write(&first, &all(), &[]).expect("it was read");
            assert_eq!(reads(&written).network, first.network, "{written}");
            for text in [text(&network), written] {
                schema.accepts(&toml::from_str(&text).expect("it was read"));
            }
        }
    }
}

#[test]
fn errors_say_what_to_write() {
    let parts = [r#"{ weight = "10%", mean = "1ms" }"#; 10].join(", ");
    for (network, said) in [
        (r#"delay = { p50 = "9ms", p99 = "2ms" }"#, "make it at least 9ms"),
        (r#"delay = { p50 = "2ms", p999 = "9ms" }"#, r#"as in "p99.9" = "200ms""#),
        (r#"delay = { p100 = "2ms", max = "2ms" }"#, "`max` is set twice"),
        (r#"delay = { p50 = "2ms" }"#, "needs 2 to 16 values"),
        (r#"delay = { median = "2ms", max = "9ms" }"#, "percentiles such as `p50`"),
        (r#"delay = { min = "1ms", shape = nan }"#, "`shape` from 0.1 to 1000"),
        (r#"delay = { min = "0s", shape = 2 }"#, "`min` above zero"),
        (r#"delay = { min = "1ms", shap = 2 }"#, "`shape`"),
        (r#"delay = { weight = 1, mean = "1ms" }"#, "put the parts in a list"),
        (r#"delay = [{ weight = "90%", mean = "1ms" }]"#, "add up to 90%"),
        (r#"delay = []"#, "add up to 0%"),
        (r#"delay = [{ mean = "1ms" }]"#, "`weight` is missing"),
        (r#"delay = [{ weight = 1, p50 = "1ms", max = "2ms" }]"#, "cannot contain a table"),
        (&format!("delay = [{parts}]"), "at most 8 parts"),
        (r#"delay-of = "5ms""#, "delay-of.vote"),
        (r#"delay-of.vot = "5ms""#, "`vote`"),
    ] {
        let problems = read(text(network).as_bytes(), "delays", &all()).expect_err(network);
        assert!(problems.render(false).contains(said), "{}", problems.render(false));
    }
}
