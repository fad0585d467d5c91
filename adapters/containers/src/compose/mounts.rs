//! Reads volumes, tmpfs, configs and secrets.

use std::path::Path;

use super::load::Model;
use super::node::Node;
use super::reader::Reader;
use super::variables::WHERE_TO_SET;
use super::{Mount, Service, Source, forms, keys};

const FIX: &str = "List other volumes under `volumes: !override`";
/// A larger secret is an archive or a database, which a program does not print.
const LARGEST_SECRET: u64 = 64 << 10;

/// The content of a secret. It is empty if that is no small file.
fn text_of_secret(source: &Source) -> String {
    match source {
        Source::Text(text) => text.clone(),
        Source::Host(path)
            if path.metadata().is_ok_and(|file| file.is_file() && file.len() <= LARGEST_SECRET) =>
        {
            String::from_utf8_lossy(&std::fs::read(path).unwrap_or_default()).into_owned()
        }
        _ => String::new(),
    }
}

pub(super) struct Mounts<'a> {
    reader: &'a mut Reader,
    model: &'a Model,
}

impl<'a> Mounts<'a> {
    pub(super) fn new(reader: &'a mut Reader, model: &'a Model) -> Mounts<'a> {
        Mounts { reader, model }
    }

    /// The mounts of a service, sorted by their targets.
    pub(super) fn read(&mut self, service: &Service, node: &'a Node) -> Vec<Mount> {
        let mut mounts: Vec<Mount> = Vec::new();
        for (item, mount) in self.declared(service, node) {
            match mounts.binary_search_by(|known| known.target.cmp(&mount.target)) {
                _ if mount.target == "/" => {
                    self.reader.error(item, "the target cannot be `/`. Write a path below it")
                }

                // A target may be named again only for the same source. Then the later mount counts.
                Ok(at) if mounts[at].source == mount.source => mounts[at] = mount,
                Ok(_) => self
                    .reader
                    .error(item, &format!("`{}` has two mounts. Remove one", mount.target)),
                Err(at) => mounts.insert(at, mount),
            }
        }
        mounts
    }

    /// The valid mounts under all keys of a service, each with the item that declares it.
    fn declared(&mut self, service: &Service, node: &'a Node) -> Vec<(&'a Node, Mount)> {
        let mut found = Vec::new();

        // The items of `volumes` are in their long form, and keyed by their targets.
        for (target, item) in keys::entries(self.reader, node, "volumes") {
            let is_read_only = self.reader.flag(item, "read_only") == Some(true);
            let Some((source, volume)) = self.volume(service, item) else { continue };
            let mount = Mount {
                has_nocopy: self.reader.flag(item, "volume.nocopy") == Some(true),
                is_secret: false,
                target: target.clone(),
                source,
                is_read_only,
                volume,
            };
            found.push((item, mount));
        }

        // An item of `tmpfs` is `TARGET[:OPTIONS]`.
        for (text, item) in self.reader.texts(node, "tmpfs").iter().zip(node.items_at("tmpfs")) {
            let (target, options) = text.split_once(':').unwrap_or((text, ""));
            let options = Vec::from_iter(options.split(','));
            if let Err(error) = forms::check_options(&options, forms::TMPFS_OPTIONS) {
                self.reader.error(item, &error);
            }
            let mount = Mount {
                has_nocopy: false,
                is_secret: false,
                target: crate::paths::clean(target),
                source: Source::Memory,
                is_read_only: options.contains(&"ro"),
                volume: None,
            };
            found.push((item, mount));
        }

        // Configs and secrets are always read-only.
        for kind in ["config", "secret"] {
            for (target, item) in keys::entries(self.reader, node, &format!("{kind}s")) {
                let Some(source) = self.file(&service.name, kind, item) else { continue };
                if kind == "secret" {
                    let name = item.text_at("source").unwrap_or_default();
                    self.reader.secrets.push((name.to_owned(), text_of_secret(&source)));
                }
                let mount = Mount {
                    has_nocopy: false,
                    is_secret: kind == "secret",
                    target: target.clone(),
                    source,
                    is_read_only: true,
                    volume: None,
                };
                found.push((item, mount));
            }
        }
        found
    }

    /// The entry at the top level that a mount names.
    fn definition(
        &mut self,
        kind: &str,
        name: &str,
        item: &Node,
        known: &keys::Keys,
    ) -> Option<&'a Node> {
        let section = format!("{kind}s");
        let entries = self.model.root.entries_at(&section);
        let Some((_, node)) = entries.iter().find(|(key, _)| key == name) else {
            self.reader.error(item, &keys::undefined(kind, name, entries));
            return None;
        };
        self.reader.report_invalid(node);
        keys::check(self.reader, node, &section, known);
        Some(node)
    }

    /// Returns the source of an item of `volumes`, and its name if it is a named volume. Reports an invalid item.
    fn volume(&mut self, service: &Service, item: &Node) -> Option<(Source, Option<String>)> {
        keys::check(self.reader, item, "volumes", &keys::MOUNT);
        if let Some(options) = item.get("volume") {
            keys::check(self.reader, options, "volumes.volume", &keys::MOUNT_OPTIONS);
        }

        let kind = self.reader.text(item, "type");
        match (kind.as_deref().unwrap_or("volume"), self.reader.text(item, "source")) {
            ("tmpfs", _) => Some((Source::Memory, None)),
            ("volume", None) => Some((Source::Volume, None)),

            // Look a named volume up at the top level. If the mount uses only a folder in it, add that to the name.
            ("volume", Some(key)) => {
                let volume = self.definition("volume", &key, item, &keys::VOLUME)?;
                let name = self.reader.text(volume, "name").unwrap_or(key);
                let path = crate::paths::clean(item.text_at("volume.subpath").unwrap_or_default());
                let source = self.named(&service.name, &name, volume, &path)?;
                let full_name = name.replace('/', "-") + path.trim_end_matches('/');
                Some((source, Some(full_name)))
            }

            // A bind mount needs a path on the host.
            ("bind", Some(path)) => {
                let source = self.host(&service.name, item, Path::new(&path))?;
                Some((source, None))
            }
            ("bind", None) => {
                let location = item.get("source").unwrap_or(item);
                self.reader.expected(location, "source", "`source: PATH` in a bind mount");
                None
            }

            (unknown, _) => {
                let cause = format!(
                    "`type: {unknown}` is not supported, only `volume`, `bind` and `tmpfs` are"
                );
                self.reader.refuse(item, &service.name, &cause, FIX);
                None
            }
        }
    }

    fn named(&mut self, service: &str, name: &str, volume: &Node, subpath: &str) -> Option<Source> {
        let device = volume.text_at("driver_opts.device");
        if let Some(device) = device.filter(|_| forms::is_bound(volume)) {
            return self.host(
                service,
                volume,
                Path::new(&format!("{device}{}", subpath.trim_end_matches('/'))),
            );
        }
        if volume.text_at("driver_opts.type") == Some("tmpfs") {
            return Some(Source::Memory);
        }
        if keys::is_external(self.reader, volume) || device.is_some() {
            self.reader.note(
                &volume.location,
                format!("the volume `{name}` starts without its external data"),
            );
        }
        Some(Source::Volume)
    }

    fn host(&mut self, service: &str, node: &Node, path: &Path) -> Option<Source> {
        let is_any = |paths: &[&str]| paths.iter().any(|known| path == Path::new(known));
        let is_kernel = ["/proc", "/sys", "/dev"].iter().any(|folder| path.starts_with(folder));
        let reason = if is_any(&["/dev/null"]) {
            // This is the usual way to hide a file of the image.
            return Some(Source::Text(String::new()));
        } else if path.extension().is_some_and(|extension| extension == "sock")
            || is_any(&["/run", "/var/run"])
        {
            "a service cannot reach Docker's socket or any other socket of the host"
        } else if is_kernel && !path.starts_with(&self.reader.folder) || is_any(&["/"]) {
            "a service cannot see the processes and devices of the host"
        } else {
            return Some(Source::Host(path.to_owned()));
        };
        let cause = format!("mounting `{}` is not supported, because {reason}", path.display());
        self.reader.refuse(node, service, &cause, FIX);
        None
    }

    /// The content of a config or a secret.
    fn file(&mut self, service: &str, kind: &str, item: &Node) -> Option<Source> {
        keys::check(self.reader, item, &format!("{kind}s"), &keys::FILE_MOUNT);
        let name = self.reader.text(item, "source").unwrap_or_default();
        let node = self.definition(kind, &name, item, &keys::FILE_SOURCE)?;

        let text = if node.get("file").is_some_and(|file| !file.is_empty()) {
            let path = self.reader.text(node, "file")?;
            return self.host(service, node, Path::new(&path));
        } else if node.get("content").is_some() {
            Ok(self.reader.text(node, "content").unwrap_or_default())
        } else if let Some(variable) = self.reader.text(node, "environment") {
            let value = self.model.variables_of(service).get(&variable).cloned();
            value.ok_or_else(|| {
                format!("the {kind} `{name}` needs the variable `{variable}`. {WHERE_TO_SET}")
            })
        } else {
            let cause = format!("the {kind} `{name}` is external or has no content");
            self.reader.refuse(node, service, &cause, "Give it `file: PATH`");
            return None;
        };

        let text = text.and_then(|text| self.reader.budget.charge(text.len()).map(|()| text));
        text.map(Source::Text).map_err(|error| self.reader.error(node, &error)).ok()
    }
}
