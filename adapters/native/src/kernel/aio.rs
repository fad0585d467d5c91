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
        let contexts = self.processes.values_mut().flat_map(|it| it.contexts.values_mut());
        let Some(request) =
            contexts.flat_map(|it| &mut it.requests).find(|it| it.sync == Some(sync))
        else {
            return;
        };
        request.sync = None;
        if self.files.own().has_failed(sync) {
            (request.result, self.turn.found_disk_full) = ((-libc::EIO).into(), true);
        }
        let counter = request.counter;
        self.announce_event(counter);
    }

    pub fn announce_event(&mut self, counter: Option<u64>) {
        let stamp = self.wake_waiters();
        let mut all =
            self.processes.values().flat_map(|it| it.descriptors.values()).map(|it| &it.open_file);
        if let Some(Object::Counter(counter)) =
            all.find(|it| Some(it.id) == counter).map(|it| &it.object)
        {
            counter.value.update(|value| value.saturating_add(1));
            counter.stamps.update(|[_, read]| [stamp, read]);
        }
    }
}
