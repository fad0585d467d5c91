//! One declaration for each kind of fault. It has no optional parts, and the simulator matches each [`Fault`] without a
//! wildcard, so the compiler names what a new one lacks. Digests depend on the order, so add a kind at the end.

use super::arguments::{
    action, between, choice, drift, jump, kept, later, lying, manner, messages, named, often,
    on_links, one, overtime, patience, pattern, program, rejected, several, share, spoiled, time,
    times, version,
};
use super::declare::kinds;
use super::kind::{AppliesTo, Declaration, Disturbs, Duration, Random, Relation};
use super::{About, Argument, DiskLoss, Fault, Lie, Links, Messages, Sides};
use crate::time::{Chance, Span, SpanRange};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const ANY: Messages = Messages { links: Links::All, kinds: Vec::new() };
const EVERY: About = About { to: Vec::new(), kinds: Vec::new(), rate: Chance::ALWAYS };
const NONE: SpanRange = SpanRange::exactly(Span::ZERO);

kinds! {
    Crash {
        name: "crash",
        about: "the process stops and loses all writes that it has not synced (fsync)",
        text: "crash {nodes}{disk}",
        starts: "{nodes} {crashes|crash}",
        ends: "no longer {text}",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Process,
        duration: Duration::Outage,
        random: Random::Repeated,
        example: "crash = { nodes = \"leader\", disk = \"torn\" }",
        default: Fault::Crash { nodes: Vec::new(), disk: DiskLoss::Synced },
    }
    Fault::Crash { nodes, disk: disk @ (DiskLoss::Synced | DiskLoss::Kept) } => [several(nodes), kept(disk)];

    TornCrash {
        name: "torn-crash",
        about: "the process stops, and only a part of its unsynced writes survives",
        text: "crash {nodes}{disk}",
        starts: "{nodes} {crashes|crash}, which can tear unsynced writes",
        ends: "no longer {text}",
        applies_to: AppliesTo::All,
        relation: Relation::WrittenAs(FaultKind::Crash),
        disturbs: Disturbs::Process,
        duration: Duration::Outage,
        random: Random::Once,
        example: "crash = { nodes = \"leader\", disk = \"torn\" }",
        default: Fault::Crash { nodes: Vec::new(), disk: DiskLoss::Torn },
    }
    Fault::Crash { nodes, disk: disk @ DiskLoss::Torn } => [several(nodes), kept(disk)];

    WipedCrash {
        name: "wiped-crash",
        about: "the process stops and its disk is erased",
        text: "crash {nodes}{disk}",
        starts: "{nodes} {crashes and loses its disk|crash and lose their disks}",
        ends: "no longer {text}",
        applies_to: AppliesTo::All,
        relation: Relation::WrittenAs(FaultKind::Crash),
        disturbs: Disturbs::SyncedData,
        duration: Duration::Outage,
        random: Random::Once,
        example: "crash = { nodes = \"leader\", disk = \"wiped\" }",
        default: Fault::Crash { nodes: Vec::new(), disk: DiskLoss::Wiped },
    }
    Fault::Crash { nodes, disk: disk @ DiskLoss::Wiped } => [several(nodes), kept(disk)];

    Restart {
        name: "restart",
        about: "a crashed process restarts earlier than planned",
        text: "restart {nodes}",
        starts: "{nodes} {restarts|restart}",
        ends: "no longer {text}",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Process,
        duration: Duration::None,
        random: Random::Never,
        example: "restart = \"n1\"",
        default: Fault::Restart { nodes: Vec::new() },
    }
    Fault::Restart { nodes } => [several(nodes)];

    Pause {
        name: "pause",
        about: "the process stops for a while and then continues, as in a long garbage collection",
        text: "pause {nodes}",
        starts: "{nodes} {is|are} paused",
        ends: "{nodes} {continues|continue}",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Process,
        duration: Duration::Outage,
        random: Random::Repeated,
        example: "pause = \"leader\"",
        default: Fault::Pause { nodes: Vec::new() },
    }
    Fault::Pause { nodes } => [several(nodes)];

    SlowNode {
        name: "slow-node",
        about: "the process runs many times slower",
        text: "make {nodes} {factor} times slower",
        starts: "the simulator starts to {text}",
        ends: "{nodes} {runs|run} at normal speed again",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Process,
        duration: Duration::Lasting,
        random: Random::Repeated,
        example: "slow-node = { nodes = \"leader\", factor = 10 }",
        default: Fault::SlowNode { nodes: Vec::new(), factor: 1 },
    }
    Fault::SlowNode { nodes, factor } => [several(nodes), times(factor, 5..=50)];

    Cut {
        name: "cut",
        about: "a network partition: no message passes between groups of nodes",
        text: "cut {sides}",
        starts: "{text}",
        ends: "the network partition heals",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Links,
        duration: Duration::Outage,
        random: Random::Repeated,
        example: "cut = \"leader | rest\"",
        default: Fault::Cut { sides: Sides { groups: Vec::new(), one_way: false } },
    }
    Fault::Cut { sides: sides @ Sides { one_way: false, .. } } => [between(sides)];

    OneWayCut {
        name: "one-way-cut",
        about: "a one-way partition: messages between groups of nodes are lost in one direction",
        text: "cut {sides}",
        starts: "{text}",
        ends: "the network partition heals",
        applies_to: AppliesTo::All,
        relation: Relation::WrittenAs(FaultKind::Cut),
        disturbs: Disturbs::Links,
        duration: Duration::Outage,
        random: Random::Repeated,
        example: "cut = \"leader > rest\"",
        default: Fault::Cut { sides: Sides { groups: Vec::new(), one_way: true } },
    }
    Fault::Cut { sides: sides @ Sides { one_way: true, .. } } => [between(sides)];

    Loss {
        name: "loss",
        about: "messages are lost",
        text: "lose {rate} {kinds} {links}",
        starts: "the network starts to {text}",
        ends: "the network stops losing these messages",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Messages,
        duration: Duration::Lasting,
        random: Random::Repeated,
        example: "loss = { links = \"all\", rate = \"10%\" }",
        default: Fault::Loss { of: ANY, rate: Chance::ALWAYS },
    }
    Fault::Loss { of, rate } => messages(of, [share(rate, 5..=40)]);

    Delay {
        name: "delay",
        about: "messages take longer",
        text: "delay {kinds} by {by} {links}",
        starts: "the network starts to {text}",
        ends: "the network stops delaying these messages",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Messages,
        duration: Duration::Lasting,
        random: Random::Repeated,
        example: "delay = { links = \"all\", by = \"50ms..200ms\" }",
        default: Fault::Delay { of: ANY, by: NONE },
    }
    Fault::Delay { of, by } => messages(of, [
        time("How much longer a message takes, chosen at random for each message.", by, 50..=400),
    ]);

    Duplicate {
        name: "duplicate",
        about: "messages arrive twice",
        text: "duplicate {rate} {kinds} {links}{by}",
        starts: "the network starts to {text}",
        ends: "the network stops duplicating these messages",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Messages,
        duration: Duration::Lasting,
        random: Random::Once,
        example: "duplicate = { links = \"all\", rate = \"1%\" }",
        default: Fault::Duplicate { of: ANY, rate: Chance::ALWAYS, by: None },
    }
    Fault::Duplicate { of, rate, by } => messages(of, [share(rate, 1..=30), later(by)]);

    Reorder {
        name: "reorder",
        about: "messages arrive after later ones",
        text: "delay {rate} {kinds} {links} by {by}",
        starts: "the network starts to {text}",
        ends: "the network stops delaying these messages",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Messages,
        duration: Duration::Lasting,
        random: Random::Once,
        example: "reorder = { links = \"all\", rate = \"10%\", by = \"50ms\" }",
        default: Fault::Reorder { of: ANY, rate: Chance::ALWAYS, by: NONE },
    }
    Fault::Reorder { of, rate, by } => messages(of, [
        share(rate, 5..=40),
        time("How long such a message is held back, chosen at random for each message.", by, 1..=100),
    ]);

    Corrupt {
        name: "corrupt",
        about: "messages are damaged; the receiver's checksum detects this and drops them",
        text: "damage {rate} {kinds} {links}",
        starts: "the network starts to {text}",
        ends: "the network stops damaging these messages",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Messages,
        duration: Duration::Lasting,
        random: Random::Once,
        example: "corrupt = { links = \"all\", rate = \"1%\" }",
        default: Fault::Corrupt { of: ANY, rate: Chance::ALWAYS },
    }
    Fault::Corrupt { of, rate } => messages(of, [share(rate, 1..=20)]);

    SlowDisk {
        name: "slow-disk",
        about: "fsyncs take many times longer",
        text: "make the {disks} of {nodes} {factor} times slower",
        starts: "the simulator starts to {text}",
        ends: "{nodes} {has|have} a disk with normal speed again",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Disk,
        duration: Duration::Lasting,
        random: Random::Repeated,
        example: "slow-disk = { nodes = \"leader\", factor = 10 }",
        default: Fault::SlowDisk { nodes: Vec::new(), factor: 1 },
    }
    Fault::SlowDisk { nodes, factor } => [several(nodes), times(factor, 5..=50)];

    FullDisk {
        name: "full-disk",
        about: "the disk stores nothing until it has space again",
        text: "fill the {disks} of {nodes}",
        starts: "{nodes} {runs|run} out of disk space",
        ends: "{nodes} {has|have} free disk space again",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Disk,
        duration: Duration::Outage,
        random: Random::Once,
        example: "full-disk = \"leader\"",
        default: Fault::FullDisk { nodes: Vec::new() },
    }
    Fault::FullDisk { nodes } => [several(nodes)];

    LyingSync {
        name: "lying-sync",
        about: "fsyncs report success but write nothing",
        text: "let disk syncs of {nodes} report success without writing",
        starts: "fsyncs on {nodes} start to report success without writing",
        ends: "the fsyncs of {nodes} write to disk again",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::SyncedData,
        duration: Duration::Lasting,
        random: Random::Once,
        example: "lying-sync = \"leader\"",
        default: Fault::LyingSync { nodes: Vec::new() },
    }
    Fault::LyingSync { nodes } => [one(nodes)];

    BitRot {
        name: "bit-rot",
        about: "a synced disk record becomes unreadable",
        text: "make a disk record of {nodes} unreadable",
        starts: "{text}",
        ends: "no longer {text}",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::SyncedData,
        duration: Duration::None,
        random: Random::Once,
        example: "bit-rot = \"a-follower\"",
        default: Fault::BitRot { nodes: Vec::new() },
    }
    Fault::BitRot { nodes } => [one(nodes)];

    ClockJump {
        name: "clock-jump",
        about: "the wall clock jumps forwards or backwards",
        text: "set the clock of {nodes} {by}",
        starts: "{text}",
        ends: "no longer {text}",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Clock,
        duration: Duration::None,
        random: Random::Once,
        example: "clock-jump = { nodes = \"leader\", by = \"-2s\" }",
        default: Fault::ClockJump { nodes: Vec::new(), by: Span::ZERO, back: false },
    }
    Fault::ClockJump { nodes, by, back } => [one(nodes), jump(by, back)];

    ClockDrift {
        name: "clock-drift",
        about: "the clock runs too fast or too slow",
        text: "let the clock of {nodes} run {ppm}",
        starts: "the simulator starts to {text}",
        ends: "{nodes} {has|have} a clock with normal speed again",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Clock,
        duration: Duration::Lasting,
        random: Random::Once,
        example: "clock-drift = { nodes = \"leader\", ppm = -500 }",
        default: Fault::ClockDrift { nodes: Vec::new(), ppm: 0 },
    }
    Fault::ClockDrift { nodes, ppm } => [one(nodes), drift(ppm)];

    Silence {
        name: "silence",
        about: "a Byzantine node sends no messages, or none to some nodes, or none of some kinds",
        text: "make {nodes} send no {kinds}{to}",
        starts: "{nodes} {turns|turn} Byzantine, and {starts|start} to {behaviour}",
        ends: "this Byzantine behaviour of {nodes} ends",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Honesty,
        duration: Duration::Lasting,
        random: Random::Once,
        example: "silence = { nodes = \"n1\", to = \"n2\" }",
        default: Fault::Lie { nodes: Vec::new(), lie: Lie::Silence, about: EVERY },
    }
    Fault::Lie { nodes, lie: Lie::Silence, about } => lying(nodes, None, about);

    Equivocate {
        name: "equivocate",
        about: "a Byzantine node sends conflicting messages to different nodes",
        text: "make {nodes} send conflicting {kinds}{to}",
        starts: "{nodes} {turns|turn} Byzantine, and {starts|start} to {behaviour}",
        ends: "this Byzantine behaviour of {nodes} ends",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Honesty,
        duration: Duration::Lasting,
        random: Random::Once,
        example: "equivocate = \"primary\"",
        default: Fault::Lie { nodes: Vec::new(), lie: Lie::Equivocate, about: EVERY },
    }
    Fault::Lie { nodes, lie: Lie::Equivocate, about } => lying(nodes, None, about);

    Forge {
        name: "forge",
        about:
            "a Byzantine node sends messages, in its own name, that a correct node would not send",
        text: "make {nodes} send wrong {kinds}{to}{lie}",
        starts: "{nodes} {turns|turn} Byzantine, and {starts|start} to {behaviour}",
        ends: "this Byzantine behaviour of {nodes} ends",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Honesty,
        duration: Duration::Lasting,
        random: Random::Once,
        example: "forge = { nodes = \"n1\", lie = \"wrong-view\" }",
        default: Fault::Lie { nodes: Vec::new(), lie: Lie::Forge(None), about: EVERY },
    }
    Fault::Lie { nodes, lie: Lie::Forge(name), about } => lying(nodes, Some(named(name)), about);

    Replay {
        name: "replay",
        about: "a Byzantine node sends old messages again",
        text: "make {nodes} send old {kinds} again{to}",
        starts: "{nodes} {turns|turn} Byzantine, and {starts|start} to {behaviour}",
        ends: "this Byzantine behaviour of {nodes} ends",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Honesty,
        duration: Duration::Lasting,
        random: Random::Once,
        example: "replay = { nodes = \"n1\", rate = \"10%\" }",
        default: Fault::Lie { nodes: Vec::new(), lie: Lie::Replay, about: EVERY },
    }
    Fault::Lie { nodes, lie: Lie::Replay, about } => lying(nodes, None, about);

    Dawdle {
        name: "dawdle",
        about: "a Byzantine node sends its messages late",
        text: "make {nodes} send {kinds} {by} late{to}",
        starts: "{nodes} {turns|turn} Byzantine, and {starts|start} to {behaviour}",
        ends: "this Byzantine behaviour of {nodes} ends",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Honesty,
        duration: Duration::Lasting,
        random: Random::Once,
        example: "dawdle = { nodes = \"primary\", by = \"200ms\" }",
        default: Fault::Lie { nodes: Vec::new(), lie: Lie::Dawdle(NONE), about: EVERY },
    }
    Fault::Lie { nodes, lie: Lie::Dawdle(by), about } => {
        let by = time("How late the node sends them, chosen at random for each message.", by, 50..=400);
        lying(nodes, Some(by), about)
    };

    FalseReply {
        name: "false-reply",
        about: "a Byzantine node sends wrong responses to clients",
        text: "make {nodes} send wrong answers to clients",
        starts: "{nodes} {starts|start} to send wrong responses to clients",
        ends: "this Byzantine behaviour of {nodes} ends",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Honesty,
        duration: Duration::Lasting,
        random: Random::Once,
        example: "false-reply = \"n1\"",
        default: Fault::Lie { nodes: Vec::new(), lie: Lie::FalseReply, about: EVERY },
    }
    Fault::Lie { nodes, lie: Lie::FalseReply, about } => lying(nodes, None, about);

    BigMac {
        name: "big-mac",
        about: "a client's requests have valid authentication codes for some replicas only",
        text: "give requests of {clients} wrong authentication codes for some nodes",
        starts: "{text}",
        ends: "no longer {text}",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Requests,
        duration: Duration::Lasting,
        random: Random::Once,
        example: "big-mac = \"c1\"",
        default: Fault::BigMac { clients: Vec::new(), at: Vec::new() },
    }
    Fault::BigMac { clients, at } => [spoiled(clients), rejected(at)];

    Twins {
        name: "twins",
        about: "two copies of a node run under one identity",
        text: "run two copies of {nodes} under one identity",
        starts: "two copies of {nodes} run under one identity",
        ends: "this Byzantine behaviour of {nodes} ends",
        applies_to: AppliesTo::All,
        relation: Relation::Own,
        disturbs: Disturbs::Identity,
        duration: Duration::Lasting,
        random: Random::Once,
        example: "twins = \"n1\"",
        default: Fault::Twins { nodes: Vec::new() },
    }
    Fault::Twins { nodes } => [one(nodes)];

    Kill {
        name: "kill",
        about: "an unmodified program gets SIGKILL; its connections close, and its unsynced writes survive",
        text: "kill {nodes}",
        starts: "{nodes} {gets|get} SIGKILL",
        ends: "no longer {text}",
        applies_to: AppliesTo::Programs,
        relation: Relation::CountsAs(FaultKind::Crash),
        disturbs: Disturbs::Process,
        duration: Duration::Outage,
        random: Random::Repeated,
        example: "kill = \"n1\"",
        default: Fault::Kill { nodes: Vec::new() },
    }
    Fault::Kill { nodes } => [several(nodes)];

    Stop {
        name: "stop",
        about: "an unmodified program gets SIGTERM, and SIGKILL if it does not exit in time",
        text: "stop {nodes} with SIGTERM",
        starts: "{nodes} {gets|get} SIGTERM",
        ends: "{nodes} may start again",
        applies_to: AppliesTo::Programs,
        relation: Relation::CountsAs(FaultKind::Crash),
        disturbs: Disturbs::Process,
        duration: Duration::Outage,
        random: Random::Once,
        example: "stop = { nodes = \"n1\", grace = \"5s\" }",
        default: Fault::Stop { nodes: Vec::new(), grace: None },
    }
    Fault::Stop { nodes, grace } => [several(nodes), patience(grace)];

    Freeze {
        name: "freeze",
        about: "an unmodified program gets SIGSTOP, while its kernel still accepts connections and data",
        text: "freeze {process}{nodes} with SIGSTOP",
        starts: "{nodes} {gets|get} SIGSTOP",
        ends: "{nodes} {continues|continue}",
        applies_to: AppliesTo::Programs,
        relation: Relation::CountsAs(FaultKind::Pause),
        disturbs: Disturbs::Process,
        duration: Duration::Outage,
        random: Random::Repeated,
        example: "freeze = \"leader\"",
        default: Fault::Freeze { nodes: Vec::new(), process: None },
    }
    Fault::Freeze { nodes, process } => [several(nodes), program(process)];

    Upgrade {
        name: "upgrade",
        about: "the nodes of an unmodified program restart one by one, with another binary or other arguments",
        text: "restart {nodes}{to}",
        starts: "{text}",
        ends: "no longer {text}",
        applies_to: AppliesTo::Programs,
        relation: Relation::Own,
        disturbs: Disturbs::Process,
        duration: Duration::None,
        random: Random::Never,
        example: "upgrade = { nodes = \"all\", to = \"new\" }",
        default: Fault::Upgrade { nodes: Vec::new(), to: None, grace: None },
    }
    Fault::Upgrade { nodes, to, grace } => [several(nodes), version(to), patience(grace)];

    Command {
        name: "command",
        about: "a command runs on a node of an unmodified program",
        text: "run the action {run} on {nodes}",
        starts: "{text}",
        ends: "no longer {text}",
        applies_to: AppliesTo::Programs,
        relation: Relation::Own,
        disturbs: Disturbs::Process,
        duration: Duration::None,
        random: Random::Never,
        example: "command = { nodes = \"leader\", run = \"compact\" }",
        default: Fault::Command { nodes: Vec::new(), run: String::new() },
    }
    Fault::Command { nodes, run } => [several(nodes), action(run)];

    IoError {
        name: "io-error",
        about: "the fsyncs of an unmodified program or tokio node fail, and later fsyncs do not store the lost writes",
        text: "let the syncs of files{files} on {nodes} fail",
        starts: "fsyncs start to fail on {nodes}",
        ends: "the fsyncs of {nodes} succeed again",
        applies_to: AppliesTo::Programs,
        relation: Relation::CountsAs(FaultKind::FullDisk),
        disturbs: Disturbs::Disk,
        duration: Duration::Outage,
        random: Random::Once,
        example: "io-error = { nodes = \"n1\", files = \"*.log\" }",
        default: Fault::IoError { nodes: Vec::new(), files: None },
    }
    Fault::IoError { nodes, files } => [several(nodes), pattern(files)];

    Timeout {
        name: "timeout",
        about: "the election timers of these nodes expire first, so they start an election while the others wait",
        text: "let {nodes} time out first",
        starts: "{nodes} {is|are} the first to time out",
        ends: "no longer {text}",
        applies_to: AppliesTo::ElectionTimers,
        relation: Relation::Own,
        disturbs: Disturbs::Clock,
        duration: Duration::None,
        random: Random::Never,
        example: "timeout = \"n1\"",
        default: Fault::Timeout { nodes: Vec::new() },
    }
    Fault::Timeout { nodes } => [several(nodes)];

    Reset {
        name: "reset",
        about: "the next TCP message of an unmodified program is lost, and both ends of its connection get a reset",
        text: "reset a connection of {nodes}",
        starts: "a connection of {nodes} will be reset at its next message",
        ends: "no longer {text}",
        applies_to: AppliesTo::Connections,
        relation: Relation::CountsAs(FaultKind::Cut),
        disturbs: Disturbs::Links,
        duration: Duration::None,
        random: Random::Once,
        example: "reset = \"n1\"",
        default: Fault::Reset { nodes: Vec::new() },
    }
    Fault::Reset { nodes } => [one(nodes)];

    HoldConnection {
        name: "hold-connection",
        about: "the next TCP message of an unmodified program waits until the caller gives up or tries again",
        text: "hold a connection of {nodes}",
        starts: "a connection of {nodes} will stall at its next message",
        ends: "the stalled connection continues",
        applies_to: AppliesTo::Connections,
        relation: Relation::CountsAs(FaultKind::Delay),
        disturbs: Disturbs::Links,
        duration: Duration::Lasting,
        random: Random::Once,
        example: "hold-connection = { nodes = \"n1\", longer = \"300ms\" }",
        default: Fault::HoldConnection { nodes: Vec::new(), longer: None },
    }
    Fault::HoldConnection { nodes, longer } => [one(nodes), overtime(longer)];

    RareChoice {
        name: "rare-choice",
        about: "`rarely` returns true in the code of these nodes, so they take a path that is correct but unusual",
        text: "let {nodes} take {choice} in {rate} cases",
        starts: "{text}",
        ends: "no longer {text}",
        applies_to: AppliesTo::RustCode,
        relation: Relation::Own,
        disturbs: Disturbs::Process,
        duration: Duration::Lasting,
        random: Random::Never,
        example: "rare-choice = { nodes = \"all\", name = \"small batch\", rate = \"25%\" }",
        default: Fault::RareChoice { nodes: Vec::new(), name: None, rate: Chance::ALWAYS },
    }
    Fault::RareChoice { nodes, name, rate } => [several(nodes), choice(name), often(rate)];
}
