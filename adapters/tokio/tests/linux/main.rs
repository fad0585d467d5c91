//! Runs the same sequences of calls on tokio and on the simulated `net` and `fs`, and compares their results.
//!
//! Real sockets send only to loopback ports that the sequence has bound. A sequence waits for events, never for a
//! time, so the load of the machine cannot change its results.

#![cfg(all(target_os = "linux", tokio_unstable))]
#![allow(clippy::duplicate_mod)] // each sequence is compiled for both sides

#[macro_use]
mod record;
mod differences;

#[path = "sequences"]
mod real {
    use tokio::{fs, net};
    pub mod files;
    pub mod paths;
    pub mod tcp;
    pub mod udp;
}

#[path = "sequences"]
mod simulated {
    use tokio_adapter::{fs, net};
    pub mod files;
    pub mod paths;
    pub mod tcp;
    pub mod udp;
}

use differences::DIFFERENCES;
use harness::Catalogue;
use harness::catalogue::Erased;
use record::{Results, record};
use runner::run::{Extras, Runner};
use std::path::Path;
use std::sync::Mutex;
use tokio_adapter::{App, Node, Tokio};

macro_rules! all {
    ($side:ident) => {
        [$side::tcp::ALL, $side::udp::ALL, $side::files::ALL, $side::paths::ALL].concat()
    };
}

static SIMULATED: Mutex<Option<Results>> = Mutex::new(None);

struct Sequences;

impl App for Sequences {
    type Service = checkers::model::kv::Kv;
    type Config = sim_core::NoOptions;
    type Safety = ();

    async fn node(_: Node<Self>) -> tokio_adapter::Result {
        let results = record(&all!(simulated), Path::new("/")).await;
        *SIMULATED.lock().unwrap() = Some(results);
        Ok(())
    }
}

fn simulate(seed: u64) -> Results {
    let entry: &dyn harness::DynProtocol =
        Box::leak(Box::new(Erased::<Tokio<Sequences>>::new("app")));
    let catalogue = Catalogue(Box::leak(Box::new([entry])));
    let text = "title = 't'\nprotocol = 'app'\nnodes = 1\nduration = '300s'\nclients.count = 0";
    let scenario = scenarios::format::read(text.as_bytes(), "test", &catalogue).unwrap();
    let runner = Runner::new(catalogue, "test", &scenario, &scenario.subjects[0], &[]).unwrap();
    let findings = runner.run(seed, Extras::default()).outcome.findings;
    SIMULATED.lock().unwrap().take().unwrap_or_else(|| panic!("seed {seed}: {findings:#?}"))
}

#[test]
fn the_results_differ_from_tokio_only_as_stated() {
    let (folder, mut sequences) = (tempfile::tempdir().unwrap(), all!(real));
    assert!(DIFFERENCES.iter().all(|it| sequences.iter().any(|(name, _)| *name == it.sequence)));
    if std::net::UdpSocket::bind("[::1]:0").is_err() {
        println!("IPv6 is switched off, so its sequences are skipped");
        sequences.retain(|(name, _)| !name.contains("ipv6"));
    }
    let buffer = std::fs::read_to_string("/proc/sys/net/core/rmem_default");
    if !buffer.is_ok_and(|size| size.trim() == "212992") {
        println!("the receive buffer does not have its default size, so its sequence is skipped");
        sequences.retain(|(name, _)| *name != "full_buffer");
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let real = runtime.block_on(record(&sequences, folder.path()));
    assert_eq!(real.len(), sequences.len(), "two sequences have the same name");
    real.iter().for_each(|(name, results)| println!("{name}: {results}"));
    for seed in 0..8 {
        let (simulated, mut wrong) = (simulate(seed), String::new());
        for (name, real) in &real {
            let simulated = &simulated[name];
            let is_expected = match DIFFERENCES.iter().find(|it| it.sequence == *name) {
                Some(stated) => {
                    real != simulated && real == stated.real && simulated == stated.simulated
                }
                None => real == simulated && !real.contains(record::UNFINISHED),
            };
            if !is_expected {
                wrong += &format!("{name}\n  tokio:     {real}\n  simulated: {simulated}\n");
            }
        }
        assert!(wrong.is_empty(), "with seed {seed}:\n{wrong}");
    }
    println!("{} sequences, {} stated differences", real.len(), DIFFERENCES.len());
}

#[test]
fn the_guide_states_each_difference() {
    let guide = include_str!("../../../../docs/guides/tokio.md");
    for difference in DIFFERENCES {
        assert!(guide.contains(&format!("\n| {}", difference.row)), "{}", difference.row);
    }
}
