//! Reports the calls of threads: as lines of the log, and as a list of where each thread waits.

use super::Request;
use super::describe::Caller;
use crate::ThreadReport;
use crate::abi::{Error, SYS_mmap, SYS_shmat, c_long};
use crate::kernel::thread::{State, Wait};
use crate::kernel::{Kernel, Result};

fn call_text(request: &Request, arguments: &[String]) -> String {
    format!("{}({})", request.name(), arguments.join(", "))
}

impl Kernel {
    /// Answers the current call, and logs it. A call that waits gets two lines, however often it is tried again.
    #[cold]
    pub(super) fn dispatch_and_log(&mut self) -> Result {
        let id = self.current;
        let earlier = self.thread().logged_arguments.take();
        let has_waited = earlier.is_some();

        // Describe the call first: it can overwrite its arguments, or end its thread.
        let thread = &self.threads[&id];
        let request = Request::of(&thread.registers);
        let mut arguments = earlier.unwrap_or_else(|| Caller::new(self, thread).arguments());
        let head = self.line_head(id);

        let result = self.dispatch();

        // Add what the call has written into its buffers.
        if let Ok(count) = result
            && let Some(thread) = self.threads.get(&id)
        {
            Caller::new(self, thread).add_filled(&mut arguments, count as usize);
        }

        // Log the first attempt and the last one, but none between them.
        let waits = result == Err(Error::Blocked);
        let still_waits = waits && has_waited;
        if !still_waits {
            let equals = if has_waited { "resumes =" } else { "=" };
            let is_address = [SYS_mmap, SYS_shmat].contains(&(request.number as c_long));
            let outcome = match result {
                Ok(value) if is_address => format!("{equals} {value:#x}"),
                Ok(value) => format!("{equals} {value}"),
                Err(error @ Error::Number(_)) => format!("{equals} {error}"),
                Err(outcome) => outcome.to_string(),
            };
            self.log.push(format!("{head} {} {outcome}", call_text(&request, &arguments)));
        }

        if waits {
            self.thread().logged_arguments = Some(arguments);
        }
        result
    }

    pub fn thread_reports(&self) -> Vec<ThreadReport> {
        let mut reports = Vec::new();
        for (id, thread) in &self.threads {
            let mut waits_since = None;
            let activity = match thread.state {
                State::Ended => continue,
                _ if self.is_stopped(Some(thread.pid)) => "is stopped by SIGSTOP".into(),
                State::Calls | State::Returns(_) | State::Ready | State::Waits(Wait::Processor) => {
                    "is running".into()
                }
                State::Waits(Wait::Rest) => "polls without blocking".into(),
                State::Waits(Wait::Spin(_)) => "spins in a loop without system calls".into(),
                State::Waits(_) => {
                    waits_since = self.clock.in_world(thread.ran_until);
                    let arguments = Caller::new(self, thread).arguments();
                    format!("waits in {}", call_text(&Request::of(&thread.registers), &arguments))
                }
            };
            reports.push(ThreadReport { waits_since, ..thread.report(*id, activity) });
        }
        reports
    }
}
