//! Record what the clients of a real system see, and check that history.
//!
//! ```
//! # mod splitbrain { pub use ::recorded::{self, Recorder, check}; }
//! use splitbrain::Recorder;
//! use std::sync::atomic::{AtomicI64, Ordering::SeqCst};
//!
//! let (database, recorder) = (AtomicI64::new(0), Recorder::new());
//! std::thread::scope(|threads| {
//!     for value in 1..=4 {
//!         let (database, mut client) = (&database, recorder.client());
//!         threads.spawn(move || {
//!             let call = client.write("x", value);
//!             database.store(value, SeqCst);
//!             call.ok();
//!             let call = client.read("x");
//!             call.returned(database.load(SeqCst));
//!         });
//!     }
//! });
//! splitbrain::check(&recorder.history()?).assert_holds();
//! # Ok::<(), splitbrain::recorded::Error>(())
//! ```

#[doc(hidden)]
pub mod limits;
mod recorder;

#[doc(inline)]
pub use histories::{Checked, Cited, Error, Figure, History, Level, Model, Note, Value, read};
pub use recorder::{Call, Client, Recorder};

use histories::Options;
use limits::Limits;
use reports::Colour;
use sim_core::outcome::Verdict;
use std::time::Duration;

/// Prepares to check a history, as the command `check` does. Get the history from a [`Recorder`], or from
/// [`read::history`].
pub fn check(history: &History) -> Check<'_> {
    Check { history, options: Options::default(), limits: Limits::default() }
}

/// A check that has not run yet.
#[derive(Clone, Debug)]
#[must_use = "call `assert_holds` or `run`"]
pub struct Check<'h> {
    history: &'h History,
    options: Options,
    limits: Limits,
}

impl Check<'_> {
    /// Sets the data type. By default, it is guessed from the operations.
    pub fn model(mut self, model: Model) -> Self {
        self.options.model = Some(model);
        self
    }

    /// Sets the consistency model to check. By default, it is the strictest one for the data type.
    pub fn level(mut self, level: Level) -> Self {
        self.options.level = Some(level);
        self
    }

    /// Sets the initial value of each register or counter, or the total or the opening balances of a bank.
    pub fn initial(mut self, value: impl Into<Value>) -> Self {
        self.options.initial = value.into();
        self
    }

    /// Accepts negative balances in a bank.
    pub fn allow_negative(mut self) -> Self {
        self.options.allow_negative = true;
        self
    }

    /// Ends the search after this time. The default is one minute.
    pub fn max_time(mut self, time: Duration) -> Self {
        self.limits.time = time;
        self
    }

    /// Ends the search when the process uses this many bytes. The default is 4 GB, or less if the process has a limit.
    pub fn max_memory(mut self, bytes: u64) -> Self {
        self.limits.memory = bytes;
        self
    }

    /// Runs the check, and returns its verdict.
    ///
    /// # Errors
    ///
    /// If an operation or an option does not fit the data type.
    pub fn run(self) -> Result<Checked, Error> {
        let reached = self.limits.start();
        histories::judge(self.history, &self.options, &|_| reached())
    }

    /// Asserts that the history satisfies the consistency model.
    ///
    /// # Panics
    ///
    /// If the history violates the model, if the check is undecided, or if the history is not judged. The message is
    /// the full report.
    #[track_caller]
    pub fn assert_holds(self) {
        match self.run() {
            Ok(checked) if checked.verdict == Verdict::Holds => {}
            Ok(checked) => {
                panic!("{}", reports::checked::text(&checked, Colour::Never, reports::words::WIDTH))
            }
            Err(error) => panic!("cannot check the history: {error}"),
        }
    }
}
