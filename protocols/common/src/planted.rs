//! Declares the planted bugs of a protocol: an enum, and a set of them as a bit mask.

/// Declares the enum `Bug` with a description of each bug, and the set `Bugs` that the protocol queries.
#[macro_export]
#[doc(hidden)]
macro_rules! planted_bugs {
    ($(
        $bug:ident $id:literal [$($breaks:literal)+] [$($needs:ident)*] $words:literal,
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
                breaks: &[$($breaks),+],
                needs: &[$(sim_core::fault::FaultKind::$needs),*],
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

        /// A set of planted bugs.
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, serde::Serialize)]
        pub struct Bugs(u64);

        impl Bugs {
            /// The set of these bugs.
            pub fn of(bugs: &[Bug]) -> Bugs {
                Bugs(bugs.iter().fold(0, |bits, bug| bits | 1 << *bug as u64))
            }

            /// The set of the bugs with these identifiers.
            #[allow(dead_code, reason = "only services get their bugs by name")]
            pub fn named(ids: &[String]) -> Bugs {
                Bugs::of(&ids.iter().filter_map(|id| Bug::named(id)).collect::<Vec<_>>())
            }

            /// Whether the set contains this bug.
            #[inline]
            pub fn on(self, bug: Bug) -> bool {
                self.0 & 1 << bug as u64 != 0
            }
        }

        #[cfg(test)]
        #[test]
        fn scenario_files_name_bugs_by_their_ids() {
            assert!(Bug::ALL.len() <= 64, "the set is a bit mask of 64 bits");
            for bug in Bug::ALL {
                assert_eq!(serde_json::to_value(bug).unwrap(), bug.about().id);
            }
        }
    };
}
pub use planted_bugs;

/// Implements the methods of [`Protocol`](crate::protocol::Protocol) that concern planted bugs, for a
/// configuration with a field `bugs`. With `unmasked`, `Bug::config` also changes options that would hide a
/// bug.
#[macro_export]
#[doc(hidden)]
macro_rules! plants {
    ($bug:ty) => {
        fn bugs() -> Vec<$crate::protocol::BugAbout> {
            <$bug>::ALL.iter().map(|bug| bug.about()).collect()
        }

        fn plant(config: &mut Self::Config, bug: &str) -> bool {
            let bug = <$bug>::named(bug);
            config.bugs.extend(bug);
            bug.is_some()
        }

        fn is_mutated(config: &Self::Config) -> bool {
            !config.bugs.is_empty()
        }
    };
    ($bug:ty, unmasked) => {
        $crate::plants!($bug);

        fn unmask(config: &mut Self::Config, bug: &str) {
            if let Some(bug) = <$bug>::named(bug) {
                bug.config(config);
            }
        }
    };
}
pub use plants;

/// An error if the service does not have one of these bugs.
pub fn unknown_bug<S: checkers::Model>(ids: &[String]) -> Option<String> {
    let unknown = ids.iter().find(|id| S::bugs().iter().all(|bug| bug.id != *id))?;
    Some(format!("the service has no bug `{unknown}`"))
}
