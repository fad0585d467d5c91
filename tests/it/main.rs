//! Tests of the program as users run it, and of the rules for this repository.
//!
//! | module | tests |
//! |---|---|
//! | [`cli`] | every command: text and JSON output, and exit codes |
//! | [`catalogue`] | the generated lists of the manual |
//! | [`answers`] | what the first lines of a comparison and of a run say |
//! | [`laws`] | what every comparison must conclude: ties, orders, crippled contenders |
//! | [`guarantees`] | what a comparison of algorithms says about faults and its set-up |
//! | [`textbook`] | small runs: their costs against the closed forms, their answers and their diagrams |
//! | [`small_runs`] | small runs under lasting and Byzantine faults |
//! | [`slow_networks`] | floods, and the timeouts that a report suggests |
//! | [`conclusions`] | measures, counterexamples and warnings that once misled |
//! | [`determinism`] | the same output with any number of threads, and from every build |
//! | [`explore`] | the search of all orders of events: its reductions, its failures and its limits |
//! | [`journeys`] | the whole output of the four uses, for each main algorithm |
//! | [`chains`] | the facts from which a violation follows |
//! | [`counterexamples`] | what every counterexample has; the order of properties; the states and disks of a page |
//! | [`headlines`] | the first lines of a failure: the algorithm, the search, the leading property, one seed |
//! | [`first_steps`] | the further commands of a newcomer, for each main algorithm; `--set` |
//! | [`exports`] | exported histories, judged by checkers that are not ours |
//! | [`fuzz`] | searches: uniform, guided, with a time limit, in parts, killed |
//! | [`nights`] | failures grouped into bugs, and followed through a corpus |
//! | [`shares`] | searches on several machines |
//! | [`failures`] | failure files: written, replayed, damaged |
//! | [`findings`] | small scenarios that were once answered wrongly |
//! | [`verdicts`] | what a report says beside HOLDS: evidence, open waits, warnings, the subject of a run |
//! | [`default_report`] | the report without `--verbose`: its first line, its length, and what it leaves out |
//! | [`times`] | outages, recoveries and failovers in the counterexample, the table and `[expect]` |
//! | [`causes`] | the causes that a report names; planted bugs and settings without an effect |
//! | [`interrupts`] | signals and time limits during a long run |
//! | [`own_service`] | a service with its own specification; undecided checks, panics |
//! | [`shells`] | printed commands in the shell of each platform; refusals outside of Linux |
//! | [`shrinking`] | failures reduced to scenarios |
//! | [`smallest`] | a search shrinks its failures, and tells the reduced runs |
//! | [`measures`] | files with measurements |
//! | [`outputs`] | links, pipes, full disks and closed streams |
//! | [`overwriting`] | no output destroys an input |
//! | [`junit`] | the JUnit report agrees with the exit code |
//! | [`vocabulary`] | commands share their options, and ignore none |
//! | `keeper` | the lock of ZooKeeper |
//! | `locks` | the scenarios of locks |
//! | [`play`] | the server of the live page |
//! | [`products`] | the key `like`, and clients that crash |
//! | [`targets`] | sites and followers as targets of faults |
//! | [`retries`] | what clients do after a failure: backoff, lost connections and lost sessions |
//! | [`bad_input`] | invalid files and wrong command lines |
//! | [`slips`] | obvious slips, which are accepted or corrected |
//! | [`checkout`] | the stored schema; each unit test runs once |
//! | [`judge`] | the laws of verdicts, on generated scenarios; each excuse; what is unknown |
//! | [`released`] | files that released versions wrote |
//! | [`migrations`] | each rule that rewrites an old spelling in such a file |
//! | [`encodings`] | line ends, byte order marks, and bytes that are no text |
//! | [`in_tests`] | a search inside `cargo test` |
//! | [`strict_tests`] | such a search passes no wrong consensus: slot 0, and `strict` |
//! | [`library_example`] | a small program with its own protocol |
//! | [`own_protocol`] | a protocol with its own measures, beside the built-in ones |
//! | [`tidy`] | dependency rules and file rules |
//! | [`room`] | runs the program in a temporary directory |

mod aimed;
mod bad_input;
mod benchmarks;
mod catalogue;
mod causes;
mod chains;
mod checkout;
mod cli;
mod command_line_mistakes;
mod compared;
mod conclusions;
mod counterexamples;
mod default_report;
mod determinism;
mod encodings;
mod explore;
mod exports;
mod failures;
mod findings;
mod first_lines;
mod first_steps;
mod fuzz;
mod guarantees;
mod headlines;
mod in_tests;
mod interrupts;
mod journeys;
mod judge;
mod junit;
mod keeping;
mod laws;
mod library_example;
mod locks;
mod measures;
mod migrations;
mod nights;
mod outputs;
mod overwriting;
mod own_code;
mod own_protocol;
mod own_sagas;
mod own_service;
mod own_sites;
mod play;
mod playground;
mod products;
mod released;
mod replays;
mod retries;
mod sandbox;
mod sequence_diagrams;
mod shards;
mod shells;
mod shrinking;
mod situations;
mod slow_networks;
mod small_runs;
mod smallest;
mod starting_states;
mod strict_tests;
mod targets;
mod textbook;
mod tidy;
mod times;
mod verdicts;
mod vocabulary;
mod zookeeper;
