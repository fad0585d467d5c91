//! Tests of scenario files as their authors use them.

mod built_in;
mod delays;
mod errors;
mod hostile;
mod library;
mod options;
mod plans;
mod reads;
mod reference;
mod schema;
mod slips;
mod swarm;
mod tables;
mod variants;
mod words;

use protocols::all;
