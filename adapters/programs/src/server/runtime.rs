//! What runs a scenario.
//!
//! | module | its job |
//! |---|---|
//! | `process` `computer` `log` | the events of the world; the machine that gets them; the output of a program |
//! | `supervisor` `client` `tester` | what runs on the machine of a node; of a client; of the tests |
//! | `life_cycle` `deadlines` | the states of a service; the times of a run |
//! | `choices` `lives` | which of Linux's legal answers a run gets; what a machine keeps after a kill |
//! | `operator` | the faults that need signals or commands |
//! | `start` `proof` `cost` | the start that seeds share; which runs are repeated; where the time goes |
//! | `rules` | the rules that programs state |
//! | `progress` | what the machines of a run share, and what they add to its result |

mod choices;
mod client;
mod computer;
pub mod cost;
mod deadlines;
mod life_cycle;
mod lives;
mod log;
mod operator;
pub mod process;
pub mod progress;
pub mod proof;
mod rules;
mod start;
mod supervisor;
mod tester;
