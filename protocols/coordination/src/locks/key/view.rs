//! The lock of one server, as pages show it.

use super::{Key, TimedKey};
use sim_core::Status;

impl Key {
    /// `has_tokens`: whether the number of grants is a fencing token.
    pub(crate) fn view(&self, has_tokens: bool) -> Status {
        let Some(((client, attempt), expiry)) = self.holder else {
            return Status::default().with_words(&"the lock is free");
        };
        let token = if has_tokens { format!(", token {}", self.grants) } else { String::new() };
        let mut status = Status::default();
        let owner = format!("{client}.{attempt}");
        status.add("keys", &"lock", &owner, &format_args!("expiry {expiry}{token}"));
        status
    }
}

impl TimedKey {
    /// An expired key stays until the next command, so the page needs its end.
    pub(crate) fn view(&self) -> Status {
        let mut status = self.key.view(false);
        status.expires = self.key.holder.map(|(_, expiry)| self.changed + expiry);
        status
    }
}
