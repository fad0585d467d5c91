//! Reads, writes and describes the options of a protocol and of its workloads.

use super::erased::Erased;
use super::examples::examples;
use super::extension::{self, KeyGroup, LIKE, Product, table};
use super::{DynProtocol, LoadOptions, Options, Section};
use crate::description::with_default;
use crate::protocol::{BugAbout, Protocol};
use checkers::model::Model;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::Deserialize;
use serde::de::Error as _;
use serde_json::{Value, json};
use sim_core::policy::{Backoff, ClientPolicy};
use sim_core::{Client, Process, Service};
use toml::Spanned;
use toml::de::{DeValue, Error, ValueDeserializer};

/// How a protocol's options and workloads stand in a scenario file.
pub trait OptionsFormat {
    /// The default options.
    fn default_options(&self) -> Options;
    /// All keys of the protocol's section, with their defaults.
    fn defaults(&self) -> Section;
    /// The products that `like` can name.
    fn products(&self) -> &'static [Product];
    /// The keys of the section that its `Config` does not list in an error.
    fn further_keys(&self) -> Vec<String>;
    /// The same for `[clients]`.
    fn further_client_keys(&self) -> Vec<String>;

    /// Reads the protocol's section of a scenario file.
    ///
    /// # Errors
    ///
    /// If a key is unknown, a value has the wrong type, or the protocol cannot run with these options. The error
    /// contains the position.
    fn read_options(&self, section: Spanned<DeValue<'_>>) -> Result<Options, Error>;
    /// Reads the options of a load. Missing keys get the defaults of this load.
    ///
    /// # Errors
    ///
    /// This fails in the same cases as [`read_options`](Self::read_options).
    fn read_load(&self, load: &str, rest: Spanned<DeValue<'_>>) -> Result<LoadOptions, Error>;
    /// The operation with this text, in its standard form. None if the clients cannot call it.
    fn read_op(&self, text: &str) -> Option<String>;

    /// The keys that a section needs so that reading it gives these options.
    fn write_options(&self, options: &Options) -> Section;
    /// The keys that a load needs so that reading it gives these options.
    fn write_load(&self, load: &str, options: &LoadOptions) -> Section;
    /// A few operations that a client with this load calls.
    fn example_ops(&self, load: &str) -> Vec<String>;

    /// The JSON Schema of the protocol's section.
    fn options_schema(&self, generator: &mut SchemaGenerator) -> Schema;
    /// The JSON Schema of the options of its loads.
    fn load_schema(&self, generator: &mut SchemaGenerator) -> Schema;
}

type ClientOf<P> = <<P as Process>::Service as Service>::Client;
pub(super) type Load<P> = <ClientOf<P> as Client>::Load;

const BACKOFF: &KeyGroup<ClientPolicy> = &KeyGroup::of::<Backoff>();

impl<P: Protocol, const IN_FAMILY: bool> Erased<P, IN_FAMILY> {
    /// Reads a section without `like`. `config` has the values of the keys that the section does not set.
    pub(super) fn read_config(
        &self,
        config: &P::Config,
        mut section: Spanned<DeValue<'_>>,
    ) -> Result<P::Config, Error> {
        // Take out what the protocol's own type does not read: the further keys, and the bugs of the service.
        let mut further = config.clone();
        for group in self.extension.keys {
            group.take(&mut section, &mut further)?;
        }
        let service_bugs = take_bugs(&mut section, P::Service::bugs());

        let given = P::Config::deserialize(ValueDeserializer::from(section.clone()))?;
        let mut config = overlay(config, &given, &keys(&section))?;
        for group in self.extension.keys {
            group.copy(&further, &mut config);
        }
        if let Some(bugs) = Self::service_bugs(&mut config) {
            bugs.extend(service_bugs);
        }

        match with_default::<P, _>(|description| description.invalid(&config)) {
            Some(complaint) => Err(Error::custom(complaint)),
            None => Ok(config),
        }
    }

    /// All keys of the section with their values.
    fn section(&self, config: &P::Config) -> Section {
        let mut all = table(serde_json::to_value(config));
        for group in self.extension.keys {
            all.append(&mut group.values(config));
        }
        all
    }

    /// The groups of `[clients]`. Clients that back off get `backoff` and `jitter`, unless their load has such a key.
    fn client_groups(&self) -> Vec<&'static KeyGroup<ClientPolicy>> {
        let mut groups = Vec::from_iter(self.extension.client_keys);
        if ClientOf::<P>::BACKS_OFF {
            let own = table(serde_json::to_value(Load::<P>::default()));
            if !BACKOFF.values(&ClientPolicy::default()).keys().any(|key| own.contains_key(key)) {
                groups.push(BACKOFF);
            }
        }
        groups
    }

    /// All keys of a load with their values.
    fn load_section(&self, load: &Load<P>, policy: &ClientPolicy) -> Section {
        let mut all = table(serde_json::to_value(load));
        for group in self.client_groups() {
            all.append(&mut group.values(policy));
        }
        all
    }

    fn default_load(name: &str) -> Option<Load<P>> {
        ClientOf::<P>::loads().into_iter().find(|(known, _)| *known == name).map(|(_, load)| load)
    }
}

impl<P: Protocol, const IN_FAMILY: bool> OptionsFormat for Erased<P, IN_FAMILY>
where
    P::Config: Send + Sync,
    Load<P>: Send + Sync,
{
    fn default_options(&self) -> Options {
        Options::new(self.default_config())
    }

    fn defaults(&self) -> Section {
        self.section(&self.default_config())
    }

    fn products(&self) -> &'static [Product] {
        self.extension.products
    }

    fn further_keys(&self) -> Vec<String> {
        let mut keys = Vec::new();
        for group in self.extension.keys {
            keys.extend(group.values(&P::Config::default()).keys().cloned());
        }
        keys.extend((!self.products().is_empty()).then(|| LIKE.to_owned()));
        keys
    }

    fn further_client_keys(&self) -> Vec<String> {
        let mut keys = Vec::new();
        for group in self.client_groups() {
            keys.extend(group.values(&ClientPolicy::default()).keys().cloned());
        }
        keys
    }

    fn read_options(&self, mut section: Spanned<DeValue<'_>>) -> Result<Options, Error> {
        let product = extension::expand(self.products(), &mut section)?;
        let mut options = Options::new(self.read_config(&self.default_config(), section)?);
        options.product = product;
        Ok(options)
    }

    fn read_load(&self, name: &str, mut rest: Spanned<DeValue<'_>>) -> Result<LoadOptions, Error> {
        let protocol = self.name();
        let Some(defaults) = Self::default_load(name) else {
            return Err(Error::custom(format!("{protocol} has no workload `{name}`")));
        };

        let mut policy = ClientPolicy::default();
        for group in self.client_groups() {
            group.take(&mut rest, &mut policy)?;
        }
        let given = Load::<P>::deserialize(ValueDeserializer::from(rest.clone()))?;
        let load: Load<P> = overlay(&defaults, &given, &keys(&rest))?;

        if ClientOf::<P>::changes_members(&load) && !P::ABILITIES.can_change_members() {
            let why =
                format!("{protocol} does not support the membership changes of this workload");
            return Err(Error::custom(why));
        }
        match ClientOf::<P>::load_complaint(&load) {
            Some(complaint) => Err(Error::custom(complaint)),
            None => Ok(LoadOptions { options: Options::new(load), policy }),
        }
    }

    fn read_op(&self, text: &str) -> Option<String> {
        if self.info().loads.is_empty() {
            return None;
        }
        let op = P::Service::read_op(text)?;
        P::ABILITIES.accepts(&op).then(|| P::Service::show_op(&op))
    }

    fn write_options(&self, options: &Options) -> Section {
        // With a product, write only what differs from that product.
        let of_product = options.product.and_then(|it| self.read_options(extension::only(it)).ok());
        let base = of_product.map_or_else(|| self.defaults(), |it| self.section(it.get()));

        let mut keys = differing(&base, self.section(options.get()));
        keys.extend(options.product.map(|product| (LIKE.to_owned(), product.name.into())));
        keys
    }

    fn write_load(&self, name: &str, load: &LoadOptions) -> Section {
        let Some(defaults) = Self::default_load(name) else { return Section::new() };
        let base = self.load_section(&defaults, &ClientPolicy::default());
        differing(&base, self.load_section(load.options.get(), &load.policy))
    }

    fn example_ops(&self, load: &str) -> Vec<String> {
        Self::default_load(load).map_or_else(Vec::new, examples::<P::Service>)
    }

    fn options_schema(&self, generator: &mut SchemaGenerator) -> Schema {
        let has_service_bugs = self.has_service_bugs();
        if !has_service_bugs && self.further_keys().is_empty() {
            return generator.subschema_for::<P::Config>();
        }

        let mut schema = P::Config::json_schema(generator);
        extension::describe_products(&mut schema, self.products());
        for group in self.extension.keys {
            group.describe(&mut schema, generator);
        }

        // The list `bugs` takes those of the service, too.
        if has_service_bugs && let Some(bugs) = schema.pointer_mut("/properties/bugs/items") {
            let ids: Vec<&str> = P::Service::bugs().iter().map(|bug| bug.id).collect();
            *bugs = json!({ "anyOf": [bugs.take(), { "enum": ids }] });
        }
        schema
    }

    fn load_schema(&self, generator: &mut SchemaGenerator) -> Schema {
        let mut schema = Load::<P>::json_schema(generator);
        for group in self.client_groups() {
            group.describe(&mut schema, generator);
        }
        schema
    }
}

/// The keys whose values differ from the defaults. Keys without a value are omitted, because they cannot be
/// written.
fn differing(defaults: &Section, options: Section) -> Section {
    let differs =
        |(key, value): &(String, Value)| !value.is_null() && defaults.get(key) != Some(value);
    options.into_iter().filter(differs).collect()
}

/// Takes the bugs of a service out of the list `bugs`, in which users also write them.
fn take_bugs(section: &mut Spanned<DeValue<'_>>, of_service: &[BugAbout]) -> Vec<String> {
    let DeValue::Table(table) = section.get_mut() else { return Vec::new() };
    let list = table.iter_mut().find(|(key, _)| key.get_ref() == "bugs");
    let Some(DeValue::Array(list)) = list.map(|(_, list)| list.get_mut()) else {
        return Vec::new();
    };
    let is_own = |bug: &Spanned<DeValue<'_>>| {
        let id = bug.get_ref().as_str();
        of_service.iter().any(|known| Some(known.id) == id)
    };
    let (own, others) = list.clone().into_iter().partition::<Vec<_>, _>(is_own);
    *list = others.into_iter().collect();
    own.iter().filter_map(|bug| bug.get_ref().as_str().map(str::to_owned)).collect()
}

/// The keys of a table.
fn keys(table: &Spanned<DeValue<'_>>) -> Vec<String> {
    match table.get_ref() {
        DeValue::Table(table) => table.keys().map(|key| key.get_ref().to_string()).collect(),
        _ => Vec::new(),
    }
}

/// Combines default options with the keys that a file sets.
fn overlay<L: sim_core::Config>(defaults: &L, given: &L, keys: &[String]) -> Result<L, Error> {
    let wrong = |e: serde_json::Error| Error::custom(e.to_string());
    let mut whole = serde_json::to_value(defaults).map_err(wrong)?;
    let mut given = serde_json::to_value(given).map_err(wrong)?;
    for key in keys {
        whole[key] = given[key].take();
    }
    serde_json::from_value(whole).map_err(wrong)
}
