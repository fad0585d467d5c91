//! After the faults, the clients of servers read each written key once more. Keys are in use only for a short time, so
//! a write that a later crash loses would otherwise go unnoticed.

use super::{Op, Workload};
use crate::workload::operations::Step;
use crate::workload::run;

/// The next of these reads for the client with this index.
pub fn next(client: u32) -> Option<Op> {
    run::with(|run| {
        let unread = &run.clients.unread;
        let key = *unread.iter().nth((client as usize).checked_rem(unread.len())?)?;
        Some(if run.workload == Workload::LinKv {
            Op::Get { key }
        } else {
            Op::Txn(vec![Step::Read(key)])
        })
    })
}

/// `is_late`: the operation started after all faults had healed.
pub fn see_success(op: &Op, is_late: bool) {
    run::with(|run| match op {
        _ if !is_late => run.clients.unread.extend(op.written_keys()),
        Op::Get { key } => _ = run.clients.unread.remove(key),
        Op::Txn(steps) => {
            steps.iter().for_each(|step| _ = run.clients.unread.remove(&step.parts().1))
        }
        _ => {}
    });
}
