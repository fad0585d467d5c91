//! Combines the files of a project into one tree: override files, `extends` and `include`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use super::forms::{self, Scope};
use super::node::{Location, Node, Tag, Value};
use super::reader::{DEPTH, Reader, tidy};
use super::variables::{self, Variables};
use super::{dotenv, keys, yaml};

const NAME: &str = "COMPOSE_PROJECT_NAME";
const SECTIONS: [&str; 4] = ["services", "volumes", "configs", "secrets"];
const SERVICES: usize = 1000;

pub(super) struct Model {
    pub(super) name: String,
    pub(super) root: Node,
    pub(super) variables: Variables,
    /// The services from `include`, which have their own `.env`.
    included: BTreeMap<String, Rc<Variables>>,
}

impl Model {
    pub(super) fn variables_of(&self, service: &str) -> &Variables {
        self.included.get(service).map_or(&self.variables, |variables| variables)
    }
}

/// Reads the compose files and `.env`, and merges them. `given` overrides the variables of `.env`.
pub(super) fn project(
    reader: &mut Reader,
    files: &[PathBuf],
    given: &[(String, String)],
) -> Result<Model, String> {
    // The folder of the first file is the folder of the project.
    let mut paths = Vec::new();
    for file in files {
        let path = std::path::absolute(file)
            .map_err(|error| format!("cannot read `{}`: {error}", file.display()))?;
        paths.push(tidy(&path));
    }
    let first = paths
        .first()
        .ok_or("no compose file is given. Write `server.compose = \"compose.yaml\"`")?;
    let folder = parent(first).to_owned();
    reader.folder.clone_from(&folder);
    let mut loader = Loader { reader, depth: 0, included: BTreeMap::new(), bases: Vec::new() };

    // Read `.env`. Predefine `PWD`, because files often mount `$PWD/data`, which would otherwise be `/data`.
    let mut outer = Variables::new();
    outer.insert("PWD".to_owned(), folder.display().to_string());
    outer.extend(given.iter().cloned());
    let mut variables =
        loader.variables(Scope { folder: &folder, variables: &outer }, Vec::new())?;

    // Parse the compose files, which the variables can add to. In the list of files that were read, move `.env` behind
    // them.
    let paths = super::files::select(loader.reader, paths, &variables)?;
    let dotenv = std::mem::take(&mut loader.reader.files);
    let documents = loader.parse(&paths)?;
    loader.reader.files.extend(dotenv);

    // Find the name of the project before merging the files, because they can use it as a variable.
    let name = loader.name(&documents, &variables)?;
    variables.insert(NAME.to_owned(), name.clone());
    let root = loader.combine(documents, Scope { folder: &folder, variables: &variables })?;
    Ok(Model { name, root, variables, included: loader.included })
}

fn parent(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}

fn check_count(root: &Node) -> Result<(), String> {
    match root.entries_at("services").get(SERVICES) {
        Some((_, node)) => {
            Err(format!("{}: there are too many services. Use at most {SERVICES}", node.location))
        }
        None => Ok(()),
    }
}

/// The paths at a key.
fn paths(map: &Node, key: &str, scope: Scope<'_>) -> Result<Vec<PathBuf>, String> {
    let path = |node: &Node| match &node.value {
        Value::Text(text) => scope.path(text),
        Value::Invalid(error) => Err(error.clone()),
        _ => Err(format!("`{key}` is not a path. Write `{key}: PATH`")),
    };
    map.items_at(key).iter().map(path).collect()
}

struct Loader<'a> {
    reader: &'a mut Reader,
    /// The levels of `extends` and `include` that lead to the current value.
    depth: usize,
    included: BTreeMap<String, Rc<Variables>>,
    /// The files that the services of the current document extend.
    bases: Vec<(PathBuf, Rc<Node>)>,
}

impl Loader<'_> {
    /// The documents of these files: at least one mapping for each file.
    fn parse(&mut self, paths: &[PathBuf]) -> Result<Vec<Node>, String> {
        let mut all = Vec::new();
        for path in paths {
            let text = self.reader.file(path)?;
            let file = self.reader.shown(path);
            let documents = yaml::parse(&text, &file, &mut self.reader.budget)?;
            all.push(Node {
                value: Value::Map(Vec::new()),
                location: Location { file, line: 1 },
                tag: Tag::Merge,
            });
            for document in documents.into_iter().filter(|document| !document.is_empty()) {
                if document.entries().is_empty() {
                    return Err(format!(
                        "{}: this is not a compose file. Start it with `services:`",
                        document.location
                    ));
                }
                check_count(&document)?;
                all.push(document);
            }
        }
        Ok(all)
    }

    /// The variables of a scope over those of `files`, or over those of `.env` if there are no files.
    fn variables(
        &mut self,
        scope: Scope<'_>,
        mut files: Vec<PathBuf>,
    ) -> Result<Variables, String> {
        if files.is_empty() {
            files.extend(Some(scope.folder.join(".env")).filter(|path| path.is_file()));
        }
        let mut found = Variables::new();
        for file in files {
            dotenv::read(self.reader, &file, false, &[scope.variables], &mut found)?;
        }
        for (name, value) in scope.variables {
            self.reader.budget.charge(64 + name.len() + value.len())?;
            found.insert(name.clone(), value.clone());
        }
        Ok(found)
    }

    fn name(&mut self, documents: &[Node], variables: &Variables) -> Result<String, String> {
        let mut name = variables.get(NAME).cloned().unwrap_or_default();
        for document in documents.iter().rev() {
            if let (true, Some(node)) = (name.is_empty(), document.get("name")) {
                let text = self.reader.text(document, "name").unwrap_or_default();
                name = variables::expand(self.reader, &node.location, &[variables], &text)
                    .map_err(|error| format!("{}: {error}", node.location))?;
            }
        }
        if name.is_empty() {
            name =
                self.reader.folder.file_name().unwrap_or_default().to_string_lossy().into_owned();
        }
        name.retain(|c| c.is_ascii_alphanumeric() || "_-".contains(c));
        let name = name.trim_start_matches(['_', '-']);
        Ok(if name.is_empty() { "default" } else { name }.to_lowercase())
    }

    /// Fills in the variables of a document, and writes its keys in their long forms.
    fn prepare(&mut self, document: &mut Node, scope: Scope<'_>) {
        // Aliases are copies, so an `x-` key is not needed any more.
        for (_, section) in
            document.entries_mut().iter_mut().filter(|(key, _)| !key.starts_with("x-"))
        {
            section.visit(&mut |node| {
                if let Some(written) = node.text() {
                    let text =
                        variables::expand(self.reader, &node.location, &[scope.variables], written);
                    if let Ok(text) = &text
                        && text != written
                    {
                        self.reader
                            .written
                            .insert((node.location.clone(), text.clone()), written.to_owned());
                    }
                    node.value = text.map_or_else(Value::Invalid, Value::Text);
                }
            });
        }
        scope.document(document);
    }

    /// Merges the documents in their order, each with what it includes and what its services extend.
    fn combine(&mut self, documents: Vec<Node>, scope: Scope<'_>) -> Result<Node, String> {
        let mut root = documents[0].clone();
        for mut document in documents {
            self.prepare(&mut document, scope);
            // Report unknown keys, and sections that are no mappings.
            keys::check(self.reader, &document, "", &keys::FILE);
            for section in SECTIONS {
                keys::entries(self.reader, &document, section);
            }

            // Import the included projects first, because the services of this document may extend theirs.
            for item in document.items_at("include") {
                match self.nested(item, &mut |loader| loader.include(item, scope)) {
                    Ok(included) => Self::import(&mut root, included),
                    Err(error) => self.reader.error(item, &error),
                }
            }

            // Let each service inherit from its base before it is merged with the earlier documents.
            let original = self.with_included(&root, &document);
            self.bases.clear();
            let services = document.find_mut("services").map(Node::entries_mut);
            for (_, service) in services.unwrap_or_default() {
                *service = self.extended(service, &original, scope);
            }

            root.merge(document);
            check_count(&root)?;
        }
        root.prune();
        Ok(root)
    }

    /// Returns a document together with the included services of `root`, because its own services can extend those.
    fn with_included(&mut self, root: &Node, document: &Node) -> Node {
        let own = document.entries_at("services");
        let extends = own.iter().any(|(_, service)| service.get("extends").is_some());
        if !extends || document.get("include").is_none() {
            return document.clone();
        }

        let mut services = Vec::new();
        for (name, service) in root.entries_at("services") {
            let Some(variables) = self.included.get(name) else { continue };
            services.push((name.clone(), Self::copy_as_base(self.reader, service, variables)));
        }

        let section = root.with(Value::Map(services));
        let mut all = root.with(Value::Map(vec![("services".into(), section)]));
        all.merge(document.clone());
        all
    }

    /// Copies an included service, so that another one can extend it. `variables` are those of its own project.
    fn copy_as_base(reader: &mut Reader, service: &Node, variables: &Variables) -> Node {
        let mut service = service.clone();

        // Remove `extends`, because the service has inherited its keys already.
        if let Some(extends) = service.find_mut("extends")
            && matches!(extends.value, Value::Map(_))
        {
            extends.value = Value::Null;
        }

        // Fill in the variables that have no value.
        let environment = service.find_mut("environment").map(Node::entries_mut);
        for (key, node) in environment.unwrap_or_default() {
            if let (Value::Null, Some(value)) = (&node.value, variables.get(key)) {
                node.value = match reader.budget.charge(value.len()) {
                    Ok(()) => Value::Text(value.clone()),
                    Err(error) => Value::Invalid(error),
                };
            }
        }
        service
    }

    /// Follows an `extends` or an `include`, unless that leads in a circle.
    fn nested(
        &mut self,
        node: &Node,
        follow: &mut dyn FnMut(&mut Self) -> Result<Node, String>,
    ) -> Result<Node, String> {
        if let Value::Invalid(error) = &node.value {
            return Err(error.clone());
        }
        if self.depth >= DEPTH {
            return Err(format!(
                "`extends` or `include` forms a cycle, or has more than {DEPTH} levels. Remove one"
            ));
        }
        self.depth += 1;
        let result = follow(self);
        self.depth -= 1;
        result
    }

    fn include(&mut self, item: &Node, scope: Scope<'_>) -> Result<Node, String> {
        let item = forms::long(item, "path");
        keys::check(self.reader, &item, "include", &keys::INCLUDE);
        let files = paths(&item, "path", scope)?;
        let first = files.first().ok_or("`include` has no file. Add `path: FILE`")?;
        let folder = paths(&item, "project_directory", scope)?
            .pop()
            .unwrap_or_else(|| parent(first).to_owned());
        let variables = Rc::new(
            self.variables(Scope { folder: &folder, ..scope }, paths(&item, "env_file", scope)?)?,
        );
        let documents = self.parse(&files)?;
        let root = self.combine(documents, Scope { folder: &folder, variables: &variables })?;
        for (name, _) in root.entries_at("services") {
            self.included.entry(name.clone()).or_insert_with(|| variables.clone());
        }
        Ok(root)
    }

    fn import(root: &mut Node, mut included: Node) {
        if let Some(Node { value: Value::Map(services), .. }) = included.find_mut("services") {
            // Two files can include the same third one.
            let known = |name: &str| Some(&root.get("services")?.find(name)?.location);
            services.retain(|(name, service)| known(name) != Some(&service.location));
        }
        root.merge(included);
    }

    /// A service with all that it inherits. An error is stored in its key `extends`.
    fn extended(&mut self, service: &Node, document: &Node, scope: Scope<'_>) -> Node {
        let mut own = service.clone();
        let Some(extends) = own.find_mut("extends").filter(|node| !node.is_empty()) else {
            return own;
        };
        let long = forms::long(extends, "service");
        match self.nested(&long, &mut |loader| loader.base(&long, document, scope)) {
            Ok(mut base) => {
                extends.value = long.value;
                base.prune();
                base.merge(Node { tag: Tag::Merge, ..own });
                Node { value: base.value, location: service.location.clone(), tag: service.tag }
            }
            Err(error) => {
                extends.value = Value::Invalid(error);
                own
            }
        }
    }

    fn base(&mut self, extends: &Node, document: &Node, scope: Scope<'_>) -> Result<Node, String> {
        let name =
            extends.text_at("service").ok_or("`extends` has no service. Add `service: NAME`")?;
        let path = paths(extends, "file", scope)?.pop();
        let scope = Scope { folder: path.as_deref().map_or(scope.folder, parent), ..scope };
        let other = path.as_deref().map(|path| self.base_file(path, scope)).transpose()?;
        let document = other.as_deref().unwrap_or(document);
        let base = document.get("services").and_then(|services| services.find(name));
        let base =
            base.ok_or_else(|| keys::undefined("service", name, document.entries_at("services")))?;
        self.reader.budget.charge(base.measure().0)?;
        Ok(self.extended(base, document, scope))
    }

    fn base_file(&mut self, path: &Path, scope: Scope<'_>) -> Result<Rc<Node>, String> {
        if let Some((_, known)) = self.bases.iter().find(|(known_path, _)| known_path == path) {
            return Ok(known.clone());
        }
        let documents = self.parse(&[path.to_owned()])?;
        let mut root = documents[0].clone();
        for mut document in documents {
            self.prepare(&mut document, scope);
            root.merge(document);
        }
        let root = Rc::new(root);
        self.bases.push((path.to_owned(), root.clone()));
        Ok(root)
    }
}
