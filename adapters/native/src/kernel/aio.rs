//! The requests of Linux AIO whose events a process has not fetched yet.

use super::Kernel;
use super::descriptor::Object;

#[derive(Clone, Default)]
pub struct Context {
    pub capacity: usize,
    pub requests: Vec<Request>,
}

#[derive(Clone)]
pub struct Request {
    /// What the program has put into it, and its address.
    pub data: u64,
    pub address: u64,
    pub result: i64,
    /// The sync for which it waits.
    pub sync: Option<u64>,
    /// The open file of the `eventfd` that counts its end.
    pub counter: Option<u64>,
}

impl Kernel {
    pub(super) fn end_asynchronous_sync(&mut self, sync: u64) {
        let contexts =
            self.processes.values_mut().flat_map(|process| process.contexts.values_mut());
        let Some(request) = contexts
            .flat_map(|context| &mut context.requests)
            .find(|request| request.sync == Some(sync))
        else {
            return;
        };
        request.sync = None;
        if self.files.own().has_failed(sync) {
            request.result = (-libc::EIO).into();
            self.turn.found_disk_full = true;
        }
        let counter = request.counter;
        self.announce_event(counter);
    }

    pub fn announce_event(&mut self, counter: Option<u64>) {
        let stamp = self.wake_waiters();
        let descriptors = self.processes.values().flat_map(|process| process.descriptors.values());
        let mut open_files = descriptors.map(|descriptor| &descriptor.open_file);
        if let Some(Object::Counter(counter)) =
            open_files.find(|file| Some(file.id) == counter).map(|file| &file.object)
        {
            counter.value.update(|value| value.saturating_add(1));
            counter.stamps.update(|[_, read]| [stamp, read]);
        }
    }
}
