//! The health check, which both an image and a compose file can define.

use std::time::Duration;

/// A command that shows whether a service works. `None` keeps the value of the image, or the default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Health {
    /// The program and its arguments. An empty list disables the check.
    pub command: Option<Vec<String>>,
    /// The time between two checks.
    pub interval: Option<Duration>,
    /// The time after which a check fails.
    pub timeout: Option<Duration>,
    /// The time after the start in which failures do not count.
    pub start_period: Option<Duration>,
    /// This many failures in a row make the service unhealthy.
    pub retries: Option<u32>,
}

/// The command of a list such as `["CMD-SHELL", "pg_isready"]`. An empty `shell` means `/bin/sh -c`.
pub(crate) fn command(test: &[String], shell: &[String]) -> Result<Option<Vec<String>>, String> {
    let Some((kind, rest)) = test.split_first() else { return Ok(None) };
    let default = ["/bin/sh".to_owned(), "-c".to_owned()];
    let shell = if shell.is_empty() { &default } else { shell };
    match (kind.as_str(), rest) {
        ("NONE", _) => Ok(Some(Vec::new())),
        ("CMD", [_, ..]) => Ok(Some(rest.to_vec())),
        ("CMD-SHELL", [_, ..]) => Ok(Some([shell, rest].concat())),
        _ => Err("the test of the health check is not valid. Write [\"CMD\", \"PROGRAM\", …], \
                  [\"CMD-SHELL\", \"COMMAND\"] or [\"NONE\"]"
            .to_owned()),
    }
}
