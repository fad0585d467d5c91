//! Messages and records as the plain values that the world needs. A clone is the same value, not a copy.

use crate::Library;
use std::cell::{OnceCell, Ref, RefCell};
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::rc::Rc;

/// A message in the network, as invariants see it.
pub struct Sent<M>(Rc<Parcel<M>>);

struct Parcel<M> {
    /// None after the delivery of a message that cannot be copied. A trace then has its `text`.
    message: RefCell<Option<M>>,
    text: OnceCell<String>,
    kind: usize,
    size: u32,
}

impl<M: Debug> Sent<M> {
    pub(crate) fn new<L: Library<Message = M>>(message: M) -> Sent<M> {
        let kind = L::kind(&message);
        let size = L::size(&message);
        assert!(kind < L::KINDS.len(), "`kind` returns {kind}, which is no place in `KINDS`");
        Sent(Rc::new(Parcel {
            message: RefCell::new(Some(message)),
            text: OnceCell::new(),
            kind,
            size,
        }))
    }

    /// The message. Without [`Library::COPY`], it is gone after its delivery.
    pub fn get(&self) -> Option<Ref<'_, M>> {
        Ref::filter_map(self.0.message.borrow(), Option::as_ref).ok()
    }

    /// The message for its receiver.
    pub(crate) fn deliver(&self, copy: Option<fn(&M) -> M>) -> Option<M> {
        if let Some(copy) = copy {
            return self.get().as_deref().map(copy);
        }
        let message = self.0.message.take()?;
        if linked::is_tracing() {
            self.0.text.get_or_init(|| format!("{message:?}"));
        }
        Some(message)
    }

    pub(crate) fn kind(&self) -> usize {
        self.0.kind
    }

    pub(crate) fn size(&self) -> u32 {
        self.0.size
    }
}

impl<M: Debug> Debug for Sent<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.get() {
            Some(message) => message.fmt(f),
            None => f.write_str(self.0.text.get().map_or("", String::as_str)),
        }
    }
}

impl<M> Hash for Sent<M> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.0.kind as u32, self.0.size).hash(state);
    }
}

/// A record on a disk, as invariants see it.
pub struct Stored<R>(pub(crate) Rc<R>);

impl<R> Deref for Stored<R> {
    type Target = R;
    fn deref(&self) -> &R {
        &self.0
    }
}

impl<R: Debug> Debug for Stored<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<R> Hash for Stored<R> {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

/// The remaining traits of a plain value, for a type that contains one `Rc`.
macro_rules! by_identity {
    ($name:ident<$bound:path>) => {
        impl<T: $bound> Clone for $name<T> {
            fn clone(&self) -> Self {
                $name(self.0.clone())
            }
        }
        impl<T: $bound> PartialEq for $name<T> {
            fn eq(&self, other: &Self) -> bool {
                Rc::ptr_eq(&self.0, &other.0)
            }
        }
        impl<T: $bound> Eq for $name<T> {}
        impl<T: $bound> serde::Serialize for $name<T> {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(&format_args!("{self:?}"))
            }
        }
    };
}
pub(crate) use by_identity;

by_identity!(Sent<Debug>);
by_identity!(Stored<Debug>);
