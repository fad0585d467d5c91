//! The dimensions of a comparison: scenarios, protocols, variants, and each swept key.

use crate::run::Runner;

/// Its name, and the value of each contender.
pub(super) type Axis = (String, Vec<String>);

/// The axes that vary independently. The first one names the alternatives, and the others the conditions.
pub(super) fn of(runners: &[(String, Runner<'_>)]) -> Vec<Axis> {
    let axis = |name: &str, value: &dyn Fn(usize, &Runner<'_>) -> String| -> Axis {
        let values = runners.iter().enumerate().map(|(place, (_, runner))| value(place, runner));
        (name.to_owned(), values.collect())
    };
    let family = |runner: &Runner<'_>| runner.scenario.variant.clone().unwrap_or_default().family;

    // An option with named values, such as the form of an algorithm, is an alternative.
    let (options, conditions): (Vec<Axis>, Vec<Axis>) =
        swept(runners).into_iter().partition(|(key, values)| {
            runners.iter().any(|(_, runner)| key.starts_with(runner.entry().name()))
                && values[0].starts_with(char::is_alphabetic)
        });

    // The first of these that varies gives the columns: protocol, such an option, variant, scenario, other swept key.
    let mut all = vec![axis("protocol", &|_, runner| runner.entry().name().to_owned())];
    all.extend(options);
    all.push(axis("variant", &|_, runner| family(runner)));
    all.push(axis("scenario", &|place, _| file(runners, place)));
    all.extend(conditions);
    all.retain(|(_, values)| values.iter().any(|value| *value != values[0]));

    // An axis that follows from another adds nothing. But the scenario gives way only to the protocol, because the
    // variants of two files answer two questions.
    for name in ["protocol", "variant", "scenario"] {
        let Some((_, own)) = all.iter().find(|(key, _)| key == name) else { continue };
        let mut others =
            all.iter().filter(|(key, _)| key != name && (name != "scenario" || key == "protocol"));
        if others.any(|(_, values)| follows(own, values)) {
            all.retain(|(key, _)| key != name);
        }
    }
    all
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
fn file(runners: &[(String, Runner<'_>)], place: usize) -> String {
    let own = &runners[place].1;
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
        file.strip_suffix(&format!("+{}", own.entry().name())).filter(is_model).unwrap_or(file);

    let is_same = |runner: &Runner<'_>| {
        runner.name == own.name && runner.entry().name() == own.entry().name()
    };
    match runners[..place].iter().filter(|(_, runner)| is_same(runner)).count() {
        0 => file.to_owned(),
        copies => format!("{file}#{}", copies + 1),
    }
}
