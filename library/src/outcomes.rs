//! Read the results of runs.
//!
//! An [`Outcome`] is the result of one run, with a [`Finding`] for each property. A [`Summary`] is the result of many
//! seeds. A [`Trace`] has every step of a run.

#[doc(inline)]
pub use sim_core::measure::{MEASURES, Measure, Unit};
#[doc(inline)]
pub use sim_core::outcome::{Finding, Outcome, Samples, TimeSeries, Verdict};
#[doc(inline)]
pub use sim_core::summary::{
    Expectation, MeasureSummary, PropertyCounts, RunCounts, SeedViolation, Summary,
};
#[doc(inline)]
pub use sim_core::trace::{Trace, TraceCause, TraceEffect, TraceOperation, TraceStep};
