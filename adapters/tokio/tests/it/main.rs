//! Small services in whole scenarios. They report what they see through their log.

#![allow(clippy::disallowed_methods, clippy::disallowed_types)] // ordinary code uses them

/// Declares a probe from the `main` function of its nodes. With further items, it is an app of its own.
macro_rules! app {
    ($name:ident, |$node:pat_param| $body:block) => {
        struct $name;
        impl crate::Probe for $name {
            type App = crate::Shared;
            fn options() -> String {
                async fn main($node: tokio_adapter::Node<crate::Shared>) -> tokio_adapter::Result {
                    $body;
                    #[allow(unreachable_code)]
                    Ok(())
                }
                let mut mains = crate::MAINS.lock().unwrap();
                mains.push(|node| Box::pin(main(node)));
                format!("app.main = {}", mains.len() - 1)
            }
        }
    };
    ($name:ident, |$node:pat_param| $body:block $($items:tt)+) => {
        struct $name;
        impl crate::Probe for $name {
            type App = $name;
        }
        impl tokio_adapter::App for $name {
            type Service = checkers::model::kv::Kv;
            type Config = crate::Options;
            type Safety = ();
            async fn node($node: tokio_adapter::Node<Self>) -> tokio_adapter::Result {
                $body;
                #[allow(unreachable_code)]
                Ok(())
            }
            $($items)+
        }
    };
}

#[cfg(tokio_unstable)]
mod clients;
#[cfg(all(tokio_unstable, target_os = "linux"))]
mod dependencies;
#[cfg(tokio_unstable)]
mod determinism;
#[cfg(tokio_unstable)]
mod endings;
#[cfg(tokio_unstable)]
mod files;
#[cfg(tokio_unstable)]
mod marks;
#[cfg(tokio_unstable)]
mod network;
#[cfg(tokio_unstable)]
mod runs;
#[cfg(tokio_unstable)]
mod traps;

use checkers::model::kv::Kv;
use harness::Catalogue;
use harness::catalogue::Erased;
use scenarios::format::Scenario;
use sim_core::{Client, Service};
use std::pin::Pin;
use std::sync::Mutex;
use tokio_adapter::{App, Node, Tokio};

/// The code that a test runs.
trait Probe {
    type App: App<Config = Options, Service: Service<Client: Client<Load: Send + Sync>>>;
    /// The line of a scenario that selects it.
    fn options() -> String {
        String::new()
    }
}

#[derive(
    Clone,
    Debug,
    Default,
    PartialEq,
    Eq,
    Hash,
    serde::Serialize,
    serde::Deserialize,
    schemars::JsonSchema,
)]
#[serde(default)]
struct Options {
    /// A place in `MAINS`.
    main: usize,
}

/// Runs most probes. The simulator is compiled again for each app, which takes seconds.
struct Shared;

type Main = fn(Node<Shared>) -> Pin<Box<dyn Future<Output = tokio_adapter::Result>>>;
static MAINS: Mutex<Vec<Main>> = Mutex::new(Vec::new());

impl App for Shared {
    type Service = Kv;
    type Config = Options;
    type Safety = ();
    fn node(node: Node<Self>) -> impl Future<Output = tokio_adapter::Result> + 'static {
        MAINS.lock().unwrap()[node.config.main](node)
    }
}

/// Reads a scenario with these lines. By default, it has five seconds of faults and no clients.
fn read<A: Probe>(lines: &str) -> Result<(Catalogue, Scenario), String> {
    let entry: &dyn harness::DynProtocol = Box::leak(Box::new(Erased::<Tokio<A::App>>::new("app")));
    let catalogue = Catalogue(Box::leak(Box::new([entry])));
    let clients = if lines.contains("clients") { "" } else { "clients.count = 0" };
    let duration = if lines.contains("duration") { "" } else { "duration = '5s'" };
    let text =
        format!("title = 't'\nprotocol = 'app'\n{duration}\n{clients}\n{lines}\n{}", A::options());
    let scenario = scenarios::format::read(text.as_bytes(), "test", &catalogue);
    Ok((catalogue, scenario.map_err(|problems| problems.to_string())?))
}

#[test]
fn only_a_build_without_the_flag_asks_for_it() {
    app!(Idle, |_| {});
    let complaint = read::<Idle>("nodes = 1").err();
    let asks = |text: String| text.contains("rustflags = [\"--cfg\", \"tokio_unstable\"]");
    assert_eq!(complaint.map(asks), (!cfg!(tokio_unstable)).then_some(true));
}
