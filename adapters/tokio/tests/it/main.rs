//! Small services in whole scenarios. They report what they see through their log.

#![allow(clippy::disallowed_methods, clippy::disallowed_types)] // ordinary code uses them

/// Declares an app from the `main` function of its nodes, and further items.
macro_rules! app {
    ($name:ident, |$node:pat_param| $body:block $($items:tt)*) => {
        struct $name;
        impl tokio_adapter::App for $name {
            type Service = checkers::model::kv::Kv;
            type Config = sim_core::NoOptions;
            type Safety = ();
            async fn node($node: tokio_adapter::Node<Self>) -> tokio_adapter::Result {
                $body;
                #[allow(unreachable_code)]
                Ok(())
            }
            $($items)*
        }
    };
}

#[cfg(tokio_unstable)]
mod clients;
#[cfg(tokio_unstable)]
mod determinism;
#[cfg(tokio_unstable)]
mod files;
#[cfg(tokio_unstable)]
mod network;
#[cfg(tokio_unstable)]
mod runs;
#[cfg(tokio_unstable)]
mod traps;

use common::Catalogue;
use common::catalogue::Named;
use scenarios::format::Scenario;
use tokio_adapter::{App, Tokio};

/// Reads a scenario with these lines. By default, it has five seconds of faults and no clients.
fn read<A: App<Service = checkers::model::kv::Kv, Config = sim_core::NoOptions>>(
    lines: &str,
) -> Result<(Catalogue, Scenario), String> {
    let entry: &dyn common::Entry = Box::leak(Box::new(Named::<Tokio<A>>::new("app")));
    let catalogue = Catalogue(Box::leak(Box::new([entry])));
    let clients = if lines.contains("clients") { "" } else { "clients.count = 0" };
    let duration = if lines.contains("duration") { "" } else { "duration = '5s'" };
    let text = format!("title = 't'\nprotocol = 'app'\n{duration}\n{clients}\n{lines}");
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
