//! Options that a protocol gained after its struct of options was released.
//!
//! A new field would break programs that write such a struct as a literal. New options therefore have a struct of their
//! own. They share the section of the scenario file with the old ones, and code asks for them by their type.

use std::any::Any;
use std::sync::Arc;

/// The added options of a run: at most one value of each type.
#[derive(Clone, Debug, Default)]
pub struct Added(Option<Arc<[Value]>>);

/// A struct of options, without its type.
pub type Value = Arc<dyn Any + Send + Sync>;

impl Added {
    /// The options of this type, or their defaults.
    pub fn get<T: Any + Clone + Default>(&self) -> T {
        self.find().cloned().unwrap_or_default()
    }

    /// The options of this type, if they were set.
    pub fn find<T: Any>(&self) -> Option<&T> {
        self.values().iter().rev().find_map(|value| value.downcast_ref())
    }

    /// A copy with one more struct of options. It replaces an earlier one of its type.
    pub fn with(&self, options: impl Any + Send + Sync) -> Added {
        self.and(&[Arc::new(options)])
    }

    /// A copy with these values added.
    pub fn and(&self, values: &[Value]) -> Added {
        let all = [self.values(), values].concat();
        Added((!all.is_empty()).then(|| all.into()))
    }

    /// All values.
    pub fn values(&self) -> &[Value] {
        self.0.as_deref().unwrap_or_default()
    }
}
