//! Passes the `tracing` events of nodes to the trace of the run.

use crate::kernel::{self, Output};
use std::error::Error;
use std::fmt::{Debug, Write};
use std::sync::LazyLock;
use tracing::field::Field;
use tracing::level_filters::LevelFilter;
use tracing::subscriber::Interest;
use tracing::{Dispatch, Event, Metadata, Subscriber, span};
use tracing_subscriber::filter::Targets;

/// The maximum length of a line in bytes.
const LONGEST: usize = 1_000;

/// The subscriber of all runs. `RUST_LOG` selects the events, such as `info,openraft=debug`; the default is `info`.
#[allow(clippy::disallowed_methods)] // log lines are not part of a run
pub(crate) static SUBSCRIBER: LazyLock<Dispatch> = LazyLock::new(|| {
    let wanted = std::env::var("RUST_LOG").ok().and_then(|text| text.parse().ok());
    Dispatch::new(ToTrace(wanted.unwrap_or(Targets::new().with_default(LevelFilter::INFO))))
});

/// Adds a line to the trace, if the run has one.
pub(crate) fn line(text: impl FnOnce() -> String) {
    if linked::is_tracing() {
        let mut text = text();
        if let Some((end, _)) = text.char_indices().find(|(index, _)| *index >= LONGEST) {
            text.replace_range(end.., "…");
        }
        kernel::output(Output::Log(text.replace(char::is_control, " ")));
    }
}

/// An error, followed by the errors that caused it.
pub(crate) fn with_causes(error: &(dyn Error + 'static)) -> String {
    let chain = std::iter::successors(Some(error), |error| (*error).source());
    chain.map(ToString::to_string).collect::<Vec<_>>().join(": ")
}

struct ToTrace(Targets);

impl ToTrace {
    fn selects(&self, about: &Metadata<'_>) -> bool {
        !about.is_span() && self.0.would_enable(about.target(), about.level())
    }
}

/// Spans are ignored: each line is already shown with its node and its step.
impl Subscriber for ToTrace {
    fn register_callsite(&self, about: &'static Metadata<'static>) -> Interest {
        if self.selects(about) { Interest::sometimes() } else { Interest::never() }
    }
    fn enabled(&self, about: &Metadata<'_>) -> bool {
        linked::is_tracing() && self.selects(about)
    }
    fn event(&self, event: &Event<'_>) {
        line(|| {
            let mut text = format!("{} {}:", event.metadata().level(), event.metadata().target());
            event.record(&mut |field: &Field, value: &dyn Debug| {
                let _ = match field.name() {
                    "message" => write!(text, " {value:?}"),
                    name => write!(text, " {name}={value:?}"),
                };
            });
            text
        });
    }
    fn new_span(&self, _: &span::Attributes<'_>) -> span::Id {
        span::Id::from_u64(1)
    }
    fn record(&self, _: &span::Id, _: &span::Record<'_>) {}
    fn record_follows_from(&self, _: &span::Id, _: &span::Id) {}
    fn enter(&self, _: &span::Id) {}
    fn exit(&self, _: &span::Id) {}
}
