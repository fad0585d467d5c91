//! Generates `docs/catalogue/system-calls.md` from the table, and compares the table with the seccomp filter.

use super::{Call, Support, TABLE};
use crate::real::OWN_MEMORY;
use std::collections::BTreeSet;

const START: &str = "\
# System calls

<!-- Generated from adapters/native/src/calls/table.rs. See the last section. -->

A simulated Linux kernel handles the system calls of [unmodified servers](../guides/servers.md) and other
native programs. Writes never change the host's files. A server changes
[a copy on its simulated disk](../reference/machine.md#disk). A node of the protocol `program` can write only
in `/data`, `/tmp` and `/dev/shm`.

A call that is not on this page fails with `ENOSYS`, and the report of the run names it.
";

const LINUX: &str = "
## Passed to Linux

These calls change only the memory or the registers of the caller. The log of calls does not show
them. It also omits most anonymous `mmap`, `MADV_DONTNEED`, an `rt_sigaction` that only reads, and
most reads of the clock.
";

const END: &str = "
## Add a call

1. Add a row to `adapters/native/src/calls/table.rs`: the name, the typed arguments, the support and
   the handler. The log of calls uses the types to show the arguments.
2. Write the handler in the file of its group in `calls/`. Use `field!` and `encode!` for structs. To
   block, return `self.wait(…)`: the handler runs again from its start when the thread wakes up.
3. Add a sequence to `adapters/native/tests/linux/sequences/`. The test compares it with Linux.
4. Run `.ci/update`, which also rewrites this page.
";

fn all() -> impl Iterator<Item = &'static Call> {
    TABLE.iter().flat_map(|(_, calls)| *calls)
}

fn names(calls: impl Iterator<Item = &'static Call>, support: Support) -> String {
    let calls = calls.filter(|call| call.support == support);
    Vec::from_iter(calls.map(|call| format!("`{}`", call.number.name()))).join(" ")
}

/// The text of the page, with a section for each level of support.
fn page() -> String {
    let section = |title: &str, text: &str, columns: &str| {
        format!("\n## {title}\n\nThese calls {text}.\n\n| {columns} |\n|---|---|\n")
    };
    let mut full =
        section("Full", "have no known difference that matters to programs", "Group | Calls");
    let mut partial = section("Partial", "differ from Linux", "Calls | Difference");
    let mut ignored = section("Ignored", "succeed without an effect", "Calls | Note");
    let mut refused =
        section("Refused", "fail. Programs expect that, so reports omit them", "Calls | Error");

    // Fully supported calls are listed by group. In the other sections, calls with the same note share a row.
    for (title, calls) in TABLE {
        full += &format!("| {title} | {} |\n", names(calls.iter(), Support::Full));
    }
    for call in all() {
        let (section, note) = match call.support {
            Support::Partial(note) => (&mut partial, note.to_owned()),
            Support::Ignored(note) => (&mut ignored, note.to_owned()),
            Support::Refused(error, note) => (&mut refused, format!("`{error}`. {note}")),
            Support::Full | Support::Linux => continue,
        };
        let row = format!("| {} | {note} |\n", names(all(), call.support));
        if !section.contains(&row) {
            *section += &row;
        }
    }

    let passed = names(all(), Support::Linux);
    format!("{START}{full}{partial}{ignored}{refused}{LINUX}\n{passed}\n{END}")
}

#[test]
fn the_reference_page_shows_the_table() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/catalogue/system-calls.md");
    if std::env::var_os("SPLITBRAIN_UPDATE").is_some() {
        std::fs::write(path, page()).expect("the page can be written");
    }
    let is_current = std::fs::read_to_string(path).is_ok_and(|text| text == page());
    assert!(is_current, "{path} is stale: run `.ci/update`");
}

#[test]
fn the_table_lists_the_calls_that_the_filter_passes() {
    let listed = all().filter(|call| call.support == Support::Linux);
    assert_eq!(BTreeSet::from_iter(listed.map(|call| call.number as i64)), OWN_MEMORY.into());
}
