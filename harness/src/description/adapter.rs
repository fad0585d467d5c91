//! The methods of a description that only the adapters for [foreign code](sim_core::foreign) use.

use super::Description;
use crate::Adapter;
use crate::protocol::{External, Protocol};
use sim_core::fault::FaultKind;

#[doc(hidden)]
impl<'a, P: Protocol> Description<'a, P> {
    /// The protocol runs foreign code.
    pub fn adapter(mut self, adapter: &'static dyn Adapter) -> Self {
        self.info.adapter = adapter;
        self
    }

    /// Promises each property with a deadline that has no promise yet.
    pub fn promise_deadlines(self, under: &[FaultKind]) -> Self {
        let mut lacking = self.contract.with_deadline.clone();
        lacking.retain(|property| {
            self.promised().iter().all(|promise| promise.property != property.name)
        });
        self.promise(under, &lacking)
    }

    /// Prepares the program that the options name. The error says why it cannot run.
    pub fn program(mut self, prepare: impl Fn() -> Result<External, String> + 'a) -> Self {
        self.contract.program = Box::new(move || Some(prepare()));
        self
    }
}
