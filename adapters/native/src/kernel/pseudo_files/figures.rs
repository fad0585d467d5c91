//! The files of proc(5) that servers read for their metrics and for their checks at the start.

use crate::kernel::Kernel;
use crate::kernel::clock::SECOND;
use crate::kernel::user::LAST_CAPABILITY;
use sim_core::Rng;

impl Kernel {
    /// Returns the text of a file of `/proc` that describes the machine, without the last line end.
    pub(super) fn figures(&self, path: &str) -> Option<String> {
        let path = path.strip_prefix("/proc/")?;
        let pid = self.pid();
        let uptime = self.clock.now / SECOND;
        let each_processor =
            |line: &dyn Fn(u64) -> String| String::from_iter((0..self.processors()).map(line));

        Some(match path {
            // These limits have usual values.
            "sys/fs/aio-max-nr" | "sys/fs/inotify/max_user_watches" => "65536".into(),
            "sys/fs/inotify/max_queued_events" => "16384".into(),
            "sys/fs/inotify/max_user_instances" => "128".into(),
            "sys/fs/file-max" | "sys/fs/nr_open" => "1048576".into(),
            "sys/kernel/cap_last_cap" => LAST_CAPABILITY.to_string(),
            "sys/kernel/pid_max" => "4194304".into(),

            // The UUID comes from the seed and the time, so reading it draws no other random number.
            "sys/kernel/random/uuid" => {
                let mut rng = Rng::named(self.seed, self.clock.now);
                let [a, b, c, d, e] = [32, 16, 12, 12, 48].map(|bits| rng.below(1 << bits));
                format!("{a:08x}-{b:04x}-4{c:03x}-8{d:03x}-{e:012x}")
            }

            // These files describe the system.
            "filesystems" => "\text4".into(),
            "vmstat" => "pswpin 0\npswpout 0".into(),
            "sys/kernel/hostname" => self.name.clone(),
            "sys/kernel/osrelease" => "6.1.0".into(),
            "sys/net/core/somaxconn" => "4096".into(),
            "sys/vm/max_map_count" => "262144".into(),
            "sys/vm/overcommit_memory" => "1".into(),
            "version" => "Linux version 6.1.0".into(),
            "loadavg" => format!("0.00 0.00 0.00 1/{} {pid}", self.threads.len()),
            "uptime" => format!("{uptime}.00 {uptime}.00"),
            "mounts" => "/dev/vda / ext4 rw 0 0".into(),

            // All processors look alike, and have been idle since the start.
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
                    "cpu {}{each}intr 0\nctxt 0\nsoftirq 0\nbtime {}",
                    idle(self.processors()),
                    self.clock.wall_offset / SECOND as i64
                )
            }

            _ => self.socket_table(path.strip_prefix("net/")?)?,
        })
    }
}
