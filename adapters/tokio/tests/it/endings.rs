//! Tests without clients: nodes that must finish, and deadlines on published values.

use crate::runs::{in_new_process, run, sleep};
use crate::{Options, Probe};
use checkers::model::parley::NoService;
use harness::Description;
use sim_core::Property;
use sim_core::outcome::Verdict::{self, Broken, Holds, NotJudged};
use tokio_adapter::net::UdpSocket;
use tokio_adapter::{App, Node, Result, Tokio, difference, publish};

/// Each node sends a datagram to the other one, and waits for one. The option is a sum of these changes.
struct Exchange;
const SILENT: usize = 1;
const WAITS_TWICE: usize = 2;
const MUST_FINISH: usize = 4;
const FOREVER: usize = 8;
const PUBLISHES: usize = 16;
const FIRST_FOREVER: usize = 32;
const LEAVES_TASK: usize = 64;
const LEAVES_THREAD: usize = 128;

impl Probe for Exchange {
    type App = Exchange;
}

impl App for Exchange {
    type Service = NoService;
    type Config = Options;
    type Safety = ();

    async fn node(node: Node<Self>) -> Result {
        let has = |change| node.config.main & change != 0;
        has(MUST_FINISH).then(|| node.must_finish());
        has(FOREVER).then(|| node.runs_forever());
        (has(FIRST_FOREVER) && node.id.0 == 0).then(|| node.runs_forever());
        has(LEAVES_TASK).then(|| tokio::spawn(std::future::pending::<()>()));
        let for_an_hour = || std::thread::sleep(std::time::Duration::from_secs(3_600));
        has(LEAVES_THREAD).then(|| tokio::task::spawn_blocking(for_an_hour));
        let socket = UdpSocket::bind("0.0.0.0:1").await?;
        publish(node.id.0);
        // Until long after the faults.
        sleep(9_000).await;
        for peer in node.peers().filter(|_| !has(SILENT)) {
            socket.send_to(b"a", format!("{peer}:1")).await?;
        }
        for _ in 0..=u8::from(has(WAITS_TWICE)) {
            socket.recv_from(&mut [0]).await?;
            publish(7_u32);
        }
        Ok(())
    }

    fn describe<'a>(
        options: &'a Options,
        usual: Description<'a, Tokio<Self>>,
    ) -> Description<'a, Tokio<Self>> {
        match options.main & PUBLISHES {
            0 => usual,
            _ => usual
                .deadline(Property::liveness("equal", ""), |_, nodes, _| difference::<u32>(nodes)),
        }
    }
}

fn finding(property: &str, changes: usize) -> Option<(Verdict, String)> {
    let outcome = run::<Exchange>(&format!("nodes = 2\napp.main = {changes}"), 0).0.outcome;
    outcome.finding(property).filter(|one| one.promised).map(|one| (one.verdict, one.why().clone()))
}

#[test]
fn a_test_that_hangs_does_not_hold() {
    for (changes, verdict) in [
        (0, Some(Holds)),
        (SILENT, Some(Broken)),
        (WAITS_TWICE, Some(NotJudged)),
        (MUST_FINISH, Some(Holds)),
        (MUST_FINISH | WAITS_TWICE, Some(Broken)),
        (FOREVER | SILENT, None),
        (LEAVES_THREAD, Some(NotJudged)),
        (FIRST_FOREVER | WAITS_TWICE, Some(NotJudged)),
        (MUST_FINISH | LEAVES_TASK, Some(NotJudged)),
        (MUST_FINISH | LEAVES_TASK | FOREVER, Some(Holds)),
        (MUST_FINISH | WAITS_TWICE | FOREVER, Some(Broken)),
        (PUBLISHES | WAITS_TWICE, None),
    ] {
        assert_eq!(finding("finishes", changes).map(|found| found.0), verdict, "{changes}");
    }
}

#[test]
fn a_thread_that_hangs_does_not_hold_without_the_shims() {
    let test = "endings::a_thread_that_hangs_does_not_hold_without_the_shims";
    if let Some(child) = in_new_process(test, ("SPLITBRAIN_SHIMS", "off")) {
        return assert!(child.status.success(), "{}", String::from_utf8_lossy(&child.stderr));
    }
    assert_eq!(finding("finishes", 0).unwrap().0, Holds);
    let (verdict, why) = finding("finishes", LEAVES_THREAD).unwrap();
    assert!(verdict == NotJudged && why.contains("needs the shims"), "{why}");
}

#[test]
fn published_values_must_become_equal() {
    assert_eq!(finding("equal", PUBLISHES).unwrap().0, Holds);
    let (verdict, why) = finding("equal", PUBLISHES | SILENT).unwrap();
    assert!(verdict == Broken && why.starts_with("n1 has `0`, but n2 has `1`"), "{why}");
}
