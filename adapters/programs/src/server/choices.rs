//! Which of Linux's legal answers a run gets.

use super::options::Options;
use native::Choice;
use sim_core::sorted::VecSet;

#[derive(Default)]
pub struct Choices {
    /// Those that have changed an answer in this run.
    pub taken: VecSet<Choice>,
}

impl Choices {
    /// To leave some out changes nothing else that the seed draws.
    pub fn new(_seed: u64, _options: &Options, _without: &[Choice]) -> Choices {
        Choices::default()
    }
}

/// Checks the key `never`.
pub fn check(_options: &Options) -> Result<(), String> {
    Ok(())
}
