//! Measures the cost of a whole run: `raft/soak` draws random faults, checks everything and judges the history of the
//! clients.
//!
//! For comparison, the benchmark also runs the simple loop of the other benchmarks. Run it with `cargo bench -p
//! scenarios`.

#[path = "../../sim-core/benches/bare/mod.rs"]
mod bare;

use cpu_time::ProcessTime;
use runner::run::{Extras, Runner};
use scenarios::{format, library};

const SEEDS: u64 = 200;
const ROUNDS: usize = 7;

fn main() {
    let catalogue = protocols::all();
    let built_in = library::named("raft/soak").expect("it ships");
    let scenario =
        format::read(built_in.text.as_bytes(), built_in.name, &catalogue).expect("valid");
    let runner = Runner::new(catalogue, built_in.name, &scenario, &scenario.subjects[0], &[]);
    let runner = runner.expect("it plants no bugs");
    let run = || {
        let begun = ProcessTime::now();
        let broken = (0..SEEDS).filter(|seed| {
            let outcome = runner.run(*seed, Extras::default()).outcome;
            outcome.findings.iter().any(|finding| finding.promised && !finding.why().is_empty())
        });
        assert_eq!(broken.count(), 0);
        begun.elapsed().as_secs_f64() * 1e3 / SEEDS as f64
    };
    // The programs take turns, so that other load on the machine affects both. The best result of each counts, because
    // other load can only slow it down.
    let (mut simple, mut seed) = (0.0_f64, f64::MAX);
    for _ in 0..ROUNDS {
        simple = simple.max(bare::loop_rate());
        seed = seed.min(run());
    }
    println!("soak  simple loop, no engine  {simple:5.1} M deliveries/s of CPU time");
    println!(
        "soak  raft/soak, one seed     {seed:5.2} ms of CPU time, in which the simple loop delivers {:.0} 000",
        simple * seed
    );
}
