//! The workload `lock`. A client believes that it holds the lock from the answer to `acquire` until it sends `release`.
//! Just before, it writes with its fencing token to a system outside of the cluster.

use super::{Json, Requests};
use crate::workload::run;
use sim_core::{ClientContext, Fact};

pub const LOCK: u64 = 1;

/// Returns the token in the answer.
pub fn enter(answer: &Json, ctx: &mut ClientContext<Requests>) -> u64 {
    let token = answer.value().as_u64().unwrap_or(0);
    ctx.claim(Fact::Enters { lock: LOCK, token });
    token
}

pub fn leave(token: u64, ctx: &mut ClientContext<Requests>) {
    let is_accepted = run::with(|run| {
        run.clients.fence = run.clients.fence.max(token);
        run.clients.fence == token
    });
    ctx.claim(if is_accepted {
        Fact::Writes { lock: LOCK, token }
    } else {
        Fact::Rejects { lock: LOCK, token }
    });
    ctx.claim(Fact::Leaves { lock: LOCK, token });
}
