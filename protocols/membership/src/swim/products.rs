//! The products that `like` can name.

use super::{Churn, Config, Mechanisms};
use harness::{Extension, KeyGroup, Product};

/// From `config.go` (`DefaultLANConfig`), `state.go`, `net.go` and `util.go` of memberlist 0.5.
const MEMBERLIST: &str = r#"
period = "1s"                   # ProbeInterval
timeout = "500ms"               # ProbeTimeout
relays = 3                      # IndirectChecks
suspicion = 4                   # SuspicionMult
retransmit = 4                  # RetransmitMult
piggyback = 20                  # UDPBufferSize is 1400 bytes, and an update with a short name takes about 70
fanout = 3                      # GossipNodes
gossip-interval = "200ms"       # GossipInterval
gossip-to-the-dead = "30s"      # GossipToTheDeadTime
push-pull = "30s"               # PushPullInterval
scale-push-pull = true          # pushPullScale
tcp-pings = true                # DisableTcpPings is false
confirmations = "by-suspicion"  # suspectNode expects SuspicionMult - 2
health-stretches = "deadline"   # probeNode scales its deadline, but neither ProbeTimeout nor the ticker
early-nacks = false             # handleIndirectPing waits for ProbeTimeout
reconnect = false               # pushPull chooses only live members; Serf adds the reconnection
"#;

pub(crate) const EXTENSION: Extension<Config> = Extension {
    keys: &[KeyGroup::of::<Mechanisms>(), KeyGroup::of::<Churn>()],
    client_keys: &[],
    products: &[Product { name: "memberlist-0.5", is_measured: false, options: MEMBERLIST }],
};
