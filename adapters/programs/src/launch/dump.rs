//! Copies the simulated disks of all nodes at one step of a run into a real folder, and logs their calls there.

use super::watch::{self, HasMachine, Scene, Watcher};
use crate::session::worker;
use sim_core::files::{FileId, FileSystem};
use sim_core::outcome::Outcome;
use sim_core::{FaultStep, Invariant, NodeId, Nodes, Step, Time, Violation};
use std::cell::RefCell;
use std::collections::btree_map::{BTreeMap, Entry};
use std::fmt::Display;
use std::fs::{self, File};
use std::io::{self, BufWriter, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};
use std::rc::Rc;

const PAGE: usize = 4_096;
/// No node can have this name.
const SHARED: &str = "shared.volumes";

/// After which steps the files are written.
#[derive(Clone, Copy)]
enum When {
    Step(u64),
    Time(Time),
}

/// What `--dump` wants of the runs of a thread.
#[derive(Default)]
pub(crate) struct Wanted {
    files: RefCell<Option<(When, PathBuf)>>,
    calls: RefCell<Option<Calls>>,
    error: RefCell<Option<io::Error>>,
}

/// Calls `run`, and writes the files that each node has after this step of a node or a fault into `folder/NODE`.
///
/// # Errors
///
/// If a file exists already, or cannot be written.
pub fn dump_files(folder: &Path, step: u64, run: impl FnOnce()) -> io::Result<()> {
    dump_files_when(folder, When::Step(step), run)
}

/// Like [`dump_files`], but after all steps up to this time, or else at the end of the run.
///
/// # Errors
///
/// If a file exists already, or cannot be written.
pub fn dump_files_at(folder: &Path, time: Time, run: impl FnOnce()) -> io::Result<()> {
    dump_files_when(folder, When::Time(time), run)
}

fn dump_files_when(folder: &Path, when: When, run: impl FnOnce()) -> io::Result<()> {
    worker().dump.files.replace(Some((when, folder.to_owned())));
    run();
    worker().dump.files.take();
    worker().dump.error.take().map_or(Ok(()), Err)
}

struct Calls {
    folder: PathBuf,
    files: BTreeMap<String, BufWriter<File>>,
    result: io::Result<()>,
}

impl Calls {
    fn write(&mut self, name: &str, lines: Vec<String>) -> io::Result<()> {
        let file = match self.files.entry(name.to_owned()) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                entry.insert(BufWriter::new(File::create_new(self.folder.join(name))?))
            }
        };
        lines.iter().try_for_each(|line| writeln!(file, "{}", super::secrets::redact(line)))
    }
}

/// Calls `run`, and writes `folder/NODE.calls` and `folder/NODE.packets`.
///
/// # Errors
///
/// If `run` fails, a file cannot be written, or no machine made a system call.
pub fn dump_calls(folder: &Path, run: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
    worker().dump.calls.replace(Some(Calls {
        folder: folder.to_owned(),
        files: BTreeMap::new(),
        result: Ok(()),
    }));
    let done = run();
    let Calls { mut files, result, .. } = worker().dump.calls.take().expect("it was set");
    done.and(result)?;
    if files.is_empty() {
        return Err(io::Error::other("--calls is only for Linux executables in virtual time"));
    }
    files.values_mut().try_for_each(BufWriter::flush)
}

/// Before a run starts again.
pub(crate) fn forget_calls() {
    let worker = worker();
    let calls = &mut *worker.dump.calls.borrow_mut();
    let Some(Calls { folder, files, .. }) = calls else { return };
    // If a file stays, the next write reports it.
    std::mem::take(files).keys().for_each(|name| _ = fs::remove_file(folder.join(name)));
}

pub(crate) fn wants_calls() -> bool {
    worker().dump.calls.borrow().is_some()
}

/// Adds lines to the file of a machine, if `--calls` was given.
pub(crate) fn write_lines(
    machine: &dyn Display,
    ending: &str,
    lines: impl FnOnce() -> Vec<String>,
) {
    let worker = worker();
    let calls = &mut *worker.dump.calls.borrow_mut();
    if let Some(calls) = calls.as_mut().filter(|calls| calls.result.is_ok()) {
        calls.result = calls.write(&format!("{machine}.{ending}"), lines());
    }
}

pub(crate) fn write_calls(name: &dyn Display, machine: &mut native::Machine) {
    write_lines(name, "calls", || machine.take_call_log());
}

/// An observer that checks nothing. Only an observer sees the disks of nodes that are down.
pub(crate) struct Dump(Option<Rc<dyn Watcher>>);

impl Default for Dump {
    fn default() -> Dump {
        Dump(watch::watcher())
    }
}

impl<P: HasMachine> Invariant<P> for Dump {
    const PROPERTIES: &'static [&'static str] = &[];

    fn check(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        self.after(step.number, step.at, nodes);
        Ok(())
    }

    fn fault(&mut self, nodes: &Nodes<P>, step: &FaultStep<'_>) {
        self.after(step.number, step.at, nodes);
    }

    fn add_measures(&self, nodes: &Nodes<P>, end: Time, _: &mut Outcome) {
        write_files_if(|when| matches!(when, When::Time(_)), nodes);
        self.0.iter().for_each(|watcher| watcher.on_end(end, nodes));
    }
}

impl Dump {
    fn after(&self, step: u64, at: Time, scene: &dyn Scene) {
        write_files_if(|when| matches!(when, When::Step(due) if due <= step), scene);
        self.0.iter().for_each(|watcher| watcher.on_moment(at, scene));
    }
}

/// Before each event of a run.
pub(crate) fn before_time(next: Time, scene: &dyn Scene) {
    write_files_if(|when| matches!(when, When::Time(due) if due < next), scene);
    watch::watcher().iter().for_each(|watcher| watcher.on_time(next, scene));
}

fn write_files_if(is_due: impl Fn(When) -> bool, scene: &dyn Scene) {
    let worker = worker();
    let due = worker
        .dump
        .files
        .borrow_mut()
        .take_if(|(when, _)| is_due(*when) && !super::tape::has_missed());
    let Some((_, folder)) = due else { return };

    let (_, volumes) = scene.surroundings();
    let shared =
        Some((SHARED.to_owned(), volumes.files())).filter(|(_, files)| files.usage().0 > 1);
    let disks = (0..scene.count())
        .map(NodeId)
        .filter_map(|node| Some((node.to_string(), scene.disk(node)?)));
    let written = disks
        .chain(shared)
        .try_for_each(|(name, disk)| copy(disk, disk.find("/")?, &folder.join(name)));
    worker.dump.error.replace(written.err());
}

/// A symbolic link becomes a file with its target, so that nothing leads out of the folder.
fn copy(disk: &FileSystem, id: FileId, to: &Path) -> io::Result<()> {
    let Ok(bytes) = disk.read(id) else {
        fs::create_dir_all(to)?;
        let mut entries = disk.list(id)?.filter(|(name, _)| {
            Path::new(name).file_name().is_some_and(|last_part| last_part == *name)
        });
        return entries.try_for_each(|(name, id)| copy(disk, id, &to.join(name)));
    };

    let mut file = File::create_new(to)?;
    for (offset, page) in
        (0..).step_by(PAGE).zip(bytes.chunks(PAGE)).filter(|(_, page)| *page != [0; PAGE])
    {
        file.seek(SeekFrom::Start(offset))?;
        file.write_all(page)?;
    }
    file.set_len(bytes.len() as u64)
}
