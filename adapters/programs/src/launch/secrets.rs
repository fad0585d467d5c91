//! The secrets of a session. A run and its checks see their values, and its results have only their names.
//!
//! They are replaced once, at the end of a run, in the outcome and the trace, from which all outputs are made. Only
//! hints that are shown at once, and names by which runs refer to something, such as a crash point, are redacted
//! earlier.

use crate::session::SESSION;
use harness::RunOutput;
use std::sync::PoisonError;

/// Adds secrets, each as its name and its value.
pub(crate) fn add(secrets: &[(String, String)]) {
    let mut redactor = SESSION.redactor.write().unwrap_or_else(PoisonError::into_inner);
    secrets.iter().for_each(|(name, value)| redactor.add(name, value));
}

/// Adds the values of `.env` in the current directory, which programs often read themselves.
pub(crate) fn add_dotenv() {
    add(&containers::compose::variables_in(".env".as_ref()));
}

/// Redacts the results of a run, from which all reports and files are made.
pub(crate) fn redact_run(mut output: RunOutput) -> RunOutput {
    let redactor = SESSION.redactor.read().unwrap_or_else(PoisonError::into_inner);
    redactor.redact_run(&mut output.outcome, output.trace.as_mut());
    output
}

/// Redacts a text that cannot wait for the end of its run, because it is shown at once or is a name.
pub fn redact(text: &str) -> String {
    SESSION.redactor.read().unwrap_or_else(PoisonError::into_inner).redact(text)
}
