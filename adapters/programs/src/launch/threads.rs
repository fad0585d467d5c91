//! Where the threads of a machine wait, for a report on a hang.

use crate::json::printable;
use native::{Machine, ThreadReport};
use sim_core::{CompactSort, NodeId, Time};

/// The most lines, and the most characters of a call and of a whole line.
const LINES: usize = 16;
const CALL: usize = 150;
const LENGTH: usize = 500;

/// The most threads whose stacks are read.
const STACKS: usize = 200;

/// The calls in which a thread waits for another machine, and those in which it only waits for work.
const FOR_PEER: [&str; 6] = ["connect(", "recvfrom(", "recvmsg(", "read(", "sendto(", "write("];
const FOR_WORK: [&str; 5] = ["accept(", "accept4(", "read(0,", "wait4(", "waitid("];

const INTERPRETERS: [&str; 4] = ["python", "node", "java", "ruby"];

/// Where the threads of a machine wait.
#[derive(Clone, Default)]
pub(crate) struct Threads {
    /// One for each group of similar threads.
    pub lines: Vec<String>,
    /// The groups that may be stuck. Those that wait for a peer come first, and then the latest.
    pub waits: Vec<Wait>,
}

#[derive(Clone)]
pub(crate) struct Wait {
    pub since: Time,
    pub is_for_peer: bool,
    pub text: String,
}

impl Threads {
    pub(crate) fn of(machine: &Machine, node: NodeId) -> Threads {
        let threads = sorted(machine);
        let groups = group_similar(&threads, machine);
        let mut waits = Vec::from_iter(groups.iter().rev().filter_map(Group::wait));
        waits.compact_sort_by_key(|wait| !wait.is_for_peer);
        Threads { lines: lines(&groups, Some(node)), waits }
    }
}

/// Threads that do the same.
struct Group<'a> {
    shape: String,
    first: &'a ThreadReport,
    stack: String,
    others: usize,
}

impl Group<'_> {
    fn wait(&self) -> Option<Wait> {
        let ThreadReport { name, activity, waits_since, .. } = self.first;
        let since = Time((*waits_since)?);
        let is_any_of =
            |calls: &[&str]| calls.iter().any(|call| activity.contains(&format!(" {call}")));
        if is_any_of(&FOR_WORK) {
            return None;
        }

        // The first argument says what the call waits for. The stack of an interpreter does not show the program.
        let call =
            activity.split_once(", ").map_or(activity.clone(), |(start, _)| format!("{start}, …)"));
        let is_interpreted = INTERPRETERS.iter().any(|program| name.starts_with(program));
        let stack = if is_interpreted { "" } else { &self.stack };
        let text = line(&format!("has a thread that {call} since {}{stack}", since.short()));
        Some(Wait { since, is_for_peer: is_any_of(&FOR_PEER), text })
    }
}

/// A text about a thread, as reports can quote it.
pub(crate) fn line(text: &str) -> String {
    printable(text, LENGTH)
}

/// Describes where the threads wait, in one line for each group of similar threads. With `node`, each line names it.
pub(crate) fn describe(machine: &Machine, node: Option<NodeId>) -> Vec<String> {
    lines(&group_similar(&sorted(machine), machine), node)
}

fn sorted(machine: &Machine) -> Vec<ThreadReport> {
    let mut threads = match machine.busy_thread() {
        Some(busy) => vec![busy],
        None => machine.threads(),
    };
    // List the threads that have waited longest first, because they are the cause of a deadlock.
    threads.compact_sort_by_key(|thread| thread.waits_since);
    threads
}

/// Describes each group by its first thread.
fn lines(groups: &[Group<'_>], node: Option<NodeId>) -> Vec<String> {
    let mut lines = Vec::new();
    let place = node.map(|node| format!(" on {node}")).unwrap_or_default();
    for Group { first, stack, others, .. } in groups.iter().take(LINES) {
        let ThreadReport { name, id, activity, waits_since, .. } = first;
        let since =
            waits_since.map(|at| format!(" since {}", Time(at).short())).unwrap_or_default();
        let others = if *others > 0 { format!(" (and {others} like it)") } else { String::new() };
        lines.push(line(&format!(
            "thread \"{name}\" ({id}){place} {}{since}{stack}{others}",
            printable(activity, CALL)
        )));
    }
    if groups.len() > LINES {
        lines.push("thread \"…\": the core files of replay --dump DIR have the others".into());
    }
    lines
}

/// Groups the threads that have the same name, call and stack. Numbers do not count, so a pool is one group.
fn group_similar<'a>(threads: &'a [ThreadReport], machine: &Machine) -> Vec<Group<'a>> {
    let mut groups = Vec::<Group<'_>>::new();
    for (index, thread) in threads.iter().enumerate() {
        // Leave out the stack of a busy thread: where it has reached its limit depends on the host.
        let has_stack = index < STACKS && machine.busy_thread().is_none();
        let stack = if has_stack { machine.stack(thread.id) } else { String::new() };

        let call = thread.activity.split("0x").next().unwrap_or_default();
        let name_and_call = thread.name.clone() + call;
        let shape = name_and_call.replace(|letter: char| letter.is_ascii_digit(), "") + &stack;
        match groups.iter_mut().find(|group| group.shape == shape) {
            Some(group) => group.others += 1,
            None => groups.push(Group { shape, first: thread, stack, others: 0 }),
        }
    }
    groups
}
