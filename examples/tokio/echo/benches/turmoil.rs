//! Five nodes in a ring send 64 bytes back and forth for 60 virtual seconds, in splitbrain and in turmoil.
//!
//! splitbrain runs whole scenarios here, with its digest, measures and checks. Its seeds differ in how much they
//! disturb tasks and reads, so the result is the sum over several seeds.

use cpu_time::ProcessTime;
use splitbrain::prelude::*;
use splitbrain::testing::{Extras, Runner, read};
use splitbrain::tokio::{App, Node, Result, Tokio};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::sleep;

const NODES: u32 = 5;
const SEEDS: u64 = 8;
const LENGTH: Duration = Duration::from_secs(60);
const DELAY: Duration = Duration::from_millis(1);

static ROUND_TRIPS: AtomicU64 = AtomicU64::new(0);

/// The code of a node, with the module `net` of either simulator.
macro_rules! node {
    ($($net:ident)::+, $index:expr, $pause:expr) => {
        async move {
            let listener = $($net)::+::TcpListener::bind("0.0.0.0:7").await?;
            tokio::spawn(async move {
                let (mut stream, mut bytes) = (listener.accept().await.unwrap().0, [0; 64]);
                while stream.read_exact(&mut bytes).await.is_ok() {
                    stream.write_all(&bytes).await.unwrap();
                }
            });
            sleep(5 * DELAY).await;
            let next = format!("n{}:7", ($index + 1) % NODES + 1);
            let (mut stream, mut bytes) = ($($net)::+::TcpStream::connect(&*next).await?, [0; 64]);
            loop {
                stream.write_all(&bytes).await?;
                stream.read_exact(&mut bytes).await?;
                ROUND_TRIPS.fetch_add(1, Relaxed);
                if $pause > 0 {
                    sleep(Duration::from_secs($pause)).await;
                }
            }
        }
    };
}

/// Nodes that pause this many seconds after each round trip.
struct Ring<const PAUSE: u64>;

impl<const PAUSE: u64> App for Ring<PAUSE> {
    type Service = Kv;
    type Config = NoOptions;
    type Safety = ();
    async fn node(node: Node<Self>) -> Result {
        node!(splitbrain::tokio::net, node.id.0, PAUSE).await
    }
}

fn in_turmoil(seed: u64, pause: u64) {
    let mut builder = turmoil::Builder::new();
    builder.simulation_duration(2 * LENGTH).rng_seed(seed);
    let mut sim = builder.min_message_latency(DELAY).max_message_latency(DELAY).build();
    for index in 0..NODES {
        sim.host(format!("n{}", index + 1), move || node!(turmoil::net, index, pause));
    }
    while sim.elapsed() < LENGTH {
        sim.step().expect("no node fails");
    }
}

/// Adds the CPU time and the round trips of one run.
fn measure(sum: &mut (Duration, u64), run: impl FnOnce()) {
    ROUND_TRIPS.store(0, Relaxed);
    let start = ProcessTime::now();
    run();
    *sum = (sum.0 + start.elapsed(), sum.1 + ROUND_TRIPS.load(Relaxed));
}

fn main() {
    let catalogue = splitbrain::catalogue! { "busy" => Tokio<Ring<0>>, "idle" => Tokio<Ring<1>> };
    for (name, pause) in [("busy", 0), ("idle", 1)] {
        let text = format!(
            "title = 'echo'\nprotocol = '{name}'\nnodes = {NODES}\nduration = '{LENGTH:?}'\nsettle = '1ms'\n\
             network.delay = '{DELAY:?}'\ncosts.message = '0s'\nclients.count = 0"
        );
        let scenario =
            read(text.as_bytes(), name, &catalogue).unwrap_or_else(|wrong| panic!("{wrong}"));
        let runner = Runner::new(catalogue, name, &scenario, &scenario.subjects[0], &[]).unwrap();
        // The first run of a process includes a warm-up.
        runner.run(0, Extras::default());
        let [mut ours, mut theirs] = [Default::default(); 2];
        for seed in 0..SEEDS {
            measure(&mut ours, || drop(runner.run(seed, Extras::default())));
            measure(&mut theirs, || in_turmoil(seed, pause));
        }
        let show = |(time, trips): (Duration, u64)| {
            format!("{:.1?} for {} round trips", time / SEEDS as u32, trips / SEEDS)
        };
        let ratio = ours.0.div_duration_f64(theirs.0);
        println!(
            "{name}: {ratio:.4} of turmoil's CPU time ({}; turmoil: {})",
            show(ours),
            show(theirs)
        );
    }
}
