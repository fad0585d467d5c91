//! Options that have no effect beside the others of a command line. Valid command lines can have them, so they get
//! a warning and not an error.

use super::{Cli, Command, Format, Kind, Runs};

/// Each such option, with the reason.
pub(crate) fn unused(cli: &Cli) -> Vec<(&'static str, &'static str)> {
    // Each candidate has the condition under which it is unused, its name, and the reason.
    let mut all = match &cli.command {
        Command::Run(args) => of_runs(&args.runs),
        #[cfg(feature = "programs")]
        Command::Test(args) => of_runs(&args.runs),

        Command::List(args) => {
            let is_common = matches!(
                args.what,
                None | Some(Kind::Faults | Kind::Measures | Kind::Topologies | Kind::Exports)
            );
            let has_topics = args.what == Some(Kind::Scenarios) && cli.style.format == Format::Text;
            vec![
                (
                    args.protocol.is_some() && is_common,
                    if args.of.is_some() { "the protocol" } else { "--protocol" },
                    "this list is the same for all protocols",
                ),
                (
                    args.by_topic && !has_topics,
                    "--by-topic",
                    "only the text output of `list scenarios` is grouped by topic",
                ),
            ]
        }

        Command::Shrink(_)
        | Command::New(_)
        | Command::Explain(_)
        | Command::Completions(_)
        | Command::Man { .. } => {
            vec![(
                cli.style.format == Format::Json,
                "--format json",
                "this command prints only text",
            )]
        }

        _ => Vec::new(),
    };

    all.retain(|(is_unused, ..)| *is_unused);
    all.into_iter().map(|(_, option, why)| (option, why)).collect()
}

fn of_runs(args: &Runs) -> Vec<(bool, &'static str, &'static str)> {
    if !args.dry_run {
        return Vec::new();
    }
    let given = [
        (args.views.trace.is_some(), "--trace"),
        (args.twice, "--twice"),
        (args.max_time.limit.is_some(), "--max-time"),
        (!args.show.measures.is_empty(), "--show"),
        (!args.regressions.is_default(), "--regressions"),
    ];
    given.map(|(is_given, option)| (is_given, option, "--dry-run runs nothing")).into()
}
