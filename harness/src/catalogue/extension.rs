//! What one protocol of a catalogue accepts beside the keys of its `Config`: groups of further keys, and the key
//! `like`, which selects the defaults of a product.
//!
//! Several protocols share one `Config`, such as `raft` and `etcd`, but only some of them have leases. Such options are
//! a field of the `Config` with `#[serde(skip)]`, whose keys stand directly in the section. With `#[serde(flatten)]`,
//! all these protocols would accept them, and errors would lose their positions.

use super::Section;
use schemars::{Schema, SchemaGenerator};
use serde::de::Error as _;
use serde_json::{Value, json};
use sim_core::Span;
use sim_core::policy::{Application, Backoff, ClientPolicy};
use toml::Spanned;
use toml::de::{DeTable, DeValue, Error, ValueDeserializer};

/// The key that names a product.
pub const LIKE: &str = "like";

/// The further keys and the products of a protocol with options of the type `C`.
pub struct Extension<C: 'static> {
    /// More keys for the section of the protocol.
    pub keys: &'static [KeyGroup<C>],
    /// More keys for `[clients]`.
    pub client_keys: &'static [KeyGroup<ClientPolicy>],
    /// The values of `like`.
    pub products: &'static [Product],
}

impl<C> Extension<C> {
    /// No further keys, and no products.
    pub const NONE: Self = Extension { keys: &[], client_keys: &[], products: &[] };
}

/// The defaults and limits of a real system.
#[derive(Debug, PartialEq, Eq)]
pub struct Product {
    /// The value of `like`, such as `etcd-3.4`.
    pub name: &'static str,
    /// Whether tests compare the model with real servers. If not, it follows the documents of the product.
    pub is_measured: bool,
    /// The keys of the protocol's section that it sets, as TOML. A scenario can change each of them.
    pub options: &'static str,
}

/// A struct with `#[serde(default)]` whose keys are stored in an `Owner`.
pub trait Keys<Owner>: sim_core::Config {
    /// The values that the owner has.
    fn of(owner: &Owner) -> Self;

    /// Stores these values in the owner.
    fn set(self, owner: &mut Owner);

    /// Why a run cannot use these values. None if it can.
    fn complaint(&self) -> Option<String> {
        None
    }
}

impl Keys<ClientPolicy> for Backoff {
    fn of(policy: &ClientPolicy) -> Self {
        policy.backoff
    }
    fn set(self, policy: &mut ClientPolicy) {
        policy.backoff = self;
    }
    fn complaint(&self) -> Option<String> {
        let is_zero = self.backoff.is_some_and(|range| range.from == Span::ZERO);
        is_zero.then(|| "a backoff of 0s never grows; write backoff = \"100ms..10s\"".to_owned())
    }
}

impl Keys<ClientPolicy> for Application {
    fn of(policy: &ClientPolicy) -> Self {
        policy.application
    }
    fn set(self, policy: &mut ClientPolicy) {
        policy.application = self;
    }
    fn complaint(&self) -> Option<String> {
        let is_short = self.acquire_timeout.is_some_and(|time| time < Span::millis(1));
        is_short.then(|| "acquire-timeout must be at least 1ms".to_owned())
    }
}

/// An implementation of [`Keys`] without its type.
pub struct KeyGroup<Owner> {
    read: fn(&mut Owner, Spanned<DeValue<'_>>) -> Result<(), Error>,
    write: fn(&Owner) -> Section,
    copy: fn(&Owner, &mut Owner),
    schema: fn(&mut SchemaGenerator) -> Schema,
}

impl<Owner> KeyGroup<Owner> {
    /// The keys of this type.
    pub const fn of<T: Keys<Owner>>() -> Self {
        KeyGroup {
            read: |owner, table| {
                let values = T::deserialize(ValueDeserializer::from(table))?;
                if let Some(complaint) = values.complaint() {
                    return Err(Error::custom(complaint));
                }
                values.set(owner);
                Ok(())
            },
            write: |owner| table(serde_json::to_value(T::of(owner))),
            copy: |from, to| T::of(from).set(to),
            schema: T::json_schema,
        }
    }

    /// Its keys, with the values that the owner has.
    pub(super) fn values(&self, owner: &Owner) -> Section {
        (self.write)(owner)
    }

    /// Copies its values from one owner to another.
    pub(super) fn copy(&self, from: &Owner, to: &mut Owner) {
        (self.copy)(from, to);
    }

    /// Takes its keys out of a section, and stores their values in the owner.
    pub(super) fn take(
        &self,
        section: &mut Spanned<DeValue<'_>>,
        owner: &mut Owner,
    ) -> Result<(), Error> {
        match split_off(section, &self.values(owner)) {
            Some(own) => (self.read)(owner, own),
            None => Ok(()),
        }
    }

    /// Adds its keys to the schema of a section.
    pub(super) fn describe(&self, schema: &mut Schema, generator: &mut SchemaGenerator) {
        if let Some(Value::Object(keys)) = (self.schema)(generator).remove("properties") {
            add_properties(schema, keys);
        }
    }
}

/// The keys and values of serialized options.
pub(crate) fn table(options: serde_json::Result<Value>) -> Section {
    match options {
        Ok(Value::Object(keys)) => keys,
        _ => Section::new(),
    }
}

/// Moves these keys from a section into a table of their own. None if the section has none of them.
fn split_off<'t>(
    section: &mut Spanned<DeValue<'t>>,
    keys: &Section,
) -> Option<Spanned<DeValue<'t>>> {
    let span = section.span();
    let DeValue::Table(table) = section.get_mut() else { return None };
    let (own, rest): (DeTable<'_>, DeTable<'_>) = std::mem::take(table)
        .into_iter()
        .partition(|(key, _)| keys.contains_key(key.get_ref().as_ref()));
    *table = rest;
    (!own.is_empty()).then(|| Spanned::new(span, DeValue::Table(own)))
}

/// Replaces `like` by the options of its product that the table does not set.
pub(super) fn expand(
    products: &'static [Product],
    section: &mut Spanned<DeValue<'_>>,
) -> Result<Option<&'static Product>, Error> {
    let DeValue::Table(table) = section.get_mut() else { return Ok(None) };
    let Some(like) = table.get(LIKE).filter(|_| !products.is_empty()) else { return Ok(None) };
    let name: String = serde::Deserialize::deserialize(ValueDeserializer::from(like.clone()))?;
    let Some(product) = products.iter().find(|product| product.name.eq_ignore_ascii_case(&name))
    else {
        let known: Vec<String> =
            products.iter().map(|product| format!("\"{}\"", product.name)).collect();
        let known = known.join(" or ");
        return Err(Error::custom(format!("this protocol has no such product; write {known}")));
    };

    table.remove(LIKE);
    fill(table, DeTable::parse(product.options)?.into_inner());
    Ok(Some(product))
}

fn fill<'t>(table: &mut DeTable<'t>, defaults: DeTable<'t>) {
    for (key, value) in defaults {
        match (table.get_mut(key.get_ref().as_ref()).map(Spanned::get_mut), value.get_ref()) {
            (Some(DeValue::Table(own)), DeValue::Table(inner)) => fill(own, inner.clone()),
            (Some(_), _) => {}
            (None, _) => drop(table.insert(key, value)),
        }
    }
}

/// The section that only names this product.
pub(super) fn only(product: &Product) -> Spanned<DeValue<'static>> {
    let mut table = DeTable::new();
    let name = DeValue::String(product.name.into());
    table.insert(Spanned::new(0..0, LIKE.into()), Spanned::new(0..0, name));
    Spanned::new(0..0, DeValue::Table(table))
}

/// Adds the key `like` to the schema of a section, if there are products.
pub(super) fn describe_products(schema: &mut Schema, products: &[Product]) {
    if !products.is_empty() {
        let names: Vec<&str> = products.iter().map(|product| product.name).collect();
        let about = "The product whose defaults and limits apply. Other keys can change them.";
        let like = json!({ "description": about, "enum": names });
        add_properties(schema, Section::from_iter([(LIKE.to_owned(), like)]));
    }
}

fn add_properties(schema: &mut Schema, more: Section) {
    // A struct without fields has no `properties`.
    if let Value::Object(keys) = schema.ensure_object().entry("properties").or_insert(json!({})) {
        keys.extend(more);
    }
}
