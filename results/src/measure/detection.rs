//! The measures of failure detectors and health checks.

measures! {}
