//! Writes short forms as long ones, and makes paths absolute. After that, one rule merges all keys.

use std::path::{Path, PathBuf};

use super::node::{self, Node, Tag, Value};
use super::reader::tidy;
use super::variables::{Variables, WHERE_TO_SET};
use crate::paths;

/// The key under which an item of `env_file` keeps the spelling of its path.
const WRITTEN: &str = "x-written";

/// The options that Docker or Podman accepts for every mount, for a volume, and for a `tmpfs`.
const MOUNT_OPTIONS: &str = "ro rw exec noexec suid nosuid dev nodev bind rbind private rprivate shared rshared \
                             slave rslave unbindable runbindable U";
const VOLUME_OPTIONS: &str = "nocopy copy z Z O idmap cached consistent delegated";
pub(super) const TMPFS_OPTIONS: &str = "size mode uid gid nr_inodes nr_blocks mpol defaults sync async dirsync \
                                        remount mand nomand atime noatime diratime nodiratime relatime norelatime \
                                        strictatime nostrictatime noswap tmpcopyup notmpcopyup";

/// What the values of a file refer to.
#[derive(Clone, Copy)]
pub(super) struct Scope<'a> {
    pub(super) folder: &'a Path,
    pub(super) variables: &'a Variables,
}

/// An item of a list, as the key and the value in a mapping.
type Keyed = Result<(String, Node), String>;

impl Scope<'_> {
    pub(super) fn path(self, text: &str) -> Result<PathBuf, String> {
        if text.contains("://") || text.starts_with("git@") {
            return Err(format!("`{text}` is not a local file. Download it, and write its path"));
        }
        let Some(rest) = text.strip_prefix('~') else { return Ok(tidy(&self.folder.join(text))) };
        let home = self.variables.get("HOME");
        let home =
            home.ok_or_else(|| format!("`{text}` needs the variable `HOME`. {WHERE_TO_SET}"))?;
        Ok(tidy(&self.folder.join(home).join(rest.trim_start_matches('/'))))
    }

    fn make_absolute(self, map: &mut Node, key: &str) {
        if let Some(node) = map.find_mut(key)
            && let Some(text) = node.text().filter(|text| !text.is_empty())
        {
            node.value = self
                .path(text)
                .map_or_else(Value::Invalid, |path| Value::Text(path.display().to_string()));
        }
    }

    pub(super) fn document(self, document: &mut Node) {
        for (section, entries) in document.entries_mut() {
            for (_, node) in entries.entries_mut() {
                match section.as_str() {
                    "services" => self.service(node),
                    "configs" | "secrets" => self.make_absolute(node, "file"),
                    "volumes" if is_bound(node) => {
                        if let Some(options) = node.find_mut("driver_opts") {
                            self.make_absolute(options, "device");
                        }
                    }
                    _ => {}
                }
            }
        }
    }

    /// Writes the keys of a service in their long forms.
    fn service(self, service: &mut Node) {
        for (key, node) in service.entries_mut() {
            match key.as_str() {
                // Mark these values, so that they replace those of an earlier file and are not merged with them.
                "command" | "entrypoint" => replaces(node),
                "healthcheck" => {
                    if let Some(test) = node.find_mut("test") {
                        replaces(test);
                    }
                }
                "environment" => {
                    to_map(node, &variable);
                    for (_, value) in node.entries_mut() {
                        replaces(value);
                    }
                }

                // Turn lists of names into mappings, so that they merge by name.
                "depends_on" => {
                    let defaults = [("condition", "service_started"), ("required", "true")];
                    to_map(node, &|item| Ok((name(item)?, item.with_fields(&defaults))));
                }
                "networks" => to_map(node, &|item| Ok((name(item)?, item.with(Value::Null)))),

                // Mounts must be lists. Turn them into mappings, so that they merge by target.
                "volumes" | "configs" | "secrets"
                    if matches!(node.value, Value::Map(_) | Value::Text(_)) =>
                {
                    node.value = Value::Invalid(format!(
                        "`{key}` must be a list. Start each item with `- `"
                    ));
                }
                "volumes" => to_map(node, &|item| self.volume(item)),
                "configs" => to_map(node, &|item| file_mount(item, "")),
                "secrets" => to_map(node, &|item| file_mount(item, "/run/secrets")),

                // Turn a single value or a mapping into a list.
                "tmpfs" | "profiles" => node.value = Value::List(node.items().to_vec()),
                "env_file" => {
                    node.value =
                        Value::List(node.items().iter().map(|item| self.env_file(item)).collect())
                }
                "extra_hosts" if matches!(node.value, Value::Map(_)) => node.value = hosts(node),
                _ => {}
            }
        }
    }

    fn env_file(self, item: &Node) -> Node {
        let mut long = long(item, "path");
        if let Some(path) = long.text_at("path") {
            long.merge(long.with_fields(&[(WRITTEN, path)]));
        }
        self.make_absolute(&mut long, "path");
        long
    }

    fn volume(self, item: &Node) -> Keyed {
        let mut long =
            item.text().map_or_else(|| Ok(item.clone()), |text| short_volume(item, text))?;
        if long.text_at("type") == Some("bind") {
            self.make_absolute(&mut long, "source");
        }
        replaces(&mut long);
        let target = long
            .get("target")
            .ok_or("the volume has no target. Write `SOURCE:TARGET` without spaces")?;
        Ok((paths::clean(&name(target)?), long))
    }
}

/// The items of `env_file`. As in Docker Compose, an item replaces an earlier one whose path has the same spelling.
pub(super) fn env_files(service: &Node) -> Vec<(String, Node)> {
    let keyed = |item: &Node| {
        (format!("{:?}", ["path", WRITTEN].map(|key| item.text_at(key))), item.clone())
    };
    let items = service.items_at("env_file").iter().map(keyed);
    node::unique(items.collect(), |first, later| *first = later)
}

/// Whether a named volume stands for a folder of the host.
pub(super) fn is_bound(volume: &Node) -> bool {
    volume
        .text_at("driver_opts.o")
        .is_some_and(|options| options.split(',').any(|option| matches!(option, "bind" | "rbind")))
}

/// The long form of a value whose short form is the text of one key.
pub(super) fn long(node: &Node, key: &str) -> Node {
    node.text().map_or_else(|| node.clone(), |text| node.with_fields(&[(key, text)]))
}

/// Makes a value replace that of an earlier file.
fn replaces(node: &mut Node) {
    if node.tag == Tag::Merge {
        node.tag = Tag::Override;
    }
}

fn to_map(node: &mut Node, keyed: &dyn Fn(&Node) -> Keyed) {
    let Value::List(items) = &node.value else { return };
    let mut entries = Vec::new();
    for item in items.iter().filter(|item| item.tag != Tag::Reset) {
        let entry =
            if let Value::Invalid(error) = &item.value { Err(error.clone()) } else { keyed(item) };
        entries.push(
            entry.unwrap_or_else(|error| {
                (item.location.to_string(), item.with(Value::Invalid(error)))
            }),
        );
    }
    node.value = Value::Map(node::unique(entries, |first, later| *first = later));
}

fn name(node: &Node) -> Result<String, String> {
    match &node.value {
        Value::Text(text) => Ok(text.clone()),
        Value::Invalid(error) => Err(error.clone()),
        _ => Err("this item is not text. Put it in quotes, or write a mapping without `- `".into()),
    }
}

fn variable(item: &Node) -> Keyed {
    let text = name(item)?;
    Ok(match text.split_once('=') {
        Some((name, value)) => (name.to_owned(), item.with(Value::Text(value.to_owned()))),
        None => (text, item.with(Value::Null)),
    })
}

fn hosts(map: &Node) -> Value {
    let mut list = Vec::new();
    for (host, addresses) in map.entries() {
        for item in addresses.items() {
            list.push(item.text().map_or_else(
                || item.clone(),
                |address| item.with(Value::Text(format!("{host}={address}"))),
            ));
        }
    }
    Value::List(list)
}

/// Returns the long form of a volume that is written as `TARGET` or `SOURCE:TARGET[:OPTIONS]`.
fn short_volume(item: &Node, text: &str) -> Result<Node, String> {
    let mut parts = Vec::from_iter(text.split(':'));

    // Join the first two parts again in `C:\data:/data`, because that colon belongs to the drive.
    let has_drive =
        matches!(parts[..], [drive, _, target, ..] if drive.len() == 1 && target.starts_with('/'));
    if has_drive {
        let folder = parts.remove(1);
        parts[0] = &text[.."C:".len() + folder.len()];
    }

    if parts.contains(&"") || parts.len() > 3 {
        return Err(format!(
            "the volume `{text}` is not valid. Write `SOURCE:TARGET` or `SOURCE:TARGET:ro`, and set its variables"
        ));
    }

    // A single part is the target of an anonymous volume.
    let [source, target, ref options @ ..] = parts[..] else {
        return Ok(item.with_fields(&[("type", "volume"), ("target", text)]));
    };

    // Treat a source that looks like a path as a folder of the host.
    let is_path = has_drive || source.starts_with(['.', '/', '~', '\\']);
    let options = Vec::from_iter(options.iter().flat_map(|list| list.split(',')));
    check_options(&options, VOLUME_OPTIONS)?;
    let mut long = item.with_fields(&[
        ("type", if is_path { "bind" } else { "volume" }),
        ("source", source),
        ("target", target),
        ("read_only", &options.contains(&"ro").to_string()),
    ]);
    if options.contains(&"nocopy")
        && let Value::Map(fields) = &mut long.value
    {
        fields.push(("volume".into(), item.with_fields(&[("nocopy", "true")])));
    }
    Ok(long)
}

/// Refuses an unknown option of a mount, because a misspelt `ro` would leave the mount writable.
pub(super) fn check_options(options: &[&str], known: &str) -> Result<(), String> {
    for option in options.iter().filter(|option| !option.is_empty()) {
        let (name, _) = option.split_once('=').unwrap_or((option, ""));
        if !known.split(' ').chain(MOUNT_OPTIONS.split(' ')).any(|known| known == name) {
            return Err(format!(
                "unknown mount option `{option}`. Write an option such as `ro`, or remove it"
            ));
        }
    }
    Ok(())
}

/// A config or a secret. A relative target is inside `folder`.
fn file_mount(item: &Node, folder: &str) -> Keyed {
    let mut long = long(item, "source");
    replaces(&mut long);
    let source = long.get("source").ok_or("this item has no source. Add `source: NAME`")?;
    let target = name(long.get("target").unwrap_or(source))?;
    let folder = if target.starts_with('/') { "" } else { folder };
    Ok((paths::clean(&format!("{folder}/{target}")), long))
}
