//! The nodes that a fault affects: `"n1 leader"`, `"leader a-follower | rest"`, `"leader > rest"`.

use super::file::Chosen;
use super::problem::{Diagnostics, Draft, clip};
use super::value::{plain, suggestion};
use harness::{DynProtocol, Services};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, de};
use sim_core::NodeId;
use sim_core::fault::{Links, Sides, Target, Targets};
use sim_core::topology::{TOPOLOGIES, Topology};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;
use toml::Spanned;

/// Targets that every protocol has.
pub(super) const SHAPES: [(&str, Target); 7] = [
    ("random", Target::Random),
    ("rest", Target::Rest),
    ("all", Target::All),
    ("clients", Target::Clients),
    ("majority", Target::Majority),
    ("minority", Target::Minority),
    ("doer", Target::Doer),
];

/// Signs that people write between two sides instead of `|` and `>`, and whether each means one direction only. A
/// sign comes before the shorter ones that it contains.
const OTHER_SIGNS: [(&str, bool); 14] = [
    ("<->", false),
    ("<=>", false),
    ("<>", false),
    ("↔", false),
    ("-->", true),
    ("->", true),
    ("=>", true),
    ("→", true),
    (" to ", true),
    (" and ", false),
    ("--", false),
    ("-", false),
    ("/", false),
    (":", false),
];

/// Text that names nodes. It is looked up later, when the protocol is known.
#[derive(Clone, Debug)]
pub(super) struct Nodes(pub(super) Spanned<Words>);

/// The names. A list of them means the same as one text with spaces between them.
#[derive(Clone, Debug, Default)]
pub(super) struct Words {
    text: String,
    /// For a list: where each item begins in `text`, and its place in the file.
    items: Vec<(usize, Range<usize>)>,
}

/// The names that faults of one scenario may use, and the places that help to explain an unknown one.
pub(super) struct NameScope<'t> {
    /// The text of the file.
    pub(super) text: &'t str,
    /// The smallest number of nodes that a seed may draw, if it is known.
    pub(super) nodes: Option<u32>,
    /// The place of `nodes` in the file.
    pub(super) nodes_at: Option<Range<usize>>,
    /// The number of clients.
    pub(super) clients: u32,
    /// The topology of the network.
    pub(super) topology: Option<sim_core::sites::Sites>,
    pub(super) built_in: Option<&'static Topology>,
    /// The roles that every protocol of the scenario has.
    pub(super) roles: BTreeMap<String, Target>,
    /// Roles that only some of them have, each with a protocol that lacks it.
    pub(super) foreign: BTreeMap<String, String>,
    /// The protocols, for messages. Empty if none of them is known: then any word may be a role.
    pub(super) protocols: String,
    /// The entries of the protocols.
    pub(super) entries: &'t [&'t dyn DynProtocol],
    /// The names in the options of real servers.
    pub(super) services: &'t Services,
    /// The services that every model of the scenario has.
    pub(super) hosted: Vec<String>,
    /// The kinds of message that the protocols of the scenario have.
    pub(super) kinds: Vec<String>,
    /// The false messages that their Byzantine nodes can send.
    pub(super) lies: Vec<String>,
    /// Whether the fault waits for an event, so that `doer` has a meaning.
    pub(super) waits: bool,
    /// Names that earlier faults gave with `as`.
    pub(super) named: BTreeMap<String, Range<usize>>,
    /// The ids of the faults that gave them.
    pub(super) givers: BTreeMap<String, u32>,
    /// Names that any fault of the file gives.
    pub(super) names: BTreeSet<String>,
}

impl NameScope<'_> {
    /// Lets faults name the services that all these protocols have.
    pub(super) fn add_services(&mut self, subjects: &[Chosen]) {
        for (index, (protocol, options)) in subjects.iter().enumerate() {
            let hosts = crate::services::hosts(*protocol, options, *protocol.info().sizes.start());
            if index == 0 {
                self.hosted.extend(hosts.iter().map(|(name, _)| name.clone()));
            }
            self.hosted.retain(|name| hosts.iter().any(|(own, _)| own == name));
        }
        if let Some(sites) = &self.topology {
            self.hosted.retain(|name| !sites.names.contains(name));
        }

        // If the options have errors, their services are unknown, and any word may be one.
        let lists_services = |protocol: &&dyn DynProtocol| {
            let defaults = protocol.format().read_options(super::value::nothing());
            defaults.is_ok_and(|options| {
                !protocol.contract(&options).hosts(*protocol.info().sizes.start()).is_empty()
            })
        };
        if subjects.len() < self.entries.len() && self.entries.iter().any(lists_services) {
            self.protocols.clear();
        }
    }

    /// A list of nodes.
    pub(super) fn nodes(&self, nodes: &Nodes, found: &mut Diagnostics) -> Option<Targets> {
        let place = Place::of(nodes, self.text);
        let text = nodes.0.get_ref().text.as_str();
        if self.two_sides(text).is_some() {
            let wrong = Draft::at(place.whole, "the names of nodes need spaces between them");
            found.say(wrong.help("name each node, as in \"n1 n2 n3\""));
            return None;
        }
        if let Some(sign) = text.find(['|', '>']) {
            let wrong = "this fault affects nodes and not links, so it takes no `|` or `>`";
            let all = text.replace(['|', '>'], " ").replace("rest", "");
            let all = all.split_whitespace().collect::<Vec<_>>().join(" ");
            let wrong = Draft::at(place.span(sign, 1), wrong);
            found.say(wrong.help(format!("name only the nodes: \"{all}\"")));
            return None;
        }
        self.list(text, 0, &place, false, found)
    }

    /// Reads the sides of a cut: two or more with `|` between them, or two with `>` for one direction.
    pub(super) fn sides(&self, nodes: &Nodes, found: &mut Diagnostics) -> Option<Sides> {
        let place = Place::of(nodes, self.text);
        let Words { text, items } = nodes.0.get_ref();
        let one_way = text.contains('>');
        let whole = if items.len() > 1 { place.whole.clone() } else { place.span(0, text.len()) };

        if let Some((left, right, _)) = self.two_sides(text) {
            let wrong = Draft::at(whole, "two sides need `|` or `>` between them");
            let wrong = wrong.fix(format!("{left} | {right}"), "for both directions");
            found.say(wrong.fix(format!("{left} > {right}"), "for one"));
            return None;
        }

        if one_way && (text.contains('|') || text.matches('>').count() > 1) {
            let wrong = Draft::at(whole, "a one-way partition has exactly two sides");
            found.say(wrong.help("write \"A > B\", and another fault for each other direction"));
            return None;
        }

        if !text.contains(['|', '>']) {
            found.say(only_one_side(nodes.0.get_ref(), whole));
            return None;
        }

        // Read all sides before giving up, so that all wrong names are reported.
        let mut groups = Vec::new();
        let mut start = 0;
        for side in text.split(['|', '>']) {
            groups.push(self.list(side, start, &place, true, found));
            if found.full() {
                return None;
            }
            start += side.len() + 1;
        }
        let groups = groups.into_iter().collect::<Option<Vec<Targets>>>()?;

        if groups.iter().filter(|group| group.contains(&Target::Rest)).count() > 1 {
            let wrong = "`rest` is on two sides, but it means all nodes that no other side names";
            found.say(Draft::at(whole, wrong).help("write it on one side only"));
            return None;
        }
        Some(Sides { groups, one_way })
    }

    /// Links: all, those of some nodes, or those between sides.
    pub(super) fn links(&self, nodes: &Nodes, found: &mut Diagnostics) -> Option<Links> {
        let text = nodes.0.get_ref().text.as_str();
        if plain(text) == "all" {
            return Some(Links::All);
        }
        if text.contains(['|', '>']) || self.two_sides(text).is_some() {
            return self.sides(nodes, found).map(Links::Between);
        }
        self.nodes(nodes, found).map(Links::Of)
    }

    /// Splits a text that is invalid only because of the sign between its sides, such as `n1-n2` or `n1->n2`. Also
    /// returns whether the sign means one direction.
    pub(super) fn two_sides<'s>(&self, text: &'s str) -> Option<(&'s str, &'s str, bool)> {
        let is_side = |side: &str| {
            let names = Self::split_names(side);
            !names.is_empty() && names.iter().all(|(_, name)| self.targets_of(name, true).is_ok())
        };
        if text.len() > 60 || text.split(['|', '>']).all(is_side) {
            return None;
        }

        // Names can contain `-` too, so try each place of a sign.
        OTHER_SIGNS.iter().find_map(|(sign, is_one_way)| {
            let mut splits =
                text.match_indices(sign).map(|(at, _)| (&text[..at], &text[at + sign.len()..]));
            let (left, right) = splits.find(|(left, right)| is_side(left) && is_side(right))?;
            Some((left.trim(), right.trim(), *is_one_way))
        })
    }

    /// Kinds of message.
    pub(super) fn kinds(
        &self,
        kinds: Vec<Spanned<String>>,
        found: &mut Diagnostics,
    ) -> Option<Vec<String>> {
        let are_declared =
            !self.entries.iter().any(|protocol| protocol.info().has_undeclared_kinds());
        for kind in kinds.iter().filter(|_| are_declared) {
            known("message kind", kind, &self.kinds, found)?;
        }
        Some(kinds.into_iter().map(Spanned::into_inner).collect())
    }

    /// Reads the names on one side, which begins at byte `start` of the whole text. Spaces or commas separate them.
    fn list(
        &self,
        side: &str,
        start: usize,
        place: &Place<'_>,
        has_other: bool,
        found: &mut Diagnostics,
    ) -> Option<Targets> {
        // Go on after a wrong name, so that the others are checked too.
        let mut targets = Vec::new();
        let mut has_error = false;
        for (offset, word) in Self::split_names(side) {
            match self.targets_of(word, has_other) {
                Ok(named) => targets.extend(named),
                Err(wrong) => {
                    found.say(wrong.relocate(place.span(start + offset, word.len())));
                    has_error = true;
                }
            }
            if found.full() {
                return None;
            }
        }
        if has_error {
            return None;
        }

        if targets.is_empty() {
            let (message, help) = if has_other {
                (
                    "this side of the partition is empty",
                    "name nodes on both sides: \"leader | rest\"",
                )
            } else {
                ("no node is named here", "name nodes: \"n1 leader\"")
            };
            found.say(Draft::at(place.span(start, side.len()), message).help(help));
            return None;
        }
        Some(targets)
    }

    /// Splits a text at spaces and commas. Returns each name with the byte at which it starts.
    fn split_names(text: &str) -> Vec<(usize, &str)> {
        let is_separator = |letter: char| letter.is_whitespace() || letter == ',';
        let mut names = Vec::new();
        let mut offset = 0;
        for part in text.split_inclusive(is_separator) {
            let name = part.trim_end_matches(is_separator);
            if !name.is_empty() {
                names.push((offset, name));
            }
            offset += part.len();
        }
        names
    }

    /// Looks a name up as one target, or else as a group. Stored scenarios can have a group with the name of a role or
    /// of a fault, so groups come last.
    fn targets_of(&self, word: &str, has_other: bool) -> Result<Targets, Draft> {
        match self.word(word, has_other) {
            Ok(target) => Ok(vec![target]),
            Err(wrong) => self.group(word).ok_or(wrong),
        }
    }

    /// The nodes of a service, or one of them.
    fn group(&self, word: &str) -> Option<Targets> {
        let group = self.services.groups.iter().find(|(name, _)| plain(name) == plain(word));
        let nodes = group
            .map(|(_, nodes)| nodes.clone())
            .or_else(|| Some(vec![NodeId::labelled(word)?]))?;
        Some(nodes.into_iter().map(Target::Node).collect())
    }

    /// Returns the target that one name stands for. `has_other` says whether the fault has another side. The caller
    /// fills in the place of an error.
    fn word(&self, written: &str, has_other: bool) -> Result<Target, Draft> {
        let wrong = |message: String| Draft::at(0..0, message);
        let word = plain(written);
        let word = word.as_str();

        // Two words have a meaning only in some faults.
        if word == "rest" && !has_other {
            let message = "`rest` means all nodes that no other side names, and there are no sides";
            return Err(wrong(message.into()).help("write `all`, or two sides: \"leader | rest\""));
        }
        if word == "doer" && !self.waits {
            let message = "`doer` means the node of the event in `on`, and this fault has no `on`";
            return Err(wrong(message.into()).help("add on = \"leads\", or name the node"));
        }

        // Fixed words and numbered names come first.
        if let Some((_, target)) = SHAPES.iter().find(|(name, _)| *name == word) {
            return Ok(target.clone());
        }
        if let Some(number) = numbered(word, 'n') {
            return self.node(word, number);
        }
        if let Some(number) = numbered(word, 'c') {
            return match number {
                Some(n) if (1..=self.clients).contains(&n) => {
                    Ok(Target::Node(NodeId::client(n - 1)))
                }
                _ => Err(wrong(format!("there is no client `{}`", clip(word, 60)))
                    .help(range_help("clients", 'c', self.clients))),
            };
        }

        self.declared_name(written, word)
    }

    /// Returns the target of a name that the scenario or its protocols declare. `word` is its plain spelling.
    fn declared_name(&self, written: &str, word: &str) -> Result<Target, Draft> {
        let wrong = |message: String| Draft::at(0..0, message);

        // The names that earlier faults have given come first, and then the roles of the protocol.
        if self.named.contains_key(word) {
            return Ok(Target::Named(word.to_string()));
        }
        if let Some(target) = self.roles.get(word) {
            return Ok(target.clone());
        }

        // Then come sites and services, whose names must be unambiguous.
        let sites =
            Vec::from_iter(self.topology.iter().flat_map(|sites| &sites.names).map(String::as_str));
        if self.names.contains(word) && sites.contains(&word) {
            return Err(wrong(format!("`{word}` is a site, and also the name of a fault"))
                .help(format!("choose another name in as = \"{word}\"")));
        }
        if let Some(index) = sites.iter().position(|site| *site == word) {
            return self.site(word, index as u32);
        }
        match self.hosted.iter().filter(|name| *name == word).count() {
            0 => {}
            1 => return Ok(Target::Site(word.to_owned())),
            _ => {
                return Err(wrong(format!("`{word}` matches several services"))
                    .help("spell a service in the same way in all steps, or rename one"));
            }
        }

        if self.names.contains(word) {
            return Err(wrong(format!("only a later fault has the name `{word}`"))
                .help(format!("move the fault with as = \"{word}\" above this one")));
        }

        // If the protocols or their services are unknown because of another error, any word may be right.
        if self.protocols.is_empty() {
            return Ok(Target::Named(word.to_string()));
        }
        Err(self.unknown_word(written, word, &sites))
    }

    /// Returns the error for a name that stands for no target. `word` is its plain spelling.
    fn unknown_word(&self, written: &str, word: &str, sites: &[&str]) -> Draft {
        let wrong = |message: String| Draft::at(0..0, message);

        // The word may be a role of only some protocols, or a role without its article.
        if let Some(protocol) = self.foreign.get(word) {
            let all = &self.protocols;
            return wrong(format!("`{word}` does not mean the same nodes in {all}"))
                .help(format!("{protocol} does not have this role, or uses it for other nodes"));
        }
        let single = format!("a-{word}");
        let all = format!("{word}s");
        if self.roles.contains_key(&single) && self.roles.contains_key(&all) {
            return wrong(format!("`{word}` may mean one node or all of them"))
                .fix(single, "for one of them")
                .fix(all, "for all");
        }

        // It may be a numbered node in another notation, such as `node1` or `1`.
        if let Some(node) = self.usual_node(word) {
            return wrong(format!("there is no node `{}`", clip(written, 60))).fix(node, "");
        }

        // Otherwise, suggest the nearest of all known names, and list the services if the suggestion does not.
        let mut help = suggestion(word, &self.known_names(sites));
        if self.hosted.iter().any(|name| !help.contains(name)) {
            let services = sim_core::words::join(&self.hosted);
            help = format!("the services are {services}; {help}");
        }

        let kinds = if !self.services.groups.is_empty() || !self.hosted.is_empty() {
            "node, role or service"
        } else if sites.is_empty() {
            "node or role"
        } else {
            "node, role or site"
        };
        let message = format!("{} has no {kinds} `{}`", self.protocols, clip(written, 60));
        self.site_elsewhere(word).unwrap_or_else(|| wrong(message).help(help))
    }

    /// Returns `n1` for `node1` or `1`, if that node exists and the word has no meaning of its own.
    pub(super) fn usual_node(&self, word: &str) -> Option<String> {
        let prefix = word.trim_end_matches(|letter: char| letter.is_ascii_digit());
        let node = format!("n{}", &word[prefix.len()..]);
        let is_other_notation = ["", "n", "node", "server"].contains(&prefix.trim_end_matches('-'))
            && !self.known_names(&[]).contains(&word);
        (is_other_notation && self.node(&node, numbered(&node, 'n')?).is_ok()).then_some(node)
    }

    /// Lists all names of targets, for suggestions.
    fn known_names<'n>(&'n self, sites: &[&'n str]) -> Vec<&'n str> {
        let groups = self.services.groups.iter().map(|(name, _)| name);
        let labels = self.services.labels.iter().map(|(_, label)| label);
        let declared = BTreeSet::from_iter(groups.chain(labels))
            .into_iter()
            .chain(&self.hosted)
            .chain(self.roles.keys())
            .chain(self.named.keys())
            .map(String::as_str);
        let shapes = SHAPES.iter().map(|(name, _)| *name);
        sites.iter().copied().chain(declared).chain(shapes).collect()
    }

    /// The site at this index in the topology, from 0. It must have a node in every run.
    fn site(&self, word: &str, index: u32) -> Result<Target, Draft> {
        // One of the scenario's own sites may have only clients, or be used by another variant.
        match self.nodes.filter(|nodes| *nodes <= index && self.built_in.is_some()) {
            None => Ok(Target::Site(word.to_owned())),
            Some(nodes) => Err(Draft::at(0..0, format!("no node is at the site `{word}`"))
                .also(self.nodes_at.clone(), format!("{nodes} nodes"))
                .help(format!(
                    "nodes are assigned to the sites round-robin, so use at least {} nodes",
                    index + 1
                ))),
        }
    }

    /// The error for a site of another topology.
    fn site_elsewhere(&self, word: &str) -> Option<Draft> {
        let other = TOPOLOGIES.iter().find(|topology| topology.sites.contains(&word))?;
        let (message, help) = match self.built_in {
            None if self.topology.is_some() => return None,
            Some(own) => (
                format!("the topology `{}` has no site `{word}`", own.name),
                format!(
                    "choose from {}, or write topology = \"{}\"",
                    own.sites.join(", "),
                    other.name
                ),
            ),
            None => (
                format!("`{word}` is a site, but the network has no topology"),
                format!("write topology = \"{}\" in [network]", other.name),
            ),
        };
        Some(Draft::at(0..0, message).help(help))
    }

    fn node(&self, word: &str, number: Option<u32>) -> Result<Target, Draft> {
        // If the number of nodes is missing or wrong, only that is reported.
        let nodes = self.nodes.unwrap_or(u32::MAX);
        match number.and_then(NodeId::numbered) {
            Some(node) if node.0 < nodes => Ok(Target::Node(node)),
            _ => Err(Draft::at(0..0, format!("there is no node `{}`", clip(word, 60)))
                .also(self.nodes_at.clone(), format!("{nodes} nodes"))
                .help(range_help("nodes", 'n', nodes))),
        }
    }

    /// Why `as` may not give this name, if it may not.
    pub(super) fn reserved(&self, name: &str) -> Option<String> {
        let letters = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        if name.is_empty() || !name.chars().all(letters) {
            return Some("use lowercase letters, digits and hyphens".into());
        }
        let taken = SHAPES.iter().any(|(shape, _)| *shape == name)
            || self.roles.contains_key(name) && !FREE_ROLES.contains(&name)
            || NodeId::labelled(name).is_some()
            || numbered(name, 'n').is_some()
            || numbered(name, 'c').is_some();
        taken.then(|| format!("`{name}` already has a meaning; choose another name"))
    }
}

/// Some protocols gained these roles after stored scenarios could use the words in `as`. Such a name hides the role.
const FREE_ROLES: [&str; 3] = ["a-follower", "followers", "candidate"];

pub(super) fn range_help(what: &str, letter: char, count: u32) -> String {
    let first = if letter == 'n' { sim_core::id::first_node() } else { 1 };
    match count {
        0 => format!("the scenario has no {what}"),
        1 => format!("{letter}{first} is the only one"),
        count => format!("the {what} are {letter}{first} to {letter}{}", count - 1 + first),
    }
}

/// The number in `n12`; `Some(None)` if it is too large for any node.
pub fn numbered(word: &str, letter: char) -> Option<Option<u32>> {
    let digits = word.strip_prefix(letter)?;
    let number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    // More than any scenario has, and small enough for an address.
    number.then(|| digits.parse().ok().filter(|n| *n <= 100_000_000))
}

/// Finds the place in the file for a part of the names.
struct Place<'a> {
    file: &'a str,
    whole: Range<usize>,
    words: &'a Words,
}

impl<'a> Place<'a> {
    fn of(nodes: &'a Nodes, file: &'a str) -> Place<'a> {
        Place { file, whole: nodes.0.span(), words: nodes.0.get_ref() }
    }

    /// The place of `length` bytes from `start`. Text with escapes is marked as a whole.
    fn span(&self, start: usize, length: usize) -> Range<usize> {
        let item = self.words.items.iter().rfind(|(first, _)| *first <= start);
        let (first, whole) = item.map_or((0, &self.whole), |(first, whole)| (*first, whole));
        let written = self.file.get(whole.clone()).unwrap_or("");
        let quotes =
            if written.starts_with("\"\"\"") || written.starts_with("'''") { 3 } else { 1 };
        let from = quotes + start - first;
        let same = written.get(from..from + length) == self.words.text.get(start..start + length);
        if same && !written.contains('\\') {
            whole.start + from..whole.start + from + length
        } else {
            whole.clone()
        }
    }
}

/// The error for a cut without `|` or `>`, with the cuts that the user may have meant.
fn only_one_side(Words { text, items }: &Words, at: Range<usize>) -> Draft {
    let wrong = Draft::at(at, "a partition needs at least two sides");
    let side = clip(text.trim(), 60);
    if items.len() < 2 {
        // Two names may be meant as the two sides.
        if let [(_, left), (_, right)] = NameScope::split_names(&side)[..] {
            let wrong = wrong.fix(format!("{left} | {right}"), "");
            return if right == "rest" {
                wrong
            } else {
                wrong.fix(format!("{side} | rest"), "to keep them together")
            };
        }
        return wrong
            .fix(format!("{side} | rest"), "")
            .fix(format!("{side} > rest"), "to cut one direction only");
    }

    // The items of a list may be meant as the sides. In the text, one space follows each of them.
    let next_starts = items.iter().map(|(start, _)| *start).skip(1).chain([text.len() + 1]);
    let sides = items.iter().zip(next_starts).map(|((start, _), next)| &text[*start..next - 1]);
    let apart = sides.collect::<Vec<_>>().join(" | ");
    wrong.fix(clip(&apart, 60), "").fix(format!("{side} | rest"), "to keep them together")
}

impl<'de> Deserialize<'de> for Nodes {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Nodes, D::Error> {
        Spanned::<Words>::deserialize(d).map(Nodes)
    }
}

impl<'de> Deserialize<'de> for Words {
    /// Reads one text, or a list of them. A list is joined with spaces, and keeps the place of each item for errors.
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Words, D::Error> {
        struct Text;
        impl<'de> de::Visitor<'de> for Text {
            type Value = Words;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("nodes such as \"n3\", \"leader\" or \"n1 n2 | rest\"")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<Words, E> {
                Ok(Words { text: text.to_string(), items: Vec::new() })
            }

            fn visit_seq<A: de::SeqAccess<'de>>(self, mut list: A) -> Result<Words, A::Error> {
                let mut words = Words::default();
                while let Some(item) = list.next_element::<Spanned<Words>>()? {
                    if !words.items.is_empty() {
                        words.text.push(' ');
                    }
                    words.items.push((words.text.len(), item.span()));
                    words.text.push_str(&item.get_ref().text);
                }
                Ok(words)
            }

            fn visit_i64<E: de::Error>(self, number: i64) -> Result<Words, E> {
                Err(E::custom(format!(
                    "a node needs a name in quotes, not a number; write \"n{number}\""
                )))
            }
        }

        d.deserialize_any(Text)
    }
}

impl JsonSchema for Nodes {
    fn schema_name() -> Cow<'static, str> {
        "Nodes".into()
    }
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": ["string", "array"],
            "title": "nodes",
            "description": "Names of nodes, with spaces between them: a node (n1), a client (c1), a role \
                (leader), a site, a service, a name given with `as`, or one of random, rest, \
                all, clients, majority, minority and doer (the node of the event in `on`). `A | \
                B` means the links between two sides, and `A > B` only those from A to B.",
            "pattern": r"^[A-Za-z0-9_ ,|>-]+$",
            "items": { "type": "string" },
            "examples": ["leader", "n3", "a-follower", "leader a-follower | rest", "leader > rest"]
        })
    }
}

/// Whether a protocol of the scenario has this kind of message or this lie.
pub(super) fn known(
    what: &str,
    word: &Spanned<String>,
    words: &[String],
    found: &mut Diagnostics,
) -> Option<()> {
    if words.contains(word.get_ref()) {
        return Some(());
    }
    let message = format!("there is no {what} `{}`", clip(word.get_ref(), 60));
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let wrong = Draft::at(word.span(), message);
    found.say(match words.is_empty() {
        true => wrong.help(format!("no protocol of this scenario has a {what}")),
        false => wrong.help(suggestion(word.get_ref(), &words)),
    });
    None
}
