//! The formulas for one update, for runs without faults that use only one way to spread it.

use crate::node::{Exchange, Rules};
use libm::{exp, log, log2};
use sim_core::outcome::Prediction;

pub(super) fn predictions(rules: &Rules, nodes: u32) -> Vec<Prediction> {
    match (rules.direct_mail, rules.anti_entropy, rules.rumours) {
        (false, _, Exchange::Off) if rules.lockstep && rules.anti_entropy_every == 1 => {
            Vec::from_iter(rounds(rules, nodes.into()))
        }
        (false, Exchange::Off, Exchange::Push) if rules.fanout == 1 => rumour(rules),
        _ => Vec::new(),
    }
}

fn rounds(rules: &Rules, n: f64) -> Option<Prediction> {
    let f = f64::from(rules.fanout);
    let (value, formula, about) = match (rules.anti_entropy, rules.fanout) {
        (Exchange::Push, _) => (
            log(n) / log(f + 1.0) + log(n) / f,
            "ln n / ln(f + 1) + ln n / f",
            "rounds that push needs with fanout f, up to a constant (for f = 1: Pittel, 1987)",
        ),
        (Exchange::Pull, 1) => (
            log2(n) + log2(log(n)),
            "log2 n + log2 ln n",
            "rounds that pull needs, up to a constant (Doerr and Kostrygin, 2017)",
        ),
        (Exchange::PushPull, 1) => (
            log(n) / log(3.0) + log2(log(n)),
            "log3 n + log2 ln n",
            "rounds that push-pull needs, up to a constant (Doerr and Kostrygin, 2017)",
        ),
        _ => return None,
    };
    Some(prediction("spread-rounds", value, formula, about))
}

/// With m messages per node, a share s = exp(-m) gets none. Each of the other nodes sends k messages on average, by
/// counter or by coin. With feedback, the one message that informed it counts in addition.
fn rumour(rules: &Rules) -> Vec<Prediction> {
    // The formulas assume that each node makes k useless contacts, one after the other.
    if rules.known_at_round_start || rules.reset_counter && rules.k > 1 {
        return Vec::new();
    }

    let (each, formula, about) = match rules.feedback {
        true => (
            f64::from(rules.k) + 1.0,
            "exp(-(k + 1)(1 - residue))",
            "share of nodes that a pushed rumour with feedback misses, for large n (Demers et al., 1987)",
        ),
        // A single chain of messages is no epidemic.
        false if rules.k == 1 => return Vec::new(),
        false => (
            f64::from(rules.k),
            "exp(-k(1 - residue))",
            "share of nodes that a pushed rumour without feedback misses, for large n",
        ),
    };

    // The residue is a fixed point, which repeated substitution finds.
    let residue = (0..100).fold(0.0, |s, _| exp(-each * (1.0 - s)));
    let cost = "messages per node of any pushed rumour, for large n (Demers et al., 1987)";
    vec![
        prediction("residue", residue, formula, about),
        prediction("traffic", -log(residue), "-ln residue", cost),
    ]
}

fn prediction(
    measure: &'static str,
    value: f64,
    formula: &'static str,
    about: &'static str,
) -> Prediction {
    Prediction { measure, formula, about, millionths: libm::round(value * 1e6) as u64 }
}
