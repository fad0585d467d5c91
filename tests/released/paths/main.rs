//! Imports every public path of the released versions, including hidden items and the variants of enums. The test is
//! that this compiles. The lists come from the JSON output of rustdoc; never remove a name from them.

#![allow(deprecated, unused_imports)]

macro_rules! exists {
    ($($parent:ident)::+ : $($name:ident)+) => {
        use $($parent)::+::{$($name as _),+};
    };
}

mod first;
mod second;
