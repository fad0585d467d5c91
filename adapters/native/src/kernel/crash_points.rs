//! The moments at which a crash is worth trying.

#[derive(Clone, Default)]
pub struct CrashPoints {
    pub is_on: bool,
}
