//! What runs a scenario.
//!
//! | module | its job |
//! |---|---|
//! | `process` `computer` `log` | the events of the world; the machine that gets them; the output of a program |
//! | `supervisor` `client` `tester` | what runs on the machine of a node; of a client; of the tests |
//! | `life_cycle` `deadlines` | the states of a service; the times of a run |
//! | `kernel_choices` `after_kill` | which of Linux's legal answers a run gets; what a machine keeps after a kill |
//! | `addresses` | which service of a compose file has which address |
//! | `operator` `connection_faults` | the faults that need signals or commands; those of one connection |
//! | `requests` | the kinds of request between machines, and which of them get faults |
//! | `shared_start` `repetition` `real_time_cost` | the start that seeds share; which runs are repeated; where the time goes |
//! | `executions` `rehearsal` | the runs behind one result; what only a run without faults can show |
//! | `coverage` `first_exits` | how much a run has tested; early notice of a failed start |
//! | `listing` | the limit of a run that only lists log lines; what an interrupted command shows of them |
//! | `rules` | the rules that programs state |
//! | `run_state` | what the machines of a run share, and what they add to its result |

mod addresses;
mod after_kill;
mod client;
mod computer;
mod connection_faults;
pub(crate) mod coverage;
mod deadlines;
pub(crate) mod executions;
pub(crate) mod fault_free_run;
pub(crate) mod first_exits;
pub(crate) mod kernel_choices;
mod life_cycle;
pub(crate) mod listing;
mod log;
mod operator;
pub(crate) mod process;
pub(crate) mod real_time_cost;
pub(crate) mod repetition;
mod requests;
pub(crate) mod rules;
mod run_state;
mod shared_start;
mod supervisor;
mod tester;

pub(crate) use run_state::{add_proofs, is_first_look};
