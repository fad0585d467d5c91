//! Erases the types of a protocol.
//!
//! Only the catalogue converts between a protocol's own types and the common ones.

use super::extension::{self, Extension};
use super::format::{Load, OptionsFormat};
use super::{DynProtocol, Options};
use crate::description::{Configured, Contract, ProtocolInfo, with_default};
use crate::protocol::{BugAbout, Protocol};
use crate::run::ordered::{self, Explorable};
use crate::run::{self, Build};
use crate::{Job, Monitor, RunOutput};
use checkers::model::Model;
use sim_core::fault::FaultId;
use sim_core::foreign::is_foreign;
use sim_core::{ClientPolicy, NodeId, Process};
use std::sync::OnceLock;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// Implements [`DynProtocol`] for the protocol `P`.
///
/// With `IN_FAMILY`, it calls code that the crate of its family has compiled; see `family!`. The compiler generates
/// nothing for a branch that this constant excludes.
pub struct Erased<P: Process, const IN_FAMILY: bool = false> {
    name: &'static str,
    /// The description and the default options, if this is another form of a protocol that already has a name.
    form: Option<Form<P>>,
    pub(super) extension: Extension<P::Config>,
    build: Option<Build>,
    explorable: Option<Explorable>,
    info: OnceLock<&'static ProtocolInfo>,
}

/// The differences between a form and its protocol.
struct Form<P: Process> {
    about: &'static str,
    preset: fn(&mut P::Config),
}

impl<P: Process> Erased<P> {
    /// The protocol `P` with this name.
    pub const fn new(name: &'static str) -> Self {
        let extension = Extension::NONE;
        Erased { name, form: None, extension, build: None, explorable: None, info: OnceLock::new() }
    }

    /// Another form of a protocol with its own name, so that one scenario can run both. It has another service or
    /// other default options. Its bugs are listed under the protocol's first name.
    pub const fn form(name: &'static str, about: &'static str, preset: fn(&mut P::Config)) -> Self {
        let mut erased = Erased::new(name);
        erased.form = Some(Form { about, preset });
        erased
    }

    /// Gives the protocol further keys and products.
    pub const fn accepting(mut self, extension: Extension<P::Config>) -> Self {
        self.extension = extension;
        self
    }

    #[doc(hidden)]
    pub fn in_family(self, build: Build) -> Erased<P, true> {
        let Erased { name, form, extension, info, .. } = self;
        Erased { name, form, extension, build: Some(build), explorable: None, info }
    }
}

impl<P: Protocol, const IN_FAMILY: bool> Erased<P, IN_FAMILY> {
    #[doc(hidden)]
    pub fn explored(self, explorable: Explorable) -> Self {
        Erased { explorable: Some(explorable), ..self }
    }

    pub(super) fn default_config(&self) -> P::Config {
        let mut config = P::Config::default();
        if let Some(form) = &self.form {
            (form.preset)(&mut config);
        }
        config
    }

    /// The list in the options that takes the planted bugs of the service.
    pub(super) fn service_bugs(config: &mut P::Config) -> Option<&mut Vec<String>> {
        with_default::<P, _>(|description| description.planting.of_service(config))
    }

    pub(super) fn has_service_bugs(&self) -> bool {
        !P::Service::bugs().is_empty() && Self::service_bugs(&mut self.default_config()).is_some()
    }

    /// The options without what would hide a bug.
    fn unmasked(options: &Options, bug: &str) -> P::Config {
        let mut config = options.get::<P::Config>().clone();
        with_default::<P, _>(|description| description.planting.unmask(&mut config, bug));
        config
    }

    fn build(&self) -> Build {
        if IN_FAMILY { self.build.expect("`in_family` sets it") } else { run::build::<P> }
    }
}

impl<P: Protocol, const IN_FAMILY: bool> DynProtocol for Erased<P, IN_FAMILY>
where
    P::Config: Send + Sync,
    Load<P>: Send + Sync,
{
    fn name(&self) -> &'static str {
        self.name
    }

    fn info(&self) -> &'static ProtocolInfo {
        self.info.get_or_init(|| {
            let about = self.form.as_ref().map_or_else(P::about, |form| form.about);
            Box::leak(Box::new(ProtocolInfo::of::<P>(about, IN_FAMILY && !is_foreign::<P>())))
        })
    }

    fn contract<'a>(&self, options: &'a Options) -> Contract<'a> {
        let config = options.get::<P::Config>();
        let description = P::describe(Configured::new(config));
        let policy = description.completed_policy(config, ClientPolicy::default());
        description.with_service(&policy).contract
    }

    fn format(&self) -> &dyn OptionsFormat {
        self
    }

    fn run(&self, job: &Job<'_>, monitor: &dyn Monitor) -> RunOutput {
        if let Some(order) = job.mode.order()
            && let Some(explorable) = self.explorable()
        {
            return run::run(self.info(), explorable.build, &ordered::plain(job, order), &());
        }
        run::run(self.info(), self.build(), job, monitor)
    }

    fn quorums(&self, job: &Job<'_>, groups: &[Vec<NodeId>]) -> Option<Vec<bool>> {
        run::quorums(self.info(), self.build(), job, groups)
    }

    fn fatal_crashes(&self, job: &Job<'_>, first_fault: u32) -> Vec<FaultId> {
        if const { IN_FAMILY || is_foreign::<P>() } {
            Vec::new()
        } else {
            run::fatal_crashes::<P>(self.info(), job, first_fault)
        }
    }

    fn explorable(&self) -> Option<Explorable> {
        if const { IN_FAMILY || is_foreign::<P>() } {
            self.explorable
        } else {
            Some(Explorable::of::<P>())
        }
    }

    fn script(&self, script: &str) -> Result<String, String> {
        sim_core::drive::scripted::run::<P>(script, |options| {
            let read = DeTable::parse(options).and_then(|table| {
                let mut section = Spanned::new(table.span(), DeValue::Table(table.into_inner()));
                extension::expand(self.extension.products, &mut section)?;
                self.read_config(&P::Config::default(), section)
            });
            read.map_err(|error| error.message().to_owned())
        })
    }

    fn bugs(&self) -> Vec<BugAbout> {
        if self.has_service_bugs() {
            return P::Service::bugs().to_vec();
        }
        if self.form.is_some() && !self.info().has_own_bugs {
            Vec::new()
        } else {
            self.info().bugs.clone()
        }
    }

    fn plant(&self, options: &Options, bug: &str) -> Option<Options> {
        let mut config = Self::unmasked(options, bug);
        let is_planted = match Self::service_bugs(&mut config) {
            Some(bugs) if P::Service::bugs().iter().any(|known| known.id == bug) => {
                bugs.push(bug.to_owned());
                true
            }
            _ => with_default::<P, _>(|description| description.planting.plant(&mut config, bug)),
        };
        is_planted.then(|| options.with_value(config))
    }

    fn unmask(&self, options: &Options, bug: &str) -> Option<Options> {
        let is_known = P::Service::bugs().iter().chain(&self.info().bugs).any(|it| it.id == bug);
        is_known.then(|| options.with_value(Self::unmasked(options, bug)))
    }

    fn has_planted_bug(&self, options: &Options) -> bool {
        let mut config = options.get::<P::Config>().clone();
        Self::service_bugs(&mut config).is_some_and(|bugs| !bugs.is_empty())
            || with_default::<P, _>(|description| description.planting.is_planted(&config))
    }
}
