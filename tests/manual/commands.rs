//! Runs the commands of the README and the manual, and compares what they print.

use crate::page::{self, Block, Page};
use crate::shell::{Shell, lacks, lacks_servers};
use crate::{root, trial};
use libtest_mimic::Trial;
use tempfile::TempDir;

/// Only the full tests run these pages.
const LONG: [&str; 12] = [
    "README.md",
    "/ci.md",
    "/comparing.md",
    "/compose.md",
    "/coordination.md",
    "/debugging.md",
    "/explore.md",
    "/first-scenario.md",
    "/leaderless.md",
    "/programs.md",
    "/replay.md",
    "/searching.md",
];

/// These pages need `ptrace`, and programs that CI installs.
const WITH_SERVERS: [&str; 2] = ["/compose.md", "/debugging.md"];

/// The runs of these pages depend on the host's compiler and libraries, so only a count of 0 must match.
const WITH_OTHER_NUMBERS: [&str; 2] = ["/compose.md", "/debugging.md"];

/// Marks what a page leaves out of an output.
const GAP: &str = "…";

/// Turns a line into the form in which it is compared.
type Normalise = fn(&str) -> String;

pub fn all() -> Vec<Trial> {
    let mut names = ["docs/guides", "docs/reference", "docs/systems"].map(page::below).concat();
    names.push("README.md".into());
    let mut trials = vec![trial("commands::output_is_compared".into(), output_is_compared)];
    for name in names {
        let page = Page::read(&name);
        let has = |word: &str| page.blocks.iter().any(|block| block.text.contains(word));
        let needs = [(".py", "python3"), (".mjs", "node")].into_iter().filter(|(end, _)| has(end));
        let is_skipped = lacks(&Vec::from_iter(needs.map(|(_, program)| program)))
            || WITH_SERVERS.iter().any(|end| name.ends_with(end)) && lacks_servers();
        if page.blocks.iter().any(|block| block.tag == "slow") {
            let page = Page::read(&name);
            trials.push(
                trial(format!("slow::{name}"), move || run(&page, true)).with_ignored_flag(true),
            );
        }
        let is_long = !support::is_full() && LONG.iter().any(|end| name.ends_with(end));
        let quick = trial(format!("commands::{name}"), move || run(&page, false));
        trials.push(quick.with_ignored_flag(is_skipped || is_long));
    }
    trials
}

/// A command, and the lines that the page shows of its output.
struct Step<'a> {
    command: String,
    shown: Vec<&'a str>,
    /// The lines that the user types at the prompt of gdb.
    input: String,
}

fn steps(block: &Block) -> Vec<Step<'_>> {
    let mut steps: Vec<Step<'_>> = Vec::new();
    for line in block.text.lines().filter(|line| !line.trim().is_empty()) {
        let command = if block.language == "sh" { Some(line) } else { line.strip_prefix("$ ") };
        match (steps.last_mut(), command) {
            (Some(last), _) if last.command.ends_with('\\') => last.command += &format!("\n{line}"),
            (_, Some(command)) => steps.push(Step {
                command: command.into(),
                shown: Vec::new(),
                input: String::new(),
            }),
            (Some(last), None) => match line.strip_prefix("(gdb) ") {
                Some(typed) => last.input += &format!("{typed}\n"),
                None => last.shown.push(line),
            },
            (None, None) => panic!("this output has no command: {line}"),
        }
    }
    steps
}

fn run(page: &Page, with_slow: bool) {
    let mut shell = Shell::new();
    shell.env.push(("CHECKOUT".into(), root().display().to_string()));
    shell.env.push(("STATE".into(), shell.path(".state").display().to_string()));
    shell.env.push(("INPUT".into(), shell.path(".input").display().to_string()));
    // gdb must not download symbols, and images must stay out of the user's cache.
    shell.env.push(("DEBUGINFOD_URLS".into(), String::new()));
    let cache = TempDir::new().expect("a temporary folder");
    shell.env.push(("SPLITBRAIN_CACHE".into(), cache.path().join("cache").display().to_string()));
    shell.write(".state", "PATH=$CHECKOUT/tests/manual/bin:$PATH");
    shell.expect(0, r#"ln -s "$CHECKOUT"/{examples,scenarios,tests} ."#);
    let numbers_vary = WITH_OTHER_NUMBERS.iter().any(|end| page.name.ends_with(end));
    let normalise = if numbers_vary { without_numbers } else { words };
    let mut mismatches = Vec::new();
    for block in &page.blocks {
        match (block.language.as_str(), block.tag.as_str()) {
            ("", _) => panic!("this block names no language:\n{}", block.text),
            ("sh" | "console", "no-run") => {}
            ("sh" | "console", "slow") if !with_slow => {}
            ("sh" | "console", "" | "slow") => {
                mismatches
                    .extend(steps(block).iter().filter_map(|one| step(&shell, one, normalise)));
            }
            ("sh" | "console", tag) => panic!("`{tag}` is neither `slow` nor `no-run`"),
            (_, "") => {
                let hidden = block.text.lines().find(|line| line.starts_with("splitbrain "));
                assert!(block.language != "text" || hidden.is_none(), "not run: {hidden:?}");
            }
            (_, file) => shell.write(file, &block.text),
        }
    }
    assert!(mismatches.is_empty(), "{}", mismatches.concat());
}

/// Runs a command, and says how the page differs from its output.
fn step(
    shell: &Shell,
    Step { command, shown, input }: &Step<'_>,
    normalise: Normalise,
) -> Option<String> {
    let code =
        command.rsplit_once("exit code ").map_or(0, |(_, code)| code.parse().expect("a code"));
    // The directory, the variables and the aliases of one command are those of the next.
    let script = match command.starts_with("cargo ") {
        true => format!("source \"$STATE\"; cd \"$CHECKOUT\"\n{command}"),
        false => format!(
            "source \"$STATE\"\n{command}\ncode=$?\n{{ export -p; alias -p; printf 'cd %q' \"$PWD\"; }} > \"$STATE\"\nexit $code"
        ),
    };
    shell.write(".input", input);
    let printed =
        shell.expect(code, &format!("shopt -s expand_aliases; exec < \"$INPUT\"\n{script}"));
    let mismatch = mismatch(shown, &printed, normalise)?;
    Some(format!("======== {command}\n{mismatch}\nIt prints:\n{printed}\n========\n"))
}

/// Says how the shown lines differ from the printed ones. A page shows whole lines, so that the reader's screen looks
/// like it. A line with only `…` stands for any lines, and `…` within a line for any text. Blank lines do not count.
fn mismatch(shown: &[&str], printed: &str, normalise: Normalise) -> Option<String> {
    // A page may show a command without its output.
    if shown.is_empty() {
        return None;
    }
    let printed = Vec::from_iter(printed.lines().map(normalise).filter(|line| !line.is_empty()));

    // Follow each printed line at which the next shown line can be, because a gap can have any length.
    let mut indices = vec![0];
    for line in shown {
        let wanted = normalise(line);
        if wanted == GAP {
            indices = Vec::from_iter(indices[0]..=printed.len());
            continue;
        }

        indices.retain(|index| printed.get(*index).is_some_and(|found| fits(&wanted, found)));
        if indices.is_empty() {
            return Some(match printed.iter().any(|found| fits(&wanted, found)) {
                true => format!("prints this line elsewhere; mark omitted lines with `…`:\n{line}"),
                false => format!("does not print this whole line:\n{line}"),
            });
        }
        indices.iter_mut().for_each(|index| *index += 1);
    }

    let is_complete = indices.contains(&printed.len());
    (!is_complete).then(|| "prints more lines; end the output with `…`".to_owned())
}

/// Whether a shown line is the whole printed line, apart from the text that `…` replaces.
fn fits(shown: &str, printed: &str) -> bool {
    let Some((start, rest)) = shown.split_once(GAP) else { return shown == printed };
    let Some(tail) = printed.strip_prefix(start.trim_end()) else { return false };
    (0..=tail.len()).any(|at| tail.is_char_boundary(at) && fits(rest.trim_start(), &tail[at..]))
}

fn words(line: &str) -> String {
    Vec::from_iter(line.split_whitespace()).join(" ")
}

fn without_numbers(line: &str) -> String {
    let mut text = String::new();
    for sign in words(line).replace(" 0 of ", " none of ").chars() {
        if !sign.is_ascii_digit() {
            text.push(sign);
        } else if !text.ends_with('0') {
            text.push('0');
        }
    }
    text.replace("0,0", "0")
}

fn output_is_compared() {
    let printed = "HOLDS   all 20 runs\n\n  took 3 s\n  took 4 s\nend";
    let agrees = |shown: &[&str]| mismatch(shown, printed, words).is_none();
    assert!(agrees(&["HOLDS all 20 runs", "took 3 s", "took 4 s", "end"]));
    assert!(agrees(&["HOLDS all … runs", "…", "took …", "end"]));
    assert!(agrees(&["…", "… 3 s", "…"]));

    // A wrong line, a part of a line, and a wrong order.
    assert!(!agrees(&["HOLDS all 21 runs", "…"]));
    assert!(!agrees(&["HOLDS all 20", "…"]));
    assert!(!agrees(&["all 20 runs", "…"]));
    assert!(!agrees(&["…", "end", "…", "took 3 s", "…"]));

    // An omission without a mark: at the start, in the middle, and at the end.
    assert!(!agrees(&["took 3 s", "…"]));
    assert!(!agrees(&["HOLDS all 20 runs", "took 4 s", "end"]));
    assert!(!agrees(&["HOLDS all 20 runs"]));

    assert_eq!(mismatch(&["HOLDS all 7 runs", "…"], printed, without_numbers), None);
    assert_eq!(without_numbers("of 5,818 steps"), without_numbers("of 770 steps"));
    assert_ne!(without_numbers("and 0 of 32 fail"), without_numbers("and 3 of 32 fail"));
}
