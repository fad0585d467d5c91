//! The core files of `--dump`: of each process at its time, and of the crashes, exits and rules that explain a failure.

use super::history::{History, Incarnation, Kind};
use super::process::Process;
use super::{core_file, sysroot};
use crate::Seen;
use native::probe::Inside;
use programs::Scene;
use sim_core::NodeId;
use std::path::{Path, PathBuf};

pub(crate) struct Cores {
    pub folder: PathBuf,
}

impl Cores {
    /// Without a node, it writes those of all nodes.
    pub(crate) fn write_all(
        &self,
        scene: &dyn Scene,
        history: &History,
        node: Option<NodeId>,
        seen: &mut Seen,
    ) {
        for incarnation in
            history.alive.values().map(|incarnation| &history.incarnations[*incarnation])
        {
            if node.is_some_and(|node| node != incarnation.node) {
                continue;
            }
            scene.with_machine(incarnation.node, &mut |machine| match self.write(
                machine.inside(),
                incarnation,
                &incarnation.process.to_string(),
                0,
            ) {
                Ok(command) => seen
                    .cores
                    .push((format!("{} on {}", incarnation.name(), incarnation.node), command)),
                Err(why) => seen.errors.push(why),
            });
        }
    }

    /// Writes the core file of an incident. It replaces an earlier file of its kind and its node.
    pub(crate) fn on_incident(
        &self,
        machine: Inside<'_>,
        number: usize,
        history: &History,
        seen: &mut Seen,
    ) {
        let incident = &history.incidents[number];
        let incarnation = &history.incarnations[incident.incarnation];
        let (name, signal) = match incident.kind {
            Kind::Crash(signal) => ("crash", signal),
            Kind::Exit(_) => ("exit", 0),
            Kind::Rule(_) => ("rule", 0),
        };
        let about = format!(
            "{} on {}, when it {}",
            incarnation.name(),
            incarnation.node,
            incident.kind.describe()
        );
        let path = self.path(incarnation, name);
        seen.cores.retain(|(_, command)| command.last() != Some(&shown(&path)));
        // If it stays, the next line reports it.
        let _ = std::fs::remove_file(path);
        match self.write(machine, incarnation, name, signal) {
            Ok(command) => seen.cores.insert(0, (about, command)),
            Err(why) => seen.errors.push(why),
        }
    }

    fn path(&self, incarnation: &Incarnation, name: &str) -> PathBuf {
        self.folder.join(format!("{}.{name}.core", incarnation.node))
    }

    /// Writes the core file of a process, and returns the command that opens it.
    fn write(
        &self,
        machine: Inside<'_>,
        incarnation: &Incarnation,
        name: &str,
        signal: i32,
    ) -> Result<Vec<String>, String> {
        // Collect the threads of the process. Put the current one first, because debuggers start there.
        let mut threads = machine.threads();
        threads.retain(|thread| thread.process == incarnation.process);
        threads.sort_by_key(|thread| thread.id != machine.current());
        let process =
            Process::of(machine, threads.first().map_or(incarnation.process, |thread| thread.id));

        // If gdb would not find the libraries on the host, give it a folder with links to them.
        let mut command = vec!["gdb".to_owned()];
        let mut links = Vec::new();
        if sysroot::is_needed(&process) {
            let root = self.folder.join(format!("{}.sysroot", incarnation.node));
            command.extend(["-iex".into(), sysroot::setting(&root, &process)]);
            links = sysroot::fill_for_core(&root, &process);
        }
        let path_of = |real: &str| match links.iter().find(|(target, _)| *target == real) {
            Some((_, link)) => link.clone(),
            None => real.into(),
        };

        let path = self.path(incarnation, name);
        let core = core_file::Core {
            machine,
            process: &process,
            threads: &threads,
            signal,
            path_of: &path_of,
        };
        core.write(&path).map_err(|why| format!("cannot write {}: {why}", path.display()))?;

        // Name the program and the core file. Without a program, gdb needs `--core` in its place.
        command.push(match process.program() {
            Some(real) => shown(&path_of(real)),
            None => "--core".into(),
        });
        command.push(shown(&path));
        Ok(command)
    }
}

fn shown(path: &Path) -> String {
    path.strip_prefix(std::env::current_dir().unwrap_or_default())
        .unwrap_or(path)
        .display()
        .to_string()
}
