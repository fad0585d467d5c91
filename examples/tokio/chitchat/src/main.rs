//! Each node sets and deletes keys of its own for eight seconds. In the end, all nodes must have the same keys.

mod transport;

use chitchat::{ChitchatConfig, ChitchatId, FailureDetectorConfig, ProtocolVersion};
use rand::distr::{Alphanumeric, SampleString};
use serde::{Deserialize, Serialize};
use splitbrain::prelude::{FaultKind::*, *};
use splitbrain::tokio::{App, Node, Result, Tokio, difference, net, publish};
use std::{collections::BTreeSet, time::Duration, time::UNIX_EPOCH};

const SAME_KEYS: Property = Property::liveness("same-keys", "all live nodes have the same keys");

#[derive(
    Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, schemars::JsonSchema,
)]
#[serde(default, deny_unknown_fields)]
struct Options {
    /// The size of each value. A datagram holds 65 507 bytes.
    bytes: usize,
}

struct Gossip;
type Described<'a> = Description<'a, Tokio<Gossip>>;

impl App for Gossip {
    type Service = NoService;
    type Config = Options;
    type Safety = ();
    const FAULTS: &[FaultKind] = &[Crash, Restart, Pause, Cut, OneWayCut, Loss, Delay, Reorder];
    const RECOVERY: Span = Span::secs(60);

    async fn node(node: Node<Self>) -> Result {
        let address = async |id| net::lookup_host(format!("{id}:7280")).await.unwrap().next();
        let (own, ms) = (address(node.id).await.unwrap(), Duration::from_millis);
        let generation = UNIX_EPOCH.elapsed()?.as_micros() as u64;
        let seeds = [address(NodeId(0)).await, address(NodeId(1)).await];
        let detector = FailureDetectorConfig::new(8.0, 1_000, ms(1_000), ms(500), ms(86_400_000));
        let config = ChitchatConfig {
            chitchat_id: ChitchatId::new(node.id.to_string(), generation, own),
            cluster_id: "test".into(),
            gossip_interval: ms(100),
            listen_addr: own,
            seed_nodes: seeds.iter().flatten().map(ToString::to_string).collect(),
            failure_detector_config: detector,
            marked_for_deletion_grace_period: ms(500),
            catchup_callback: None,
            extra_liveness_predicate: None,
            protocol_version: ProtocolVersion::V0,
        };
        let handle = chitchat::spawn_chitchat(config, Vec::new(), &transport::Simulated).await?;
        let letters = || Alphanumeric.sample_string(&mut rand::rng(), node.config.bytes.max(8));
        for round in 0_u64.. {
            tokio::time::sleep(ms(rand::random_range(1..400))).await;
            let mut gossip = handle.chitchat().lock_owned().await;
            let (state, key) = (gossip.self_node_state(), rand::random_range(0..8).to_string());
            match round {
                ..40 if state.contains_key(&key) && rand::random() => state.delete(&key),
                ..40 => state.set(key, letters()),
                _ => publish(keys(&gossip)),
            }
        }
        Ok(())
    }

    fn describe<'a>(_: &'a Options, usual: Described<'a>) -> Described<'a> {
        usual.deadline(SAME_KEYS, |_, nodes, _| difference::<BTreeSet<String>>(nodes))
    }
}

/// The keys of all live nodes, each with its owner and the start of its value.
fn keys(gossip: &chitchat::Chitchat) -> BTreeSet<String> {
    let states = gossip.live_nodes().filter_map(|id| Some((&id.node_id, gossip.node_state(id)?)));
    let all = states.flat_map(|(owner, state)| state.key_values().map(move |pair| (owner, pair)));
    all.map(|(owner, (key, value))| format!("{owner}/{key}={value:.4}")).collect()
}

fn main() -> std::process::ExitCode {
    splitbrain::main(splitbrain::catalogue! { "chitchat" => Tokio<Gossip> })
}
