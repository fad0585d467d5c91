//! Writes faults as a file has them: targets, links, events and verbs.

use super::super::fault::{Leap, Wait, What};
use super::super::target::SHAPES;
use super::parts::quoted;
use harness::DynProtocol;
use sim_core::fault::Role;
use sim_core::fault::{ArgumentValue, DiskLoss, Fault, Links, Sides, Target, Targets, Verb};
use sim_core::{Chance, Span};

/// Writes the faults of one protocol.
pub(super) struct Speaker<'v> {
    roles: Vec<(&'v str, Target)>,
}

/// Keys of an inline table, each with its value as TOML.
type Keys = Vec<(&'static str, String)>;

impl<'v> Speaker<'v> {
    pub(crate) fn new(protocol: &dyn DynProtocol) -> Self {
        Speaker { roles: protocol.info().roles.clone() }
    }

    pub(crate) fn with_usual_roles(protocol: &dyn DynProtocol) -> Self {
        let mut roles = vec![
            ("leader", Target::The(Role::Leader)),
            ("a-follower", Target::A(Role::Follower)),
            ("followers", Target::Every(Role::Follower)),
        ];
        roles.extend(protocol.info().roles.iter().cloned());
        Speaker { roles }
    }

    fn word(&self, target: &Target) -> Result<String, String> {
        match target {
            Target::Node(id) => return Ok(id.to_string()),
            Target::Named(name) | Target::Site(name) => return Ok(name.clone()),
            _ => {}
        }
        let words = SHAPES.iter().chain(&self.roles);
        let word = words.into_iter().find(|(_, means)| means == target).map(|(word, _)| *word);
        word.map(str::to_owned).ok_or_else(|| format!("no name in scenario files means {target:?}"))
    }

    fn nodes(&self, targets: &Targets) -> Result<String, String> {
        let words: Vec<String> =
            targets.iter().map(|target| self.word(target)).collect::<Result<_, _>>()?;
        if words.is_empty() { Err("a fault without nodes".into()) } else { Ok(words.join(" ")) }
    }

    fn sides(&self, sides: &Sides) -> Result<String, String> {
        let groups: Result<Vec<String>, String> =
            sides.groups.iter().map(|group| self.nodes(group)).collect();
        Ok(groups?.join(if sides.one_way { " > " } else { " | " }))
    }

    fn links(&self, links: &Links) -> Result<String, String> {
        match links {
            Links::All => Ok("all".into()),
            Links::Of(targets) => self.nodes(targets),
            Links::Between(sides) => self.sides(sides),
        }
    }

    /// The name of a fault and what it hits, without its other arguments: `crash (leader)`.
    pub(crate) fn title(&self, what: &What) -> String {
        let What::Fixed(fault) = what else { return what.kind().name().to_owned() };
        let verb = Verb::of(fault).name();
        let mut fault = fault.clone();
        let hit = fault.arguments().into_iter().find_map(|argument| match argument.value {
            ArgumentValue::One(targets) | ArgumentValue::Some(targets) => self.nodes(targets).ok(),
            ArgumentValue::Sides(sides) => self.sides(sides).ok(),
            ArgumentValue::Links(links) => self.links(links).ok(),
            _ => None,
        });
        hit.map_or(verb.to_owned(), |hit| format!("{verb} ({hit})"))
    }

    /// The event that a fault waits for.
    pub(crate) fn moment(&self, wait: &Wait) -> Result<String, String> {
        let mut keys: Keys = vec![("event", quoted(&wait.event))];
        if !wait.by.is_empty() {
            keys.push(("by", quoted(&self.nodes(&wait.by)?)));
        }
        if wait.nth != 1 {
            keys.push(("nth", wait.nth.to_string()));
        }
        if wait.after.to != Span::ZERO {
            keys.push(("after", quoted(&wait.after.to_string())));
        }
        if wait.before {
            keys.push(("before", "true".into()));
        }
        Ok(table(&keys))
    }

    /// The name of a fault, and its arguments.
    pub(crate) fn verb(&self, what: &What) -> Result<(&'static str, String), String> {
        let (mut fault, leap) = match what {
            What::Fixed(fault) => (fault.clone(), None),
            What::ClockJump { nodes, by } => {
                let nodes = nodes.clone();
                (Fault::ClockJump { nodes, by: Span::ZERO, back: false }, Some(*by))
            }
        };
        let verb = Verb::of(&fault).name();
        let mut keys: Keys = Vec::new();
        for argument in fault.arguments() {
            if let Some(value) = self.value(argument.value, leap)? {
                keys.push((argument.key, value));
            }
        }
        Ok((verb, bare(&keys)))
    }

    /// Writes the value of an argument as TOML. Returns none if it is the default. `leap` is how far a clock jumps, if
    /// that is a range.
    fn value(
        &self,
        value: ArgumentValue<'_>,
        leap: Option<Leap>,
    ) -> Result<Option<String>, String> {
        Ok(Some(match value {
            // Nodes and messages are written with their names. An empty list is the default.
            ArgumentValue::Others(targets) if targets.is_empty() => return Ok(None),
            ArgumentValue::One(targets)
            | ArgumentValue::Some(targets)
            | ArgumentValue::Others(targets) => quoted(&self.nodes(targets)?),
            ArgumentValue::Sides(sides) => quoted(&self.sides(sides)?),
            ArgumentValue::Links(links) => quoted(&self.links(links)?),
            ArgumentValue::Kinds(kinds) if kinds.is_empty() => return Ok(None),
            ArgumentValue::Kinds(kinds) => super::list(kinds.iter().map(String::as_str)),

            // Numbers and times.
            ArgumentValue::Share(rate, _) if *rate == Chance::ALWAYS => return Ok(None),
            ArgumentValue::Rate(rate, _) | ArgumentValue::Share(rate, _) => {
                quoted(&rate.to_string())
            }
            ArgumentValue::Time(by, _) => quoted(&by.to_string()),
            ArgumentValue::Later(by) => return Ok(by.map(|by| quoted(&by.to_string()))),
            ArgumentValue::Factor(factor, _) => factor.to_string(),

            ArgumentValue::Disk(disk) => match disk {
                DiskLoss::Synced => return Ok(None),
                DiskLoss::Kept => quoted("kept"),
                DiskLoss::Torn => quoted("torn"),
                DiskLoss::Wiped => quoted("wiped"),
            },

            ArgumentValue::Jump(by, back) => {
                let by = by.0.min(i64::MAX as u64) as i64;
                let by = if *back { -by } else { by };
                quoted(&jump(leap.unwrap_or(Leap { from: by, to: by })))
            }
            ArgumentValue::Drift(ppm) => ppm.to_string(),

            // Names from a list.
            ArgumentValue::Action(name) => quoted(name),
            ArgumentValue::Lie(name)
            | ArgumentValue::Version(name)
            | ArgumentValue::Text(name, _) => {
                return Ok(name.as_deref().map(quoted));
            }
        }))
    }
}

/// How far a clock jumps.
fn jump(by: Leap) -> String {
    let signed = |ns: i64| format!("{}{}", if ns < 0 { "-" } else { "" }, Span(ns.unsigned_abs()));
    match by.from == by.to {
        true => signed(by.from),
        false => format!("{}..{}", signed(by.from), signed(by.to)),
    }
}

/// An inline table.
fn table(keys: &[(&'static str, String)]) -> String {
    let pairs: Vec<String> = keys.iter().map(|(key, value)| format!("{key} = {value}")).collect();
    format!("{{ {} }}", pairs.join(", "))
}

/// The value alone if the table has only one key, otherwise the table.
fn bare(keys: &[(&'static str, String)]) -> String {
    match keys {
        [(_, only)] => only.clone(),
        several => table(several),
    }
}
