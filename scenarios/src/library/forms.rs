//! The forms of a protocol: `multi-paxos` is a form of `paxos`, and `raft-election` one of `raft`.

use super::have_same_service;
use harness::{Catalogue, DynProtocol};

/// These protocols with one service, in their order: each of them itself, or else the form of it that offers this
/// service. As few as possible are replaced. None if they have no service in common.
pub fn fitting_forms(
    catalogue: Catalogue,
    protocols: &[&'static dyn DynProtocol],
) -> Option<Vec<&'static dyn DynProtocol>> {
    let forms = |protocol: &'static dyn DynProtocol| {
        [protocol]
            .into_iter()
            .chain(catalogue.iter().filter(move |form| is_form(form.name(), protocol.name())))
    };
    let with_service_of =
        |model: &'static dyn DynProtocol| -> Option<Vec<&'static dyn DynProtocol>> {
            let fitting = |protocol| forms(protocol).find(|form| have_same_service(model, *form));
            protocols.iter().copied().map(fitting).collect()
        };
    let replaced = |all: &Vec<&'static dyn DynProtocol>| {
        all.iter().zip(protocols).filter(|(form, protocol)| form.name() != protocol.name()).count()
    };
    protocols.iter().copied().flat_map(forms).filter_map(with_service_of).min_by_key(replaced)
}

/// A form has the name of its protocol, with further words before or after it.
pub fn is_form(form: &str, of: &str) -> bool {
    form.strip_prefix(of).is_some_and(|rest| rest.starts_with('-'))
        || form.strip_suffix(of).is_some_and(|rest| rest.ends_with('-'))
}
