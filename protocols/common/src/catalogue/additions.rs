//! What an entry of the catalogue accepts in addition to the options of its protocol: [added](sim_core::added) options,
//! and the key `like`, which selects the defaults of a product.

use super::Section;
use crate::run::Options;
use checkers::client::Backoff;
use schemars::{Schema, SchemaGenerator};
use serde::de::Error as _;
use serde_json::{Value, json};
use sim_core::Added;
use std::any::Any;
use std::sync::Arc;
use toml::Spanned;
use toml::de::{DeTable, DeValue, Error, ValueDeserializer};

/// The key that names a product.
pub const LIKE: &str = "like";

/// The added options and the products of an entry.
#[derive(Clone, Copy, Debug)]
pub struct Additions {
    /// More keys for the section of the protocol.
    pub section: &'static [AddedOptions],
    /// More keys for `[clients]`.
    pub clients: &'static [AddedOptions],
    /// The values of `like`.
    pub products: &'static [Product],
}

impl Additions {
    /// Nothing is added.
    pub const NONE: Additions = Additions { section: &[], clients: &[], products: &[] };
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

/// A struct of added options. It has `#[serde(default)]`, and its defaults keep the behaviour that runs had without it.
pub trait AddedConfig: sim_core::Config + Send + Sync {
    /// Why a run cannot use these options. None if it can.
    fn complaint(&self) -> Option<String> {
        None
    }
}

impl AddedConfig for sim_core::service::Connections {}

impl AddedConfig for Backoff {
    fn complaint(&self) -> Option<String> {
        let is_zero = self.backoff.is_some_and(|range| range.from == sim_core::Span::ZERO);
        is_zero.then(|| "a backoff of 0s never grows; write backoff = \"100ms..10s\"".to_owned())
    }
}

/// An [`AddedConfig`] without its type.
#[derive(Clone, Copy, Debug)]
pub struct AddedOptions {
    read: fn(Spanned<DeValue<'_>>) -> Result<Options, Error>,
    write: fn(&Added) -> serde_json::Result<Value>,
    schema: fn(&mut SchemaGenerator) -> Schema,
}

impl AddedOptions {
    /// The options of this type.
    pub const fn of<T: AddedConfig>() -> AddedOptions {
        AddedOptions {
            read: |table| {
                let options = T::deserialize(ValueDeserializer::from(table))?;
                match options.complaint() {
                    Some(complaint) => Err(Error::custom(complaint)),
                    None => Ok(Arc::new(options)),
                }
            },
            write: |added| serde_json::to_value(added.get::<T>()),
            schema: T::json_schema,
        }
    }
}

/// Options together with added ones. Options without any keep their own type, as released programs expect.
struct Extended {
    base: Options,
    added: Added,
}

/// Both as one value.
pub fn join(base: Options, added: Added) -> Options {
    if added.values().is_empty() { base } else { Arc::new(Extended { base, added }) }
}

/// The options without the added ones.
pub(crate) fn plain(options: &Options) -> Options {
    options.downcast_ref::<Extended>().map_or(options, |all| &all.base).clone()
}

/// The options in the protocol's or the load's own type.
///
/// # Panics
///
/// If they have another type.
pub fn base<T: Any>(options: &Options) -> &T {
    options_as(options).expect("the options of this protocol")
}

/// The options in the protocol's or the load's own type, or none if they have another type.
pub fn options_as<T: Any>(options: &Options) -> Option<&T> {
    options.downcast_ref::<Extended>().map_or(options, |all| &all.base).downcast_ref()
}

/// The added options beside them.
pub fn added(options: &Options) -> Added {
    options.downcast_ref::<Extended>().map(|all| all.added.clone()).unwrap_or_default()
}

/// The product that the options name.
pub(super) fn product(options: &Options) -> Option<&'static Product> {
    added(options).find().copied()
}

/// The keys and values of added options.
pub(super) fn values(types: &[AddedOptions], added: &Added) -> Section {
    types.iter().flat_map(|options| table((options.write)(added))).collect()
}

/// The keys and values of serialized options.
pub(crate) fn table(options: serde_json::Result<Value>) -> Section {
    match options {
        Ok(Value::Object(keys)) => keys,
        _ => Section::new(),
    }
}

/// The added options of clients that back off. A protocol keeps the keys that it defines itself, in `own` or `load`.
pub(super) fn with_backoff(own: &[AddedOptions], load: &Section) -> Vec<AddedOptions> {
    let backoff = AddedOptions::of::<Backoff>();
    let none = &Added::default();
    let is_taken = |key: &String| load.contains_key(key) || values(own, none).contains_key(key);
    let is_free = !values(&[backoff], none).keys().any(is_taken);
    own.iter().copied().chain(is_free.then_some(backoff)).collect()
}

/// Takes the added options out of a table, and reads them.
pub(super) fn take(
    types: &[AddedOptions],
    section: &mut Spanned<DeValue<'_>>,
) -> Result<Added, Error> {
    let place = section.span();
    let mut added = Added::default();
    let DeValue::Table(table) = section.get_mut() else { return Ok(added) };

    // Each type of added options takes its own keys. The rest stays for the protocol.
    for options in types {
        let keys = values(&[*options], &Added::default());
        let (own, rest): (DeTable<'_>, DeTable<'_>) = std::mem::take(table)
            .into_iter()
            .partition(|(key, _)| keys.contains_key(key.get_ref().as_ref()));
        *table = rest;
        if !own.is_empty() {
            added = added.and(&[(options.read)(Spanned::new(place.clone(), DeValue::Table(own)))?]);
        }
    }
    Ok(added)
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

/// Adds the keys of added options, and `like`, to the schema of a section.
pub(super) fn describe(
    schema: &mut Schema,
    types: &[AddedOptions],
    products: &[Product],
    generator: &mut SchemaGenerator,
) {
    // A struct without fields has no `properties`.
    if !types.is_empty() && schema.get("properties").is_none() {
        schema.insert("properties".to_owned(), json!({}));
    }
    let Some(Value::Object(keys)) = schema.get_mut("properties") else { return };

    if !products.is_empty() {
        let names: Vec<&str> = products.iter().map(|product| product.name).collect();
        let about = "The product whose defaults and limits apply. Other keys can change them.";
        keys.insert(LIKE.to_owned(), json!({ "description": about, "enum": names }));
    }

    for options in types {
        if let Some(Value::Object(more)) = (options.schema)(generator).remove("properties") {
            keys.extend(more);
        }
    }
}
