//! The files of proc(5) that servers read for their metrics and for their checks at the start.

use crate::kernel::Kernel;
use crate::kernel::clock::SECOND;
use crate::kernel::paths::Entry;
use crate::real::USER;

/// The memory that each process seems to use, in pages. The real figure would differ between runs.
const PAGES: u64 = 16_384;

impl Kernel {
    pub(super) fn figures(&self, path: &str) -> Option<Entry> {
        let path = path.strip_prefix("/proc/")?;
        let pid = self.pid();
        let uptime = self.clock.now / SECOND;
        let process = &self.processes[&pid];
        let threads = self.threads_of(pid).count();
        let name = process.executable.rsplit('/').next()?;
        let parent = process.parent.unwrap_or(1);
        let each_processor =
            |line: &dyn Fn(u64) -> String| String::from_iter((0..self.processors()).map(line));
        let text = match path {
            "sys" | "sys/kernel" | "sys/net" | "sys/net/core" | "sys/vm" => {
                return Some(Entry::Directory);
            }
            "sys/kernel/hostname" => self.name.clone(),
            "sys/kernel/osrelease" => "6.1.0".into(),
            "sys/net/core/somaxconn" => "4096".into(),
            "sys/vm/max_map_count" => "262144".into(),
            "sys/vm/overcommit_memory" => "1".into(),
            "version" => "Linux version 6.1.0".into(),
            "loadavg" => format!("0.00 0.00 0.00 1/{} {pid}", self.threads.len()),
            "uptime" => format!("{uptime}.00 {uptime}.00"),
            "mounts" | "self/mounts" => "/dev/vda / ext4 rw 0 0".into(),
            "self/mountinfo" => "1 0 0:2 / / rw - ext4 /dev/vda rw".into(),
            "cpuinfo" => each_processor(&|number| {
                format!(
                    "processor\t: {number}\nmodel name\t: virtual\ncpu MHz\t\t: 1000.000\ncore id\t\t: {number}\n\n"
                )
            }),
            "stat" => {
                let idle =
                    |processors| format!(" 0 0 0 {} 0 0 0 0 0 0\n", 100 * uptime * processors);
                let each = each_processor(&|number| format!("cpu{number}{}", idle(1)));
                format!(
                    "cpu {}{each}btime {}",
                    idle(self.processors()),
                    self.clock.wall_offset / SECOND as i64
                )
            }
            "self/stat" => {
                let group = process.group;
                let ticks = process.work / (SECOND / 100);
                let start = format!(
                    "{pid} ({name:.15}) R {parent} {group} {group} 0 -1 0 0 0 0 0 {ticks} 0 0 0"
                );
                format!("{start} 20 0 {threads} 0 0 {} {PAGES}{}", PAGES << 12, " 0".repeat(28))
            }
            "self/statm" => format!("{PAGES} {PAGES} 0 0 0 {PAGES} 0"),
            "self/status" => {
                let ids = format!("\t{USER}").repeat(4);
                let size = 4 * PAGES;
                format!(
                    "Name:\t{name:.15}\nPid:\t{pid}\nPPid:\t{parent}\nTracerPid:\t0\nUid:{ids}\nGid:{ids}\n\
                     VmSize:\t{size} kB\nVmRSS:\t{size} kB\nThreads:\t{threads}"
                )
            }
            _ => return None,
        };
        Some(Entry::Text((text + "\n").into()))
    }
}
