//! Answers the requests of gdb. Each write is refused, because it would change the run.

use super::Place;
use super::traps::{Traps, code_at};
use crate::linux::process::{Process, bytes};
use gdbstub::common::{Signal, Tid};
use gdbstub::target::ext::base::BaseOps;
use gdbstub::target::ext::base::multithread::*;
use gdbstub::target::ext::{auxv::*, breakpoints::*, monitor_cmd::*, thread_extra_info::*};
use gdbstub::target::{TargetError, TargetResult};
use native::ThreadReport;
use native::probe::{Address, Registers, Tracee};
use sim_core::Time;

type Answer<T> = TargetResult<T, Target>;

pub(crate) struct Target {
    pub stopped: Stopped,
    pub traps: Traps,
}

/// A process at a stop.
pub(crate) struct Stopped {
    pub process: Process,
    /// The one that has stopped is first.
    threads: Vec<(ThreadReport, Tracee, Registers)>,
    time: Time,
    /// The names of all processes of its machine.
    processes: Vec<String>,
}

impl Stopped {
    pub(super) fn at(place: Place<'_>) -> Stopped {
        let Place { machine, history, thread, .. } = place;
        let process = Process::of(machine, thread);
        let mut threads = Vec::new();
        for report in machine.threads().into_iter().filter(|report| report.process == process.id) {
            let (_, real, registers) = machine.thread(report.id);
            match report.id == thread {
                true => threads.insert(0, (report, real, place.registers.unwrap_or(registers))),
                false => threads.push((report, real, registers)),
            }
        }
        let own = history
            .alive
            .iter()
            .filter(|((node, _), _)| *node == history.incarnations[place.incarnation].node);
        let processes =
            own.map(|(_, incarnation)| history.incarnations[*incarnation].name()).collect();
        Stopped { process, threads, time: place.time(), processes }
    }

    fn thread(&self, id: Tid) -> Option<&(ThreadReport, Tracee, Registers)> {
        self.threads.iter().find(|(report, ..)| tid(report.id) == id)
    }
}

pub(crate) fn tid(thread: i32) -> Tid {
    Tid::new(thread as usize).expect("ids start at 1")
}

/// Returns how many bytes fit.
fn copy(from: &[u8], into: &mut [u8]) -> usize {
    let count = from.len().min(into.len());
    into[..count].copy_from_slice(&from[..count]);
    count
}

/// All registers, in the order that gdb has for Linux on x86-64.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Packet(Vec<u8>);

impl Packet {
    /// `saved` has the format of the instruction `fxsave`.
    fn of(registers: &Registers, saved: &[u8]) -> Packet {
        let Registers { rax, rbx, rcx, rdx, rsi, rdi, rbp, rsp, rip, .. } = *registers;
        let Registers { r8, r9, r10, r11, r12, r13, r14, r15, .. } = *registers;
        let Registers { eflags, cs, ss, ds, es, fs, gs, orig_rax, fs_base, gs_base, .. } =
            *registers;
        let mut all = bytes(&[
            rax, rbx, rcx, rdx, rsi, rdi, rbp, rsp, r8, r9, r10, r11, r12, r13, r14, r15, rip,
        ]);
        all.extend(
            [eflags, cs, ss, ds, es, fs, gs]
                .map(|value| (value as u32).to_le_bytes())
                .as_flattened(),
        );
        let x87 = &saved[32..160];
        let xmm = &saved[160..416];
        let mxcsr = &saved[24..28];
        all.extend(x87.chunks(16).flat_map(|number| &number[..10]));
        // Of the control registers of the x87, only the first two.
        all.extend([saved[0], saved[1], 0, 0, saved[2], saved[3], 0, 0].iter().chain(&[0; 24]));
        all.extend([xmm, mxcsr, &bytes(&[orig_rax, fs_base, gs_base])].concat());
        Packet(all)
    }
}

impl gdbstub::arch::Registers for Packet {
    type ProgramCounter = u64;

    fn pc(&self) -> u64 {
        self.0.as_chunks().0.get(16).copied().map_or(0, u64::from_le_bytes)
    }

    fn gdb_serialize(&self, write: impl FnMut(Option<u8>)) {
        self.0.iter().copied().map(Some).for_each(write);
    }

    fn gdb_deserialize(&mut self, bytes: &[u8]) -> Result<(), ()> {
        self.0 = bytes.into();
        Ok(())
    }
}

pub(crate) enum Linux {}

impl gdbstub::arch::Arch for Linux {
    type Usize = u64;
    type Registers = Packet;
    type BreakpointKind = usize;
    type RegId = ();

    fn target_description_xml() -> Option<&'static str> {
        Some("<target><architecture>i386:x86-64</architecture><osabi>GNU/Linux</osabi></target>")
    }
}

impl gdbstub::target::Target for Target {
    type Arch = Linux;
    type Error = ();

    fn base_ops(&mut self) -> BaseOps<'_, Linux, ()> {
        BaseOps::MultiThread(self)
    }

    fn support_breakpoints(&mut self) -> Option<BreakpointsOps<'_, Self>> {
        Some(self)
    }

    fn support_auxv(&mut self) -> Option<AuxvOps<'_, Self>> {
        Some(self)
    }

    fn support_monitor_cmd(&mut self) -> Option<MonitorCmdOps<'_, Self>> {
        Some(self)
    }
}

impl MultiThreadBase for Target {
    fn read_registers(&mut self, into: &mut Packet, id: Tid) -> Answer<()> {
        let (_, real, registers) = self.stopped.thread(id).ok_or(())?;
        *into = Packet::of(registers, &real.vector_registers().ok_or(())?);
        Ok(())
    }

    fn read_addrs(&mut self, at: u64, into: &mut [u8], _: Tid) -> Answer<usize> {
        let count = self.stopped.process.memory.read_some(Address(at), into);
        if count > 0 { Ok(count) } else { Err(TargetError::NonFatal) }
    }

    fn write_registers(&mut self, _: &Packet, _: Tid) -> Answer<()> {
        refuse()
    }

    fn write_addrs(&mut self, _: u64, bytes: &[u8], _: Tid) -> Answer<()> {
        if bytes.is_empty() { Ok(()) } else { refuse() }
    }

    fn list_active_threads(&mut self, add: &mut dyn FnMut(Tid)) -> Result<(), ()> {
        self.stopped.threads.iter().for_each(|(report, ..)| add(tid(report.id)));
        Ok(())
    }

    fn support_resume(&mut self) -> Option<MultiThreadResumeOps<'_, Self>> {
        Some(self)
    }

    fn support_thread_extra_info(&mut self) -> Option<ThreadExtraInfoOps<'_, Self>> {
        Some(self)
    }
}

fn refuse() -> Answer<()> {
    super::note("gdb can only read: a write would change the run");
    Err(TargetError::NonFatal)
}

impl MultiThreadResume for Target {
    fn resume(&mut self) -> Result<(), ()> {
        Ok(())
    }

    fn clear_resume_actions(&mut self) -> Result<(), ()> {
        (self.traps.step, self.traps.is_locked) = (None, false);
        Ok(())
    }

    /// Only the scheduler of the machine decides which thread runs, and which signal it gets.
    fn set_resume_action_continue(&mut self, _: Tid, _: Option<Signal>) -> Result<(), ()> {
        Ok(())
    }

    fn support_single_step(&mut self) -> Option<MultiThreadSingleStepOps<'_, Self>> {
        Some(self)
    }

    fn support_scheduler_locking(&mut self) -> Option<MultiThreadSchedulerLockingOps<'_, Self>> {
        Some(self)
    }
}

impl MultiThreadSingleStep for Target {
    fn set_resume_action_step(&mut self, id: Tid, _: Option<Signal>) -> Result<(), ()> {
        self.traps.step =
            self.stopped.thread(id).map(|(report, _, registers)| (report.id, registers.rip));
        Ok(())
    }
}

impl MultiThreadSchedulerLocking for Target {
    fn set_resume_action_scheduler_lock(&mut self) -> Result<(), ()> {
        self.traps.is_locked = true;
        Ok(())
    }
}

impl Breakpoints for Target {
    fn support_sw_breakpoint(&mut self) -> Option<SwBreakpointOps<'_, Self>> {
        Some(self)
    }

    fn support_hw_watchpoint(&mut self) -> Option<HwWatchpointOps<'_, Self>> {
        Some(self)
    }
}

impl SwBreakpoint for Target {
    fn add_sw_breakpoint(&mut self, at: u64, _: usize) -> Answer<bool> {
        let code = code_at(self.stopped.process.memory, at);
        if code.is_empty() {
            return Ok(false);
        }
        self.traps.breakpoints.insert(at, code);
        Ok(true)
    }

    fn remove_sw_breakpoint(&mut self, at: u64, _: usize) -> Answer<bool> {
        self.traps.breakpoints.remove(&at);
        Ok(true)
    }
}

impl HwWatchpoint for Target {
    fn add_hw_watchpoint(&mut self, at: u64, length: u64, kind: WatchKind) -> Answer<bool> {
        Ok(self.traps.watch(self.stopped.process.memory, (at, kind), length))
    }

    fn remove_hw_watchpoint(&mut self, at: u64, _: u64, kind: WatchKind) -> Answer<bool> {
        self.traps.unwatch((at, kind));
        Ok(true)
    }
}

impl Auxv for Target {
    fn get_auxv(&self, at: u64, length: usize, into: &mut [u8]) -> Answer<usize> {
        let all = bytes(self.stopped.process.vector.as_flattened());
        Ok(copy(all.get(at as usize..).unwrap_or_default(), into).min(length))
    }
}

impl ThreadExtraInfo for Target {
    fn thread_extra_info(&self, id: Tid, into: &mut [u8]) -> Result<usize, ()> {
        let Some((ThreadReport { name, activity, waits_since, .. }, ..)) = self.stopped.thread(id)
        else {
            return Ok(0);
        };
        let since =
            waits_since.map(|at| format!(" since {}", Time(at).short())).unwrap_or_default();
        let activity = activity.split('(').next().unwrap_or_default();
        Ok(copy(format!("\"{name}\" {activity}{since}").as_bytes(), into))
    }
}

impl MonitorCmd for Target {
    fn handle_monitor_cmd(&mut self, command: &[u8], mut out: ConsoleOutput<'_>) -> Result<(), ()> {
        match command {
            b"time" => outputln!(out, "{:.6}s", self.stopped.time.0 as f64 / 1e9),
            b"processes" => outputln!(out, "{}", self.stopped.processes.join("\n")),
            b"address" => {
                match self.stopped.threads.first().and_then(|(_, real, _)| real.fault()) {
                    // `si_addr` is the third word.
                    Some(info) => {
                        outputln!(out, "{:#x}", u64::from_le_bytes(info.as_chunks().0[2]))
                    }
                    None => outputln!(out, "this thread is not at a faulty instruction"),
                }
            }
            _ => outputln!(out, "write `monitor` with `time`, `processes` or `address`"),
        }
        Ok(())
    }
}
