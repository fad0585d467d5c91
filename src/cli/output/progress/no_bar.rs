//! WebAssembly has no terminal, so it has no bar.

use super::Goal;

pub enum Bar {}

impl Bar {
    pub(super) fn towards(_: Goal, _: &str) -> Option<Bar> {
        None
    }
    pub fn spinner() -> Option<Bar> {
        None
    }
    pub fn set_position(&self, _: u64) {}
    pub fn show(&self, _: String) {}
    pub fn note(&self, _: &str) {}
    pub fn clear(&self) {}
}
