//! All protocols by name. Only this module converts between a protocol's own types and common types. All other code
//! uses [`DynProtocol`].

mod erased;
mod examples;
pub(crate) mod extension;
mod format;
mod options;

pub use erased::Erased;
pub use extension::{Extension, KeyGroup, Keys, LIKE, Product};
pub use format::OptionsFormat;
pub use options::{LoadOptions, Options};

use crate::description::{Contract, ProtocolInfo};
use crate::protocol::BugAbout;
use crate::run::ordered::Explorable;
use crate::{Job, Monitor, RunOutput};
use serde_json::Value;
use sim_core::NodeId;
use sim_core::fault::FaultId;
use sim_core::measure::{self, Measure};

/// The keys and values of a section of a scenario file, as plain data.
pub type Section = serde_json::Map<String, Value>;

/// A protocol without its own types.
pub trait DynProtocol: Send + Sync {
    /// The name in scenario files.
    fn name(&self) -> &'static str;
    /// What it declares without options.
    fn info(&self) -> &'static ProtocolInfo;
    /// What it promises and needs with these options. Each call describes the protocol again.
    fn contract<'a>(&self, options: &'a Options) -> Contract<'a>;
    /// How its options stand in a scenario file.
    fn format(&self) -> &dyn OptionsFormat;

    /// Simulates a job, and checks the run.
    ///
    /// # Panics
    ///
    /// If the options of the job are those of another protocol.
    fn run(&self, job: &Job<'_>, monitor: &dyn Monitor) -> RunOutput;
    /// Whether each sorted group is a quorum of the job's first configuration. None for foreign code, which starts
    /// slowly.
    fn quorums(&self, job: &Job<'_>, groups: &[Vec<NodeId>]) -> Option<Vec<bool>>;
    /// The crashes, from the fault with this number on, that a job must leave out so that its cluster can recover. Only
    /// a user's own `Process` has any.
    fn fatal_crashes(&self, job: &Job<'_>, first_fault: u32) -> Vec<FaultId>;
    /// What `explore` needs. None for foreign code, and for built-in protocols that depend on clocks.
    fn explorable(&self) -> Option<Explorable>;
    /// Runs a golden script; see [`sim_core::drive::scripted`].
    ///
    /// # Errors
    ///
    /// Contains the line that failed and the reason.
    fn script(&self, script: &str) -> Result<String, String>;

    /// The bugs that are listed under this name. Another form of a protocol lists only those of its service.
    fn bugs(&self) -> Vec<BugAbout>;
    /// Plants a bug, and disables everything that would hide it. None if there is no such bug.
    fn plant(&self, options: &Options, bug: &str) -> Option<Options>;
    /// Disables everything that would hide a bug, but does not plant the bug. None if there is no such bug.
    fn unmask(&self, options: &Options, bug: &str) -> Option<Options>;
    /// Whether these options contain a planted bug.
    fn has_planted_bug(&self, options: &Options) -> bool;
}

impl dyn DynProtocol + '_ {
    /// The bugs that can be planted. A form without bugs of its own has those of its protocol.
    pub fn plantable_bugs(&self) -> Vec<BugAbout> {
        let own = self.bugs();
        if own.is_empty() { self.info().bugs.clone() } else { own }
    }

    /// These options with the built-in protocol of their algorithm, if they are those of servers that name one.
    pub fn with_model(&self, options: Options, catalogue: &Catalogue) -> Options {
        let adapter = self.info().adapter;
        match adapter.services(&options).algorithm.and_then(|name| catalogue.get(name)) {
            Some(model) => adapter.with_model(&options, model),
            None => options,
        }
    }

    /// That protocol, if these options have one.
    pub fn model(&self, options: &Options) -> Option<&'static dyn DynProtocol> {
        self.info().adapter.model(options)
    }

    /// The bugs that these options plant in the protocol or in its service, by id.
    pub fn planted(&self, options: &Options) -> Vec<String> {
        let section = self.format().write_options(options);
        let lists = section.iter().filter(|(key, _)| *key == "bugs" || key.ends_with("-bugs"));
        let ids = lists.filter_map(|(_, list)| list.as_array()).flatten().filter_map(Value::as_str);
        let mut seen = std::collections::BTreeSet::new();
        ids.filter(|id| seen.insert(*id)).map(str::to_owned).collect()
    }
}

/// Protocols by name, in the order of lists.
#[derive(Clone, Copy)]
pub struct Catalogue(pub &'static [&'static dyn DynProtocol]);

/// Lets functions take the catalogue in any form that has one.
impl AsRef<Catalogue> for Catalogue {
    fn as_ref(&self) -> &Catalogue {
        self
    }
}

impl Catalogue {
    /// All protocols.
    pub fn iter(&self) -> impl Iterator<Item = &'static dyn DynProtocol> + use<> {
        self.0.iter().copied()
    }
    /// The protocol with this name.
    pub fn get(&self, name: &str) -> Option<&'static dyn DynProtocol> {
        self.iter().find(|entry| entry.name() == name)
    }
    /// The measures of all protocols.
    pub fn all_measures(&self) -> Vec<&'static Measure> {
        measure::with_own(
            &self.iter().flat_map(|protocol| protocol.info().measures.clone()).collect::<Vec<_>>(),
        )
    }
    /// This catalogue, followed by another one. Each name occurs once: your own protocol replaces a built-in one, and
    /// otherwise the first stays.
    pub fn and(self, other: Catalogue) -> Catalogue {
        let mut all = self.0.to_vec();
        for entry in other.iter() {
            match all.iter_mut().find(|known| known.name() == entry.name()) {
                None => all.push(entry),
                Some(known) if known.info().is_built_in => *known = entry,
                Some(_) => {}
            }
        }
        Catalogue(Vec::leak(all))
    }
}

/// Creates a [`Catalogue`]: `catalogue! { "mine" => Mine, "other" => Other }`.
///
/// Another form of a protocol, with another service or other default options, has its own description:
/// `"mine-with-orders" => Mine<Orders> as "mine, for orders"`. A function can change the default options: `"fast"
/// => Mine as "mine, but fast" with Config::fast`. An [`Extension`] comes last: `"mine" => Mine; accepts MINE`.
#[macro_export]
macro_rules! catalogue {
    ($($(#[$if:meta])* $name:literal => $protocol:ty $(as $about:literal $(with $preset:path)?)?
        $(; accepts $extension:path)?),* $(,)?) => {{
        static ENTRIES: &[&dyn $crate::catalogue::DynProtocol] =
            &[$($(#[$if])* {
                static ERASED: $crate::catalogue::Erased<$protocol> =
                    $crate::catalogue!(@ $name, $protocol $(, $about $(, $preset)?)?)$(.accepting($extension))?;
                &ERASED
            }),*];
        $crate::catalogue::Catalogue(ENTRIES)
    }};
    (@ $name:literal, $protocol:ty) => {
        $crate::catalogue::Erased::<$protocol>::new($name)
    };
    (@ $name:literal, $protocol:ty, $about:literal) => {
        $crate::catalogue::Erased::<$protocol>::form($name, $about, |_| ())
    };
    (@ $name:literal, $protocol:ty, $about:literal, $preset:path) => {
        $crate::catalogue::Erased::<$protocol>::form($name, $about, $preset)
    };
}

/// [`catalogue!`] for the `#[inline]` function `all` of a built-in family.
///
/// The optimised crate of the family then compiles only the simulations. Options, schemas and scripts are compiled by
/// the caller of `all`, the crate `protocols`, which is not optimised. `; is explored` adds the code for `explore`.
#[macro_export]
#[doc(hidden)]
macro_rules! family {
    ($($(#[$if:meta])* $name:literal => $protocol:ty $(as $about:literal $(with $preset:path)?)?
        $(; accepts $extension:path)? $(; is $explored:ident)?),* $(,)?) => {{
        static ALL: std::sync::OnceLock<Vec<&dyn $crate::DynProtocol>> = std::sync::OnceLock::new();
        $crate::Catalogue(ALL.get_or_init(|| vec![$(
            $(#[$if])*
            Box::leak(Box::new(
                $crate::catalogue!(@ $name, $protocol $(, $about $(, $preset)?)?)
                    $(.accepting($extension))?
                    .in_family({
                        #[inline(never)]
                        fn build(request: $crate::run::BuildRequest<'_>) {
                            $crate::run::build::<$protocol>(request)
                        }
                        build
                    })
                    $(.$explored({
                        #[inline(never)]
                        fn explorable() -> $crate::run::ordered::Explorable {
                            $crate::run::ordered::Explorable::of::<$protocol>()
                        }
                        explorable()
                    }))?
            ))
        ),*]))
    }};
}
