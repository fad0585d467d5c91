//! The grid of kinds of request by action.

use results::outcome::Notes;
use serde::Serialize;

#[derive(Serialize)]
pub(super) struct Grid<'a> {
    actions: &'static [&'static str],
    /// Each kind of request, and for each action whether it was tried. None: it is not possible.
    rows: Vec<(&'a str, Vec<Option<bool>>)>,
}

/// None if no run has aimed at requests.
pub(super) fn grid(notes: &Notes) -> Option<Grid<'_>> {
    let mut rows = Vec::new();
    for pairs in notes.actions_at_requests().chunk_by(|pair, next| pair.0 == next.0) {
        let cell = |action: &&str| pairs.iter().find(|pair| pair.1 == *action).map(|pair| pair.2);
        rows.push((pairs[0].0, Notes::ACTIONS.iter().map(cell).collect()));
    }
    (!rows.is_empty()).then_some(Grid { actions: Notes::ACTIONS, rows })
}
