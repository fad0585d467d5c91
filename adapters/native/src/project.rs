//! The user's project has the same path on every computer. Programs look at each part of a path, and keep it in their
//! memory, so its real path would change their runs.

/// Where programs find the current directory. The five directories on the way stand for the real ones above it.
pub const HERE: &str = "/sim-host/4/3/2/1/here";

/// The start of the fixed paths of programs that splitbrain has built.
pub(crate) const BUILT: &str = "/sim-built-";

/// The folders of the host that programs see under fixed paths.
#[derive(Clone, Debug, Default)]
pub struct Project {
    /// Each with its fixed path, and its real one. The real root is empty.
    folders: Vec<(String, String)>,
    above: Vec<(String, String)>,
    /// The targets of the links in [`Project::LINKS`], by name.
    pub links: sim_core::sorted::VecMap<String, String>,
}

fn below<'a>(path: &'a str, folder: &str) -> Option<&'a str> {
    path.strip_prefix(folder).filter(|rest| rest.is_empty() || rest.starts_with('/'))
}

fn parent(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(parent, _)| parent)
}

impl Project {
    /// A folder for the `PATH`. Its links affect a run only if it uses them.
    pub const LINKS: &str = "/sim-path";

    /// The project in the current directory. The root directory is no project.
    pub fn here() -> Project {
        let mut project = Project::default();
        let folder = std::env::current_dir().unwrap_or_default();
        let Some(real) = folder.to_str().filter(|path| path.len() > 1) else { return project };
        project.folders.push((HERE.into(), real.into()));
        let mut fixed = parent(HERE);
        let mut real = parent(real);
        while !fixed.is_empty() {
            project.above.push((fixed.into(), real.into()));
            (fixed, real) = (parent(fixed), parent(real));
        }
        project
    }

    /// Adds the folder of a program that a compiler has put outside of the project.
    pub fn add_built(&mut self, program: &str) {
        if self.fixed(program) == program {
            let fixed = format!("{BUILT}{}", self.folders.len());
            self.folders.push((fixed, parent(program).into()));
        }
    }

    /// The path under which programs find a path of the host.
    pub fn fixed(&self, path: &str) -> String {
        for (fixed, real) in &self.folders {
            if let Some(rest) = below(path, real) {
                return format!("{fixed}{rest}");
            }
        }
        path.into()
    }

    /// The path of the host behind a fixed one. None for any other path.
    pub fn real(&self, path: &str) -> Option<String> {
        if !path.starts_with("/sim-") {
            return None;
        }
        for (fixed, real) in self.folders.iter().chain(&self.above) {
            if let Some(rest) = below(path, fixed) {
                return Some(format!("{real}{rest}"));
            }
        }
        None
    }

    /// The fixed path of this real one, if it is the project or one of the directories above it.
    pub fn on_the_way(&self, real: &str) -> Option<&str> {
        self.folders
            .iter()
            .chain(&self.above)
            .find(|folder| folder.1 == real)
            .map(|folder| &*folder.0)
    }

    /// The fixed path for a real one that a program names. A project in `/data` or at `/tmp` has paths that also
    /// belong to the simulated disk.
    pub fn redirect(&self, path: &str) -> Option<String> {
        let (fixed, real) = self.folders.first()?;
        let rest = below(path, real)?;
        (!parent(real).is_empty() && below(real, crate::HOME).is_none())
            .then(|| format!("{fixed}{rest}"))
    }
}
