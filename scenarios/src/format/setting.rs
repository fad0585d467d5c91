//! `KEY=VALUE`: changes one key in the text of a scenario. Failures store this text, so they need nothing else.

use crate::near::ABBREVIATED;
use std::str::FromStr;
use toml_edit::{DocumentMut, Item, Key, Value};

/// A key with its sections, and its new value.
#[derive(Clone, Debug)]
pub struct Setting {
    /// As it was typed.
    pub text: String,
    path: Vec<String>,
    value: Value,
}

impl FromStr for Setting {
    type Err = String;

    /// A value that is not TOML is a text, so that `duration=5s` needs no quotes.
    fn from_str(text: &str) -> Result<Setting, String> {
        const HELP: &str = "write KEY=VALUE, such as nodes=3 or network.loss=5%";
        let (key, value) =
            text.split_once('=').filter(|(_, value)| !value.trim().is_empty()).ok_or(HELP)?;
        let path = Key::parse(key.trim())
            .map_err(|_| HELP)?
            .iter()
            .map(|key| key.get().to_owned())
            .collect();

        let value = match value.trim().parse() {
            Ok(value) => value,
            Err(_) if value.trim().starts_with(['[', '{']) => {
                return Err(format!(
                    "the value is not TOML; its texts need quotes, as in '{key}=[\"text\"]'"
                ));
            }
            Err(_) => value.trim().into(),
        };
        Ok(Setting { text: text.to_owned(), path, value })
    }
}

/// Pairs of keys that set the same thing, with their section. A scenario can have only one of each pair.
const RIVALS: [(&str, [&str; 2]); 3] = [
    ("network", ["delay", "topology"]),
    ("clients", ["rate", "interval"]),
    ("server", ["journal", "file-system"]),
];

/// The sections whose values take the place of others.
const OVERRIDES: [&[&str]; 4] = [&["swarm"], &["swarm", "rare"], &["sweep"], &["variants", ANY]];

impl Setting {
    /// Whether nothing remains of an earlier setting after this one.
    pub fn replaces(&self, earlier: &Setting) -> bool {
        earlier.path.starts_with(&self.path) && earlier.text != self.text
            || self.rival().is_some_and(|rival| earlier.path.iter().take(2).eq(rival))
    }

    /// The key that must go if this one is set.
    fn rival(&self) -> Option<[&'static str; 2]> {
        let (section, keys) = RIVALS.iter().find(|(section, _)| *section == self.path[0])?;
        let own = keys.iter().position(|key| self.path.get(1).is_some_and(|own| own == key))?;
        Some([section, keys[1 - own]])
    }

    /// Returns the text of the scenario with this value, for all its seeds and variants.
    ///
    /// # Errors
    ///
    /// If the text is not TOML, or if it lacks an entry of a list that the key names.
    pub fn apply(&self, scenario: &str) -> Result<String, String> {
        let mut file: DocumentMut = scenario.parse().map_err(|why| format!("{why}"))?;

        // The section of a protocol may have its short or its full name.
        let mut path = Vec::from_iter(self.path.iter().map(String::as_str));
        let (short, full) = ABBREVIATED;
        let names =
            if [short, full].contains(&path[0]) { vec![short, full] } else { vec![path[0]] };

        // Remove all that would replace the new value, and a key that cannot stand beside it.
        for name in &names {
            for section in OVERRIDES {
                remove(file.as_item_mut(), &[section, &[name], &path[1..]].concat());
            }
        }
        if let Some(rival) = self.rival() {
            for section in OVERRIDES {
                remove(file.as_item_mut(), &[section, &rival].concat());
            }
            remove(file.as_item_mut(), &rival);
        }

        // Set the value under the name that the file has, or else under the full name.
        let full_name = &names[names.len() - 1];
        path[0] = names.iter().find(|name| file.contains_key(name)).unwrap_or(full_name);
        *Self::item_at(file.as_item_mut(), &path)? = Item::Value(self.value.clone());
        Ok(file.to_string())
    }

    /// Follows a path of keys and of positions in lists. Missing tables are created on the way.
    fn item_at<'i>(mut item: &'i mut Item, path: &[&str]) -> Result<&'i mut Item, String> {
        for key in path {
            // Clear a plain value, so that a table can take its place.
            let is_list = item.is_array() || item.is_array_of_tables();
            if !is_list && !item.is_table_like() {
                *item = Item::None;
            }

            let next = match key.parse::<usize>() {
                Ok(0) => None,
                Ok(number) => item.get_mut(number - 1),
                Err(_) => item.get_mut(*key),
            };
            item = next.ok_or_else(|| {
                format!("there is no entry `{key}`; lists count from 1, as in faults.1.at")
            })?;
        }
        Ok(item)
    }
}

/// Stands for each key of a section.
const ANY: &str = "*";

/// Removes a key, also from the tables of a list, and the sections that had only this key.
fn remove(item: &mut Item, path: &[&str]) {
    for index in 0..item.as_array().map_or(0, |list| list.len()) {
        remove(&mut item[index], path);
    }
    let (Some(table), [first, rest @ ..]) = (item.as_table_like_mut(), path) else { return };
    if *first == ANY {
        for (_, inner) in table.iter_mut() {
            remove(inner, rest);

            // An empty table of dotted keys is not written, and its variant would be lost.
            if inner.as_table_like().is_some_and(|keys| keys.is_empty()) {
                *inner = Item::Value(toml_edit::InlineTable::new().into());
            }
        }
    } else if let Some(inner) = table.get_mut(first) {
        remove(inner, rest);
        if rest.is_empty() || inner.as_table_like().is_some_and(|inner| inner.is_empty()) {
            table.remove(first);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_setting_wins_wherever_the_key_stands() {
        for (before, setting, after) in [
            ("nodes = 5", "nodes=3", "nodes = 3"),
            ("nodes = 5", "nodes.tolerate=2", "nodes.tolerate = 2"),
            ("[a]\nb = 1", "network.loss=5%", "a.b = 1\nnetwork.loss = '5%'"),
            ("[a]\nb = 1", "a={c = 2}", "a.c = 2"),
            ("[[faults]]\nat = '1s'", "faults.1.at=2s", "faults = [{ at = '2s' }]"),
            ("[[faults]]\nat = '1s'", "faults=[]", "faults = []"),
            ("[2pc]\na = 1", "two-phase-commit.a=2", "2pc.a = 2"),
            ("network.delay = '1ms'", "network.topology=x", "network.topology = 'x'"),
            ("swarm.clients.rate = [1]", "clients.interval=1s", "clients.interval = '1s'"),
            ("[sweep]\nnodes = [3, 5]", "nodes=7", "nodes = 7"),
            ("[variants.x]\na.b = 1\nc = 1", "a.b=2", "a.b = 2\nvariants.x.c = 1"),
            (
                "[swarm]\na = [{ b = 1, c = 1 }]\nrare.a.b = [5]",
                "a.b=2",
                "a.b = 2\nswarm.a = [{ c = 1 }]",
            ),
        ] {
            let changed = setting.parse::<Setting>().unwrap().apply(before).unwrap();
            assert_eq!(
                changed.parse::<toml::Table>().unwrap(),
                after.parse().unwrap(),
                "{setting}"
            );
        }
        assert!("faults.2.at=1s".parse::<Setting>().unwrap().apply("[[faults]]").is_err());
        assert!(["nodes", "=3", "a=", "a=[b]"].iter().all(|text| text.parse::<Setting>().is_err()));
    }
}
