//! The lock at one server: a key whose value names its owner.
//!
//! **Source.** Redis documentation, "Distributed Locks with Redis": `SET` with `NX` and `PX`, and scripts that compare
//! the value before they extend or delete the key.

mod view;

use crate::resources::payments::Paid;
use serde::Serialize;
use sim_core::{NodeId, Span, Time};
use std::fmt::{Display, Formatter, Result};

/// A client and the number of its attempt. No owner occurs twice.
pub type Owner = (NodeId, u32);

/// A command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Command {
    /// Takes the lock for this time, if it is free.
    Take(Owner, Span),
    /// Starts the time again, if the lock has this owner.
    Extend(Owner),
    /// Frees the lock, if it has this owner.
    Release(Owner),
    /// Frees the lock in any case. Only planted bugs send this.
    Delete,
    /// Frees the lock, if the key still has this version.
    Expire(u64),
}

/// A reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Reply {
    /// The command took effect. The server has granted the lock this many times.
    Yes(u64),
    /// The lock is not the client's.
    No,
    /// The result of a payment.
    Paid(Paid),
}

impl Display for Command {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Command::Take((client, n), expiry) => {
                write!(f, "take the lock as {client}.{n} for {expiry}")
            }
            Command::Extend((client, n)) => write!(f, "extend the lock of {client}.{n}"),
            Command::Release((client, n)) => write!(f, "release the lock of {client}.{n}"),
            Command::Delete => f.write_str("delete the lock"),
            Command::Expire(_) => f.write_str("expire the lock"),
        }
    }
}

/// The lock, without a clock.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Key {
    holder: Option<(Owner, Span)>,
    grants: u64,
    version: u64,
}

impl Key {
    /// Executes a command.
    pub fn apply(&mut self, command: &Command) -> Reply {
        match (*command, self.holder) {
            (Command::Take(owner, expiry), None) => {
                self.holder = Some((owner, expiry));
                self.grants += 1;
            }
            (Command::Take(owner, _) | Command::Extend(owner), Some((holder, _)))
                if owner == holder => {}
            (Command::Release(owner), Some((holder, _))) if owner == holder => self.holder = None,
            (Command::Expire(version), _) if version == self.version => self.holder = None,
            (Command::Delete, _) => self.holder = None,
            _ => return Reply::No,
        }
        self.version += 1;
        Reply::Yes(self.grants)
    }

    /// The command that ends the lock, and the time after which it is due.
    pub fn expiry(&self) -> Option<(Command, Span)> {
        self.holder.map(|(_, expiry)| (Command::Expire(self.version), expiry))
    }
}

/// The lock in Redis, which stores its end as a time of the wall clock.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct TimedKey {
    key: Key,
    changed: Time,
}

impl TimedKey {
    /// Executes a command at this time of the wall clock.
    pub fn apply(&mut self, command: &Command, wall: Time) -> Reply {
        if let Some((expire, _)) =
            self.key.expiry().filter(|(_, after)| wall >= self.changed + *after)
        {
            self.key.apply(&expire);
        }
        let reply = self.key.apply(command);
        if reply != Reply::No {
            self.changed = wall;
        }
        reply
    }

    /// Executes a command at this time of the wall clock. `owner_retakes` is the option of that name.
    pub fn execute(&mut self, command: &Command, wall: Time, owner_retakes: bool) -> Reply {
        match command {
            Command::Take(..) if !owner_retakes && self.owner(wall).is_some() => Reply::No,
            _ => self.apply(command, wall),
        }
    }

    /// The owner at this time of the wall clock, as `GET` shows it.
    pub fn owner(&self, wall: Time) -> Option<Owner> {
        let (owner, expiry) = self.key.holder?;
        (wall < self.changed + expiry).then_some(owner)
    }

    pub(super) fn holder(&self) -> Option<(Owner, Span)> {
        self.key.holder
    }

    /// The number of changes.
    pub fn version(&self) -> u64 {
        self.key.version
    }
}

impl Display for TimedKey {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self.key.holder {
            Some(((client, n), _)) => write!(f, "lock = {client}.{n}"),
            None => f.write_str("the lock is free"),
        }
    }
}
