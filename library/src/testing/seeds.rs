//! Reads a range of seeds, as `--seeds` and `SPLITBRAIN_SEEDS` give it.

use std::ops::Range;
use std::str::FromStr;

/// The seeds to run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Seeds(pub Range<u64>);

/// The maximum number of seeds in one call.
const MAX_SEEDS: u64 = 10_000_000_000;

impl FromStr for Seeds {
    type Err = String;
    fn from_str(text: &str) -> Result<Seeds, String> {
        let number = |digits: &str| {
            let plain = digits.trim().replace('_', "");
            plain.parse::<u64>().map_err(|_| {
                format!("`{digits}` is not a number; write 100, 5..10, 5..=9 or 5..+5")
            })
        };

        let range = match text.split_once("..") {
            None => 0..number(text)?,
            Some((from, to)) => {
                let from = number(from)?;
                let to = match (to.strip_prefix('='), to.strip_prefix('+')) {
                    (Some(last), _) => number(last)?.saturating_add(1),
                    (_, Some(count)) => from.saturating_add(number(count)?),
                    _ => number(to)?,
                };
                from..to
            }
        };

        if range.is_empty() {
            return Err(format!("`{text}` contains no seed; the end of A..B is not included"));
        }
        if range.end - range.start > MAX_SEEDS {
            return Err(format!("`{text}` has more than {MAX_SEEDS} seeds"));
        }
        Ok(Seeds(range))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seeds_are_the_same_everywhere() {
        let seeds = |text: &str| text.parse::<Seeds>().map(|seeds| seeds.0);
        assert_eq!(seeds("100"), Ok(0..100));
        assert_eq!(seeds("5..10"), Ok(5..10));
        assert_eq!(seeds("5..=9"), Ok(5..10));
        assert_eq!(seeds("5..+5"), Ok(5..10));
        assert!(seeds("5..5").is_err() && seeds("many").is_err() && seeds("0").is_err());
        assert!(seeds("0..99999999999").is_err());
    }
}
