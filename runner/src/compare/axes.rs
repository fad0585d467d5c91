//! The dimensions of a comparison: scenarios, protocols, variants, and each swept key.

use crate::run::Runner;

/// Its name, and the value of each contender.
pub(super) type Axis = (String, Vec<String>);

/// Returns the axes that vary independently. The first one names the alternatives, and the others the conditions.
pub(super) fn of(runners: &[(String, Runner<'_>)]) -> Vec<Axis> {
    let protocols = runners.iter().map(|(_, runner)| runner.protocol().name().to_owned());
    let variants = runners
        .iter()
        .map(|(_, runner)| runner.scenario.variant.clone().unwrap_or_default().family);
    let files = (0..runners.len()).map(|index| file(runners, index));
    let (options, conditions): (Vec<Axis>, Vec<Axis>) =
        swept(runners).into_iter().partition(|axis| is_named_option(axis, runners));

    // List the axes by rank, because the first one that varies gives the columns.
    let mut all: Vec<Axis> = vec![("protocol".to_owned(), protocols.collect())];
    all.extend(options);
    all.push(("variant".to_owned(), variants.collect()));
    all.push(("scenario".to_owned(), files.collect()));
    all.extend(conditions);
    all.retain(|(_, values)| values.iter().any(|value| *value != values[0]));

    for name in ["protocol", "variant", "scenario"] {
        if is_redundant(name, &all) {
            all.retain(|(key, _)| key != name);
        }
    }
    all
}

/// Whether a swept key is an option of a protocol with named values, such as the form of an algorithm.
fn is_named_option((key, values): &Axis, runners: &[(String, Runner<'_>)]) -> bool {
    runners.iter().any(|(_, runner)| key.starts_with(runner.protocol().name()))
        && values[0].starts_with(char::is_alphabetic)
}

/// Whether the axis with this name follows from another one, and so adds nothing.
fn is_redundant(name: &str, all: &[Axis]) -> bool {
    let Some((_, own)) = all.iter().find(|(key, _)| key == name) else { return false };

    // The scenario gives way only to the protocol, because the variants of two files answer two questions.
    let may_replace = |key: &str| if name == "scenario" { key == "protocol" } else { key != name };
    all.iter().any(|(key, values)| may_replace(key) && follows(own, values))
}

/// An axis for each swept key. A contender that does not sweep the key has an empty value.
fn swept(runners: &[(String, Runner<'_>)]) -> Vec<Axis> {
    let each = || runners.iter().map(|(_, runner)| &runner.scenario.keys.axes);
    let mut swept: Vec<Axis> = Vec::new();
    for (key, _) in each().flatten() {
        if swept.iter().all(|(known, _)| known != key) {
            let values = each().map(|axes| match axes.iter().find(|(own, _)| own == key) {
                Some((_, value)) => value.clone(),
                None => String::new(),
            });
            swept.push((key.clone(), values.collect()));
        }
    }
    swept
}

/// Whether the value on the other axis determines that on this one.
fn follows(own: &[String], other: &[String]) -> bool {
    (0..own.len()).all(|a| (0..a).all(|b| other[a] != other[b] || own[a] == own[b]))
}

/// The scenario without its variant. A copy gets a number.
fn file(runners: &[(String, Runner<'_>)], index: usize) -> String {
    let own = &runners[index].1;
    let file = own
        .scenario
        .variant
        .as_ref()
        .and(own.name.rsplit_once('@'))
        .map_or(&*own.name, |parts| parts.0);

    // `mine.toml+pbft` is the scenario of the model in `mine.toml`, with another protocol.
    let is_model = |name: &&str| {
        runners.iter().all(|(_, runner)| runner.name != *name || runner.external().is_none())
    };
    let file =
        file.strip_suffix(&format!("+{}", own.protocol().name())).filter(is_model).unwrap_or(file);

    let is_same = |runner: &Runner<'_>| {
        runner.name == own.name && runner.protocol().name() == own.protocol().name()
    };
    match runners[..index].iter().filter(|(_, runner)| is_same(runner)).count() {
        0 => file.to_owned(),
        copies => format!("{file}#{}", copies + 1),
    }
}
