//! Tests of the world with a protocol whose nodes follow a given list of actions.

mod barrier;
mod clients;
mod clocks;
mod drawing;
mod lies;
mod network;
mod planned_faults;
mod puppet;
mod timers;
