//! The measures of what clients build on coordination services, and of database locks.

measures! {}
