//! Reads what a fault does: `crash = "leader"`, `loss = { links = "all", rate = "10%" }`. The arguments of each fault
//! are declared in `sim_core::fault`.

use super::check::refusal;
use super::fault::{Leap, What};
use super::limits;
use super::problem::{Diagnostics, Draft, clip};
use super::target::{NameScope, Nodes, known};
use super::value::{Value, explain, parse, unknown};
use serde::Deserialize;
use sim_core::fault::{self, Argument, ArgumentValue, Disturbs, Fault, FaultKind, Target, Targets};
use std::fmt::Display;
use std::ops::{Range, RangeInclusive};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The names of all faults in scenario files. Some kinds are another fault with a certain argument.
pub(super) fn verbs() -> impl Iterator<Item = &'static str> {
    fault::Verb::basic().map(fault::Verb::name)
}

/// Whether the value of the first argument can stand alone, because all others are optional.
pub(super) fn is_bare(arguments: &[Argument<'_>]) -> bool {
    arguments[1..].iter().all(|argument| argument.value.is_optional())
}

/// A fault whose arguments are not read yet.
pub(super) struct Verb<'t> {
    word: fault::Verb,
    /// The index of the key.
    pub(super) key: Range<usize>,
    value: Value<'t>,
}

impl<'t> Verb<'t> {
    /// The fault that a key names. Names of kinds that are another fault with a certain argument count too: they appear
    /// in reports and in `[nemesis]`.
    pub(super) fn named(word: &str, key: Range<usize>, value: Value<'t>) -> Option<Verb<'t>> {
        Some(Verb { word: fault::Verb::named(word)?, key, value })
    }

    /// The name of the fault in scenario files.
    pub(super) fn name(&self) -> &'static str {
        fault::Verb::of(&self.word.fault()).name()
    }

    /// Returns the fault, with the names of nodes and messages looked up.
    pub(super) fn resolve(self, scope: &NameScope<'_>, found: &mut Diagnostics) -> Option<What> {
        let word = self.word;
        let kind = self.word.kind();

        if let Some(wrong) = self.check_protocols(scope) {
            found.say(wrong);
            return None;
        }

        // Start from the fault with its default arguments. The file may set only these.
        let span = self.value.span();
        let mut fault = word.fault();
        let mut arguments = fault.arguments();
        // Leave out `disk` for a special form of a verb, because its name says what the disk keeps.
        if kind != kind.verb() {
            arguments.retain(|argument| !matches!(argument.value, ArgumentValue::Disk(_)));
        }

        let mut table = self.table(&arguments, found)?;
        let keys: Vec<&str> = arguments.iter().map(|argument| argument.key).collect();
        if let Some((key, _)) =
            table.iter().find(|(key, _)| !keys.contains(&key.get_ref().as_ref()))
        {
            found.say(super::guesses::parameter(key.span(), key.get_ref(), &keys));
            return None;
        }

        // Read all arguments before giving up, so that all errors are reported.
        let mut reader = Reader { word, scope, found, leap: None };
        let mut is_complete = true;
        for Argument { key, value, .. } in arguments {
            if let Some(written) = table.remove(key) {
                is_complete &= reader.read(key, value, written).is_some();
            } else if !value.is_optional() {
                let wrong = Draft::at(span.clone(), format!("`{key}` is missing"));
                reader.found.say(wrong.help(example(word)));
                is_complete = false;
            }
        }
        let leap = reader.leap;
        if !is_complete {
            return None;
        }

        // Keep the range of a clock jump apart, because a `Fault` can hold only one fixed jump.
        Some(match (fault, leap) {
            (Fault::ClockJump { nodes, .. }, Some(by)) => What::ClockJump { nodes, by },
            (fault, _) => What::Fixed(fault),
        })
    }

    /// Returns the error if some protocol cannot take this kind of fault.
    fn check_protocols(&self, scope: &NameScope<'_>) -> Option<Draft> {
        let kind = self.word.kind();
        if let Some(message) = refusal(scope.entries, kind) {
            return Some(Draft::at(self.key.clone(), message).help("remove this fault"));
        }

        // Only foreign code has files that a fault can damage.
        let Fault::Damage { .. } = self.word.fault() else { return None };
        let model = scope.entries.iter().find(|protocol| !protocol.info().is_foreign)?;
        let message =
            format!("{} stores records and not files, so it has no file to damage", model.name());
        Some(Draft::at(self.key.clone(), message).help(format!("write {}", kind.example())))
    }

    /// Returns the arguments as a table. Text or a list of names stands for the first one.
    fn table(self, arguments: &[Argument<'_>], found: &mut Diagnostics) -> Option<DeTable<'t>> {
        let name = self.name();
        let kind = self.word.kind();
        let Verb { word, key, value } = self;
        let span = value.span();
        let first = arguments[0].key;

        // The forms that can be read return early. All others give an error.
        let wrong = match value.get_ref() {
            DeValue::String(sides) if kind == FaultKind::OneWayCut && !sides.contains('>') => {
                Draft::at(span, "a one-way partition needs `>` between its sides")
                    .help("write cut = \"n1 > n2\": no message passes from n1 to n2")
            }
            DeValue::String(_) | DeValue::Array(_) => {
                return Some(DeTable::from_iter([(Spanned::new(key, first.into()), value)]));
            }
            DeValue::Table(_) => {
                let DeValue::Table(table) = value.into_inner() else { return None };
                return Some(table);
            }

            DeValue::Integer(number) if first == "nodes" && is_bare(arguments) => {
                Draft::at(span, "a node needs a name in quotes, not a number")
                    .fix(format!("\"n{number}\""), "")
            }
            other => {
                let wrong = format!("`{name}` needs text or a table, not {}", other.type_str());
                Draft::at(span, wrong).help(example(word))
            }
        };
        found.say(wrong);
        None
    }
}

fn example(word: fault::Verb) -> String {
    format!("write it like {}", word.example())
}

/// Reads the arguments of one fault.
struct Reader<'a, 'f> {
    word: fault::Verb,
    scope: &'a NameScope<'a>,
    found: &'f mut Diagnostics,
    /// How far a clock jumps. Each repetition of the fault draws it from this range.
    leap: Option<Leap>,
}

impl Reader<'_, '_> {
    /// Sets an argument to the value in the file, or reports what is wrong with it.
    fn read(&mut self, key: &str, value: ArgumentValue<'_>, written: Value<'_>) -> Option<()> {
        let scope = self.scope;
        match value {
            // These arguments name nodes or messages, which must exist.
            ArgumentValue::One(targets) | ArgumentValue::Some(targets) => {
                let nodes: Nodes = self.parse(written)?;
                *targets = scope.nodes(&nodes, self.found)?;
                self.fits(targets, nodes.0.span())?;
            }
            ArgumentValue::Others(targets) => {
                *targets = scope.nodes(&self.parse(written)?, self.found)?;
            }
            ArgumentValue::Sides(sides) => {
                *sides = scope.sides(&self.parse(written)?, self.found)?;
            }
            ArgumentValue::Links(links) => {
                *links = scope.links(&self.parse(written)?, self.found)?;
            }
            ArgumentValue::Kinds(kinds) => {
                *kinds = scope.kinds(self.parse(written)?, self.found)?;
            }

            // These are plain values, some with a limited range.
            ArgumentValue::Rate(rate, _) | ArgumentValue::Share(rate, _) => {
                *rate = self.parse(written)?;
            }
            ArgumentValue::Time(by, _) => *by = self.parse(written)?,
            ArgumentValue::Later(by) => *by = Some(self.parse(written)?),
            ArgumentValue::Factor(factor, _) => {
                let wrong = "this factor is out of range";
                *factor = self.number(key, written, limits::FACTOR, wrong)?;
            }
            ArgumentValue::Disk(disk) => *disk = self.parse(written)?,
            ArgumentValue::Jump(..) => self.leap = Some(self.parse(written)?),
            ArgumentValue::Drift(ppm) => {
                let wrong = "a clock can run at most 50% fast or slow";
                *ppm = self.number(key, written, limits::PPM, wrong)?;
            }

            // These are names from a list.
            ArgumentValue::Version(name) => {
                *name = Some(self.entry("versions", &scope.services.versions, written)?)
            }
            ArgumentValue::Action(name) => {
                *name = self.entry("actions", &scope.services.actions, written)?
            }
            ArgumentValue::Text(text, words) => {
                let word: Spanned<String> = self.parse(written)?;
                if !words.is_empty() && !words.contains(&word.get_ref().as_str()) {
                    self.found.say(unknown(word.span(), "value", word.get_ref(), words.to_vec()));
                    return None;
                }
                *text = Some(word.into_inner());
            }
            ArgumentValue::Lie(lie) => {
                let name: Spanned<String> = self.parse(written)?;
                known("Byzantine message", &name, &scope.lies, self.found)?;
                *lie = Some(name.into_inner());
            }
        }
        Some(())
    }

    /// A name in a table of the protocol's section.
    fn entry(&mut self, table: &str, names: &[String], written: Value<'_>) -> Option<String> {
        let name: Spanned<String> = self.parse(written)?;
        if names.contains(name.get_ref()) || self.scope.protocols.is_empty() {
            return Some(name.into_inner());
        }
        let wrong =
            format!("[{}.{table}] has no `{}`", self.scope.protocols, clip(name.get_ref(), 60));
        self.found.say(Draft::at(name.span(), wrong).help(match names {
            [] => "add it there under a name, and write this name here".to_owned(),
            _ => format!("add it there, or write one of {}", names.join(", ")),
        }));
        None
    }

    fn parse<'t, T: Deserialize<'t>>(&mut self, written: Value<'t>) -> Option<T> {
        let span = written.span();
        let wrong = match parse(written) {
            Ok(value) => return Some(value),
            Err(error) => explain(&error, span, &[]),
        };
        self.found.say(wrong.or_help(|| example(self.word)));
        None
    }

    fn number<'t, N: Deserialize<'t> + PartialOrd + Display>(
        &mut self,
        key: &str,
        written: Value<'t>,
        limits: RangeInclusive<N>,
        wrong: &str,
    ) -> Option<N> {
        let span = written.span();
        let number = self.parse(written)?;
        if limits.contains(&number) {
            return Some(number);
        }
        let (min, max) = limits.into_inner();
        let help = format!("`{key}` is a number from {min} to {max}");
        self.found.say(Draft::at(span, wrong).help(help));
        None
    }

    /// Checks that the fault can hit these targets. Clients have no disks, and some faults are about clients.
    fn fits(&mut self, targets: &Targets, span: Range<usize>) -> Option<()> {
        let is_client = |target: &Target| match target {
            Target::Clients => true,
            Target::Node(id) => id.is_client(),
            _ => false,
        };
        let kind = self.word.kind();
        let has_client = targets.iter().any(is_client);
        let disturbs = kind.verb().disturbs();

        // The tester is the node that runs an application's tests.
        let tester = self.scope.nodes.and_then(|nodes| self.scope.services.tester(nodes));
        let has_tester = tester.is_some_and(|node| targets.contains(&Target::Node(node)));

        // Report the first rule that the targets break.
        let wrong = if kind.is_of_connection() && (has_client || has_tester) {
            Draft::at(span, "this fault can hit only a message that a server sends")
                .help("name the server that responds")
        } else if has_tester {
            Draft::at(span, "only network faults can hit the node that runs the tests")
                .help("write cut = \"test | rest\"")
        } else if has_client && kind.is_for_servers() && !kind.is_crash() {
            Draft::at(span, "this fault affects nodes, not clients")
                .help("write `kill`, `crash` or `pause`")
        } else if has_client && matches!(disturbs, Disturbs::Disk | Disturbs::SyncedData) {
            Draft::at(span, "clients have no disk").help("name only nodes")
        } else if disturbs == Disturbs::Requests && !targets.iter().all(is_client) {
            let name = self.word.name();
            Draft::at(span, "this fault affects clients, not nodes")
                .help(format!("write {name} = \"c1\", or {name} = \"clients\" for all"))
        } else {
            return Some(());
        };
        self.found.say(wrong);
        None
    }
}
