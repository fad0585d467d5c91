//! `completions` and `man`: scripts for shells, and the manual page.

use super::{App, Exit};
use crate::cli::args::Completions;
use crate::cli::{parse, program};

/// Prints a completion script.
pub fn completions(app: &App, args: &Completions) -> Exit {
    let mut out = Vec::new();
    let mut command = parse::command(app.catalogue);
    clap_complete::generate(args.shell, &mut command, program::name(), &mut out);
    app.say(&String::from_utf8_lossy(&out));
    Exit::Held
}

/// Prints the manual page.
pub fn man(app: &App) -> Exit {
    let mut out = Vec::new();
    let command = parse::command(app.catalogue).name(program::name());
    match clap_mangen::Man::new(command).render(&mut out) {
        Ok(()) => {
            app.say(&String::from_utf8_lossy(&out));
            Exit::Held
        }
        Err(e) => app.complain(&e.to_string()),
    }
}
