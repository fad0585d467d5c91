//! Declares the planted bugs of a protocol: an enum, and a set of them as a bit mask.

use serde::{Serialize, Serializer};

/// Serializes a bit mask. A single word is a plain number, because digests depend on this form.
pub fn serialize_mask<S: Serializer>(words: &[u64], serializer: S) -> Result<S::Ok, S::Error> {
    match words {
        [word] => serializer.serialize_newtype_struct("Bugs", word),
        _ => words.serialize(serializer),
    }
}

/// What [`planted_bugs!`] needs in the crate of its user.
#[doc(hidden)]
pub mod for_macro {
    pub use serde_json::to_value;
    pub use sim_core::fault::FaultKind;
}

/// The name of a property that is written as a constant or as a text.
#[macro_export]
macro_rules! property_name {
    ($name:literal) => {
        $name
    };
    ($property:ident) => {
        $property.name
    };
}

/// The names of a list of properties, which may have commas. The brackets collect the properties without them.
#[macro_export]
macro_rules! property_names {
    ([$($property:tt)*]) => {
        &[$($crate::property_name!($property)),*]
    };
    ([$($property:tt)*] , $($rest:tt)*) => {
        $crate::property_names!([$($property)*] $($rest)*)
    };
    ([$($property:tt)*] $next:tt $($rest:tt)*) => {
        $crate::property_names!([$($property)* $next] $($rest)*)
    };
}

/// Declares the enum `Bug` of the bugs that can be planted in a protocol, and `Bugs`, a small set of them.
///
/// Each line has the variant, its id in kebab case, the properties that the bug violates, the kinds of fault that it
/// needs, what is wrong, and where the bug is documented. The crate must depend on `serde` and `schemars`.
///
/// ```
/// # use {harness::planted_bugs, sim_core::Property};
/// const ONE_VOTE: Property = Property::safety("one-vote", "a node votes once in each term");
///
/// planted_bugs! {
///     ForgetsVote "forgets-vote" [ONE_VOTE] [Crash, Cut] "A node does not store its vote.", "a common mistake";
/// }
/// assert!(Bugs::of(&[Bug::ForgetsVote]).on(Bug::ForgetsVote));
/// ```
///
/// Give the options a field `bugs: Vec<Bug>`, and name it with [`Description::bugs`](crate::Description::bugs).
#[macro_export]
macro_rules! planted_bugs {
    ($(
        $bug:ident $id:literal [$($breaks:tt)+] [$($needs:ident $(,)?)*] $words:literal,
        $origin:literal;
    )+) => {
        /// A planted bug, which tests the checkers.
        #[derive(
            Clone,
            Copy,
            Debug,
            PartialEq,
            Eq,
            PartialOrd,
            Ord,
            Hash,
            serde::Serialize,
            serde::Deserialize,
            schemars::JsonSchema,
        )]
        #[serde(rename_all = "kebab-case")]
        pub enum Bug {
            $(#[doc = concat!($words, " Origin: ", $origin, ".")] $bug,)+
        }

        impl Bug {
            /// All planted bugs, in the order of the protocol's parts.
            pub const ALL: &'static [Bug] = &[$(Bug::$bug),+];

            /// The descriptions of all bugs, in the same order.
            pub const ABOUT: &'static [$crate::protocol::BugAbout] = &[$($crate::protocol::BugAbout {
                id: $id,
                origin: $origin,
                breaks: $crate::property_names!([] $($breaks)+),
                needs: &[$($crate::planted::for_macro::FaultKind::$needs),*],
                about: $words,
            }),+];

            /// The description of the bug.
            pub fn about(self) -> $crate::protocol::BugAbout {
                Bug::ABOUT[self as usize].clone()
            }

            /// The bug with this identifier.
            pub fn named(id: &str) -> Option<Bug> {
                Bug::ALL.iter().copied().find(|bug| bug.about().id == id)
            }
        }

        impl $crate::PlantedBug for Bug {
            const ALL: &'static [Bug] = Bug::ALL;

            fn about(self) -> $crate::protocol::BugAbout {
                Bug::about(self)
            }
        }

        /// A set of planted bugs.
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
        pub struct Bugs([u64; Bug::ALL.len().div_ceil(64)]);

        impl serde::Serialize for Bugs {
            fn serialize<S: serde::Serializer>(&self, to: S) -> std::result::Result<S::Ok, S::Error> {
                $crate::planted::serialize_mask(&self.0, to)
            }
        }

        #[allow(dead_code, reason = "a protocol need not use the set")]
        impl Bugs {
            /// The set of these bugs.
            pub fn of(bugs: &[Bug]) -> Bugs {
                let mut set = Bugs::default();
                for bug in bugs {
                    set.0[*bug as usize / 64] |= 1 << (*bug as usize % 64);
                }
                set
            }

            /// The set of the bugs with these identifiers.
            pub fn named(ids: &[String]) -> Bugs {
                Bugs::of(&ids.iter().filter_map(|id| Bug::named(id)).collect::<Vec<_>>())
            }

            /// Whether the set contains this bug.
            #[inline]
            pub fn on(self, bug: Bug) -> bool {
                self.0[bug as usize / 64] & 1 << (bug as usize % 64) != 0
            }
        }

        #[cfg(test)]
        #[test]
        fn scenario_files_name_bugs_by_their_ids() {
            for bug in Bug::ALL {
                assert_eq!($crate::planted::for_macro::to_value(bug).unwrap(), bug.about().id);
            }
        }
    };
}
pub use planted_bugs;

/// An error if the service does not have one of these bugs.
pub fn unknown_bug<S: checkers::Model>(ids: &[String]) -> Option<String> {
    let unknown = ids.iter().find(|id| S::bugs().iter().all(|bug| bug.id != *id))?;
    Some(format!("the service has no bug `{unknown}`"))
}

/// Declares a test that these options stay valid when `Bug::config` changes them.
#[macro_export]
macro_rules! test_unmasking {
    ($config:expr) => {
        #[test]
        fn each_bug_sets_a_valid_configuration() {
            for bug in Bug::ALL {
                let mut config = $config;
                bug.config(&mut config);
                assert_eq!(config.complaint(), None, "{bug:?}");
            }
        }
    };
}

#[cfg(test)]
mod tests {
    macro_rules! numbered {
        ($($bug:ident $id:literal)+) => { planted_bugs! { $($bug $id ["agreement"] [] "A bug.", "a test";)+ } };
    }
    numbered! {
        B0 "b0" B1 "b1" B2 "b2" B3 "b3" B4 "b4" B5 "b5" B6 "b6" B7 "b7" B8 "b8" B9 "b9" B10 "b10"
        B11 "b11" B12 "b12" B13 "b13" B14 "b14" B15 "b15" B16 "b16" B17 "b17" B18 "b18" B19 "b19" B20 "b20" B21 "b21"
        B22 "b22" B23 "b23" B24 "b24" B25 "b25" B26 "b26" B27 "b27" B28 "b28" B29 "b29" B30 "b30" B31 "b31" B32 "b32"
        B33 "b33" B34 "b34" B35 "b35" B36 "b36" B37 "b37" B38 "b38" B39 "b39" B40 "b40" B41 "b41" B42 "b42" B43 "b43"
        B44 "b44" B45 "b45" B46 "b46" B47 "b47" B48 "b48" B49 "b49" B50 "b50" B51 "b51" B52 "b52" B53 "b53" B54 "b54"
        B55 "b55" B56 "b56" B57 "b57" B58 "b58" B59 "b59" B60 "b60" B61 "b61" B62 "b62" B63 "b63" B64 "b64" B65 "b65"
    }

    #[test]
    fn a_set_holds_more_than_64_bugs() {
        for planted in Bug::ALL {
            let set = Bugs::of(&[*planted]);
            assert!(Bug::ALL.iter().all(|bug| set.on(*bug) == (bug == planted)), "{planted:?}");
        }
        assert_eq!(serde_json::to_string(&Bugs::of(&[Bug::B0, Bug::B65])).unwrap(), "[1,2]");
    }

    mod few {
        numbered! { A "a" B "b" C "c" }

        #[test]
        fn a_small_set_is_serialized_as_one_number() {
            let set = Bugs::of(&[Bug::A, Bug::C]);
            assert!(set.on(Bug::C) && !set.on(Bug::B));
            assert_eq!(serde_json::to_string(&set).unwrap(), "5");
        }
    }
}
