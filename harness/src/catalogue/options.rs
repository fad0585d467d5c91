//! Options without their type.

use super::Product;
use sim_core::ClientPolicy;
use std::any::{Any, type_name};
use std::sync::Arc;

/// The options of a protocol or of a workload. Only the protocol knows their type.
#[derive(Clone, Debug)]
pub struct Options {
    value: Arc<dyn Any + Send + Sync>,
    /// The product whose defaults they have started from.
    pub product: Option<&'static Product>,
}

impl Options {
    /// Erases the type of these options.
    pub fn new(value: impl Any + Send + Sync) -> Options {
        Options { value: Arc::new(value), product: None }
    }

    /// Other options of the same product.
    pub(super) fn with_value(&self, value: impl Any + Send + Sync) -> Options {
        Options { value: Arc::new(value), product: self.product }
    }

    /// The options in their own type.
    ///
    /// # Panics
    ///
    /// If they have another type.
    pub fn get<T: Any>(&self) -> &T {
        self.downcast().unwrap_or_else(|| panic!("the options are not a {}", type_name::<T>()))
    }

    /// The options in their own type, or None if they have another one.
    pub fn downcast<T: Any>(&self) -> Option<&T> {
        self.value.downcast_ref()
    }
}

/// The keys of `[clients]` that only a protocol can read.
#[derive(Clone, Debug)]
pub struct LoadOptions {
    /// The options of the workload.
    pub options: Options,
    /// The part of the clients' policy that a scenario sets.
    pub policy: ClientPolicy,
}

impl LoadOptions {
    /// These options of a workload, with the default policy.
    pub fn new(value: impl Any + Send + Sync) -> LoadOptions {
        LoadOptions { options: Options::new(value), policy: ClientPolicy::default() }
    }
}
