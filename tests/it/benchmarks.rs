//! `compare` measures the algorithms, and not their clients.

mod closed_forms;
mod laws;
mod published;
mod terms;

use crate::compared::{overview, row};
use crate::sandbox::Room;
use results::compared::table::Overview;

/// The comparison of a scenario with these lines, in 3 seeds.
#[track_caller]
fn table(lines: &str, options: &str) -> Overview {
    table_ending_with(0, lines, options)
}

fn table_ending_with(code: i32, lines: &str, options: &str) -> Overview {
    let room = Room::new();
    room.write("s.toml", format!("title = 'T'\nseeds = 3\n{lines}"));
    overview(&room.run(&format!("compare s.toml --format json{options}")).ended(code).json())
}

/// Times are milliseconds.
#[track_caller]
fn assert_near(table: &Overview, name: &str, wanted: &[f64]) {
    let mut rows = table.tables[0].rows.iter();
    let scale = match rows
        .find(|row| row.label == name || row.measure == name)
        .expect(name)
        .unit
        .as_str()
    {
        "time" => 1e6,
        "ratio" => 1e3,
        _ => 1.0,
    };

    let shown = Vec::from_iter(
        row(table, name).iter().map(|cell| cell.values.expect(name)[0] as f64 / scale),
    );
    let are_near =
        shown.iter().zip(wanted).all(|(shown, wanted)| (shown - wanted).abs() <= wanted / 10.0);
    assert!(are_near && shown.len() == wanted.len(), "{name}: {shown:?} instead of {wanted:?}");
}
