//! Puts what theory predicts beside what was measured.

use sim_core::compared::Theory;
use sim_core::measure::{Measure, OwnMeasure, Unit};
use sim_core::outcome::Prediction;

/// The predictions that all runs share, each with the mean of the runs. `measured` gives the values of a measure.
pub(super) fn beside(
    runs: &[&[Prediction]],
    own: &[OwnMeasure],
    measured: impl Fn(&str) -> Vec<u64>,
) -> Vec<Theory> {
    let first = runs.first().copied().unwrap_or_default();
    let shared = first.iter().filter(|prediction| runs.iter().all(|run| run.contains(prediction)));
    let theory = |prediction: &Prediction| {
        let scale = scale(Measure::find(prediction.measure, own)?.unit);
        let values: Vec<f64> =
            measured(prediction.measure).iter().map(|n| *n as f64 / scale).collect();
        let (mean, margin) = mean(&values)?;
        Some(Theory {
            measure: prediction.measure.to_owned(),
            formula: prediction.formula.to_owned(),
            about: prediction.about.to_owned(),
            predicted: prediction.millionths as f64 / 1e6,
            mean,
            margin,
        })
    };
    shared.filter_map(theory).collect()
}

/// The number that stands for 1 in the values of a measure.
pub(super) fn scale(unit: Unit) -> f64 {
    if unit == Unit::Ratio { 1_000.0 } else { 1.0 }
}

/// The mean, and twice its standard error if there are enough values.
fn mean(values: &[f64]) -> Option<(f64, Option<f64>)> {
    let count = values.len() as f64;
    let mean = values.iter().copied().reduce(|a, b| a + b)? / count;
    let squares: f64 = values.iter().map(|value| (value - mean) * (value - mean)).sum();
    let margin = || 2.0 * libm::sqrt(squares / (count - 1.0) / count);
    Some((mean, (values.len() >= super::FEWEST).then(margin)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_all_runs_predict_is_compared() {
        let of = |measure, millionths| Prediction { measure, formula: "", about: "", millionths };
        let one = [of("messages-per-op", 2_500_000), of("bytes-per-op", 1)];
        let other = [of("messages-per-op", 2_500_000), of("bytes-per-op", 2)];
        let found = beside(&[&one, &other], &[], |_| [1_000, 4_000].repeat(5));
        let [Theory { predicted, mean, margin, .. }] = found[..] else { panic!("{found:?}") };
        assert_eq!((predicted, mean, margin), (2.5, 2.5, Some(1.0)));
        assert_eq!(beside(&[&one], &[], |_| vec![7])[0].margin, None);
        assert!(beside(&[&one, &[]], &[], |_| vec![7]).is_empty());
    }
}
