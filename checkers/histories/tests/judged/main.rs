//! Tests of the readers and the models.

mod bank;
mod completions;
mod models;
mod names;
mod oracle;
mod reading;
mod sizes;
mod snapshots;

use histories::read::{self, Reading};
use histories::{Checked, Error, Options};

fn judged_with(text: &str, set: impl FnOnce(&mut Options)) -> Result<Checked, Error> {
    let mut options = Options::default();
    set(&mut options);
    histories::judge(&read::history(text, &Reading::default())?, &options, &|_| None)
}

#[track_caller]
fn judged(text: &str) -> Checked {
    judged_with(text, |_| {}).expect(text)
}

/// The lines of the operations that conflict.
fn lines(checked: &Checked) -> Vec<u32> {
    checked.conflict.iter().map(|one| one.line).collect()
}
