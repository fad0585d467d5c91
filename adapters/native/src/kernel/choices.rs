//! The choices that a machine may take.

use super::Kernel;
use crate::Choice;
use sim_core::Rng;

#[derive(Clone)]
pub struct Chosen {
    is_taken: bool,
    /// Each has its own numbers, so that a run without it draws all else as before.
    rng: Rng,
}

impl Kernel {
    pub fn choose(&mut self, choices: &[Choice]) {
        let chosen =
            |choice: &Choice| (*choice, Chosen { is_taken: false, rng: choice.stream(self.seed) });
        self.choices = choices.iter().map(chosen).collect();
        self.review_breakpoints();
    }

    /// Whether it may do this. Ask only where that changes an answer, because reports then name the choice.
    pub fn takes(&mut self, choice: Choice) -> bool {
        let Some(Chosen { is_taken, .. }) = self.choices.get_mut(&choice) else { return false };
        self.turn.choices.extend((!std::mem::replace(is_taken, true)).then_some(choice));
        true
    }

    pub fn has_taken(&self, choice: Choice) -> bool {
        self.choices.get(&choice).is_some_and(|chosen| chosen.is_taken)
    }

    /// A random number below the limit, if it may take this choice.
    pub fn draw(&mut self, choice: Choice, limit: u64) -> Option<u64> {
        Some(self.choices.get_mut(&choice)?.rng.below(limit))
    }
}
