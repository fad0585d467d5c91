//! The macro that turns the declarations in `table` into types.

/// Declares the enum [`FaultKind`]. After the [`Declaration`] of a kind follow the faults that belong to it, and their
/// arguments.
macro_rules! kinds {
    ($($kind:ident { $($field:ident: $value:expr,)+ } $fault:pat => $arguments:expr;)+) => {
        /// The kinds of fault, with the names that promises, scenarios and reports use. What a crash leaves on disk
        /// decides its kind. A one-way partition has its own kind.
        #[derive(
            Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
        )]
        #[serde(rename_all = "kebab-case")]
        #[allow(missing_docs)] // `Fault` and `Lie` document them
        pub enum FaultKind { $($kind,)+ }

        impl FaultKind {
            /// All kinds, in the order of their numbers.
            pub const ALL: [FaultKind; [$(FaultKind::$kind),+].len()] = [$(FaultKind::$kind),+];

            pub(super) const fn declared(self) -> &'static Declaration {
                match self {
                    $(FaultKind::$kind => const { &Declaration { $($field: $value,)+ } },)+
                }
            }
        }

        impl Fault {
            /// The kind of this fault.
            #[allow(unused_variables)] // the patterns also name the arguments
            pub fn kind(&self) -> FaultKind {
                match self {
                    $($fault => FaultKind::$kind,)+
                    Fault::Hold { .. } => FaultKind::Delay,
                    Fault::Damage { .. } => FaultKind::BitRot,
                }
            }

            /// The arguments. The first one is the most important: scenario files may write its value alone if all
            /// others are optional. Random faults draw the values in this order, so another order changes existing
            /// runs.
            pub fn arguments(&mut self) -> Vec<Argument<'_>> {
                match self {
                    $($fault => Vec::from($arguments),)+
                    Fault::Hold { links } => vec![on_links(links)],
                    Fault::Damage { nodes, files, how } => vec![one(nodes), pattern(files), manner(how)],
                }
            }
        }
    };
}

pub(super) use kinds;
