//! Programs as nodes.
