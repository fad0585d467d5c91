//! Faults of single messages and exact requests of clients, which a file lists instead of leaving them to the seed.
//!
//! ```toml
//! messages   = [{ link = "n1 > n2", at = "1.2s", lose = true }]
//! operations = [{ at = "1.2s", client = "c1", do = "put x 1" }]
//! ```

use super::file::Nodes;
use super::limits;
use super::problem::{Diagnostics, Draft, clip};
use super::scenario::Clients;
use super::target::{numbered, range_help};
use super::value::{Value, parse, section};
use harness::DynProtocol;
use schemars::JsonSchema;
use serde::Deserialize;
use sim_core::fault::{Disturbance, Trouble};
use sim_core::settings::Transport;
use sim_core::{NodeId, ScriptedOperation, Span, Time};
use std::ops::Range;
use toml::Spanned;
use toml::de::DeValue;

/// A fault that hits a single message.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub(super) struct MessageLine {
    /// The sender and the receiver of the message, such as `n1 > n2`. Each is a node or a client.
    #[schemars(with = "String", regex(pattern = r"^\s*[nc][0-9]+\s*>\s*[nc][0-9]+\s*$"))]
    link: Option<Spanned<String>>,
    /// The fault hits the first message on the link at or after this time.
    #[schemars(with = "Time")]
    at: Option<Spanned<Time>>,
    /// Which message the fault hits, counted from the time `at`: 2 means the second. Default: `1`.
    #[schemars(with = "Option<u32>", range(min = 1))]
    nth: Option<Spanned<u32>>,
    /// The message is lost. With `transport = "stream"`, it is retransmitted.
    #[schemars(with = "Option<bool>")]
    lose: Option<Spanned<bool>>,
    /// The message is corrupted on its way, and the receiver's checksum detects that.
    #[schemars(with = "Option<bool>")]
    damage: Option<Spanned<bool>>,
    /// The message arrives this much later.
    #[schemars(with = "Option<Span>")]
    late: Option<Spanned<Span>>,
    /// The message is held back for this long, so later messages can overtake it.
    #[schemars(with = "Option<Span>")]
    held_back: Option<Spanned<Span>>,
    /// The message arrives a second time, this long after the first.
    #[schemars(with = "Option<Span>")]
    again: Option<Spanned<Span>>,
    /// The message arrives a second time, as with `again`, but the copy counts as a delayed message too.
    #[schemars(with = "Option<Span>")]
    stale: Option<Spanned<Span>>,
}

/// A scripted request of a client.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub(super) struct OperationLine {
    /// When the client sends the request. If it is still waiting for an earlier response, it sends the request
    /// afterwards.
    #[schemars(with = "Time")]
    at: Option<Spanned<Time>>,
    /// The client that sends the request, such as `c2`. Default: `"c1"`.
    #[schemars(with = "Option<String>", regex(pattern = r"^c[0-9]+$"))]
    client: Option<Spanned<String>>,
    /// The request, such as `put x 1`. With `put x 1 @ n2`, the client sends it to n2 first.
    #[serde(rename = "do")]
    #[schemars(with = "String")]
    what: Option<Spanned<String>>,
    /// The state of the client's random generator, as 16 hexadecimal digits. `splitbrain shrink` writes it so that the
    /// client repeats its choices; leave it out of your own files.
    #[schemars(with = "Option<String>", regex(pattern = r"^[0-9a-f]{16}$"))]
    draws: Option<Spanned<String>>,
}

/// The rest of the scenario, which lines are checked against.
pub(super) struct Around<'a> {
    pub(super) nodes: Option<&'a Nodes>,
    pub(super) clients: &'a Clients,
    pub(super) subjects: &'a [super::file::Chosen],
    pub(super) transport: Transport,
    pub(super) protocols: &'a [&'a dyn DynProtocol],
}

impl Around<'_> {
    /// `messages = […]`.
    pub(super) fn messages(
        &self,
        list: (Range<usize>, Value<'_>),
        found: &mut Diagnostics,
    ) -> Vec<Disturbance> {
        let check = |line, span, found: &mut _| self.message(line, span, found);
        lines("messages", list, limits::MESSAGES, check, found).unwrap_or_default()
    }

    /// Checks one entry of `messages`.
    fn message(
        &self,
        line: MessageLine,
        span: Range<usize>,
        found: &mut Diagnostics,
    ) -> Option<Disturbance> {
        let what = self.trouble(&line, &span, found);
        let (Some(link), Some(at)) = (line.link, line.at) else {
            let wrong = Draft::at(span, "this entry does not say which message it hits");
            let help = "add link = \"n1 > n2\", at = \"1.2s\" for the first message from 1.2s on";
            found.say(wrong.help(help));
            return None;
        };

        let (from, to) = self.link(&link, found)?;
        let nth = line.nth.as_ref().map_or(1, |nth| *nth.get_ref());
        if let Some(nth) = line.nth.filter(|nth| *nth.get_ref() == 0) {
            let wrong = Draft::at(nth.span(), "messages are counted from 1");
            found.say(wrong.fix("1", "for the first message from this time on"));
            return None;
        }
        Some(Disturbance { from, to, at: at.into_inner(), nth, what: what? })
    }

    fn link(&self, link: &Spanned<String>, found: &mut Diagnostics) -> Option<(NodeId, NodeId)> {
        let Some((from, to)) = link.get_ref().split_once('>') else {
            let wrong =
                Draft::at(link.span(), "a link needs `>` between its sender and its receiver");
            found.say(wrong.help("write link = \"n1 > n2\""));
            return None;
        };
        let from = from.trim();
        let to = to.trim();
        let ids = (self.address(from, link, found), self.address(to, link, found));
        if from == to {
            let wrong =
                Draft::at(link.span(), "a message from a node to itself does not use the network");
            found.say(wrong.help("write two different names: link = \"n1 > n2\""));
        }
        Some((ids.0?, ids.1?))
    }

    /// Looks up the node or the client at one end of a link.
    fn address(
        &self,
        word: &str,
        link: &Spanned<String>,
        found: &mut Diagnostics,
    ) -> Option<NodeId> {
        if let Some(node) = NodeId::labelled(word) {
            return Some(node);
        }

        // A numbered node must exist in the smallest cluster that a seed can draw.
        let shown = clip(word, 60);
        let wrong = if let Some(number) = numbered(word, 'n') {
            let nodes = self.nodes.map_or(u32::MAX, |nodes| nodes.min);
            if let Some(node) = number.and_then(NodeId::numbered)
                && node.0 < nodes
            {
                return Some(node);
            }
            Draft::at(link.span(), format!("there is no node `{shown}`"))
                .also(self.nodes.map(|nodes| nodes.span.clone()), format!("{nodes} nodes"))
                .help(range_help("nodes", 'n', nodes))
        } else if let Some(number) = numbered(word, 'c') {
            let clients = self.clients.count;
            if let Some(number) = number
                && (1..=clients).contains(&number)
            {
                return Some(NodeId::client(number - 1));
            }
            Draft::at(link.span(), format!("there is no client `{shown}`"))
                .help(range_help("clients", 'c', clients))
        } else {
            Draft::at(link.span(), format!("`{shown}` is not a node or a client"))
                .help("write link = \"n1 > n2\" or link = \"c1 > n2\"")
        };
        found.say(wrong);
        None
    }

    /// Reads what happens to the message, which must be exactly one thing.
    fn trouble(
        &self,
        line: &MessageLine,
        span: &Range<usize>,
        found: &mut Diagnostics,
    ) -> Option<Trouble> {
        let mut written = TroubleKey::all_of(line).into_iter();
        let Some(TroubleKey { name: first, at, trouble, happens }) = written.next() else {
            let wrong =
                Draft::at(span.clone(), "this entry does not say what happens to the message");
            found.say(wrong.help(
                "add one of lose = true, damage = true, late = \"5ms\", held-back = \"5ms\", \
                 again = \"5ms\" or stale = \"5ms\"",
            ));
            return None;
        };
        if let Some(second) = written.next() {
            let message = format!("one table cannot have both `{first}` and `{}`", second.name);
            let wrong = Draft::at(second.at, message).also(Some(at), "the first");
            found.say(wrong.help("write two tables for the same message"));
            return None;
        }

        if !happens {
            let wrong = Draft::at(at, "`false` means that nothing happens to the message");
            found.say(wrong.help("write `true`, or remove the whole table"));
            return None;
        }

        let changes_order =
            matches!(trouble, Trouble::Again(_) | Trouble::Stale(_) | Trouble::HeldBack(_));
        if changes_order && self.transport == Transport::Stream {
            let wrong = Draft::at(at, "a stream transport never duplicates or reorders messages");
            found.say(
                wrong.help("write late = \"5ms\", or set transport = \"datagram\" in [network]"),
            );
            return None;
        }
        Some(trouble)
    }

    /// `operations = […]`.
    pub(super) fn operations(
        &self,
        list: (Range<usize>, Value<'_>),
        found: &mut Diagnostics,
    ) -> Option<Vec<ScriptedOperation>> {
        let check = |line, span, found: &mut _| self.operation(line, span, found);
        lines("operations", list, limits::WRITTEN, check, found)
    }

    /// Checks one entry of `operations`: its client must exist, and every protocol must understand its request.
    fn operation(
        &self,
        line: OperationLine,
        span: Range<usize>,
        found: &mut Diagnostics,
    ) -> Option<ScriptedOperation> {
        let draws = match &line.draws {
            Some(draws) => Some(state(draws, found)?),
            None => None,
        };
        let client = line.client.unwrap_or_else(|| Spanned::new(span.clone(), "c1".to_owned()));
        let (Some(at), Some(written)) = (line.at, line.what) else {
            let wrong = Draft::at(span, "an operation needs `at` and `do`");
            found.say(wrong.help("write { at = \"1s\", client = \"c1\", do = \"get x\" }"));
            return None;
        };

        // Go on after a wrong client, so that a wrong request is reported too.
        let count = self.clients.count;
        let number = numbered(client.get_ref(), 'c').flatten();
        let number = number.filter(|number| (1..=count).contains(number));
        if number.is_none() {
            let message = format!("there is no client `{}`", clip(client.get_ref(), 60));
            let wrong = Draft::at(client.span(), message);
            found.say(wrong.help(range_help("clients", 'c', count)));
        }

        let request = self.without_node(&written, found)?;
        if let Some(protocol) =
            self.protocols.iter().find(|protocol| protocol.format().read_op(request).is_none())
        {
            found.say(self.unknown_request(*protocol, &written));
            return None;
        }

        // Report a known request that does not fit the options.
        let objection = self
            .subjects
            .iter()
            .find_map(|(protocol, options)| protocol.contract(options).validate_operation(request));
        if let Some(why) = objection {
            found.say(super::sites::wrong(written.span(), &why));
        }

        let at = at.into_inner();
        let op = written.into_inner();
        Some(ScriptedOperation { at, client: number? - 1, op, draws })
    }

    /// Returns the error for a request that a protocol does not know, with some that its load would draw.
    fn unknown_request(&self, protocol: &dyn DynProtocol, written: &Spanned<String>) -> Draft {
        let name = protocol.name();
        let text = clip(written.get_ref(), 60);
        let wrong = Draft::at(written.span(), format!("{name} does not know the request `{text}`"));

        let default_load = protocol.info().loads.first().copied();
        let load = self.clients.load.as_deref().or(default_load).unwrap_or_default();
        let examples: Vec<String> = protocol.format().example_ops(load);
        if examples.is_empty() {
            wrong.help(format!("{name} serves no clients"))
        } else if let Some(fixed) = with_number(protocol, written.get_ref()) {
            wrong.help(format!("a value is a whole number, as in `{}`", clip(&fixed, 60)))
        } else {
            wrong.help(format!("write a request such as {}", examples.join("; ")))
        }
    }

    /// Returns the text of a request without `@ n2` at its end, if its client can ask this node.
    fn without_node<'t>(
        &self,
        written: &'t Spanned<String>,
        found: &mut Diagnostics,
    ) -> Option<&'t str> {
        // `@` may also be a part of the request itself.
        let text = written.get_ref();
        let is_part = |protocol: &&dyn DynProtocol| {
            protocol.format().read_op(text).is_some_and(|shown| shown.contains('@'))
        };
        if !text.contains('@') || self.protocols.iter().all(is_part) {
            return Some(text);
        }

        // Only the clients of a model can be sent to a node, and every seed must have that node.
        let (request, node) = ScriptedOperation::split(text);
        let nodes = self.nodes.map_or(u32::MAX, |nodes| nodes.min);
        if self.protocols.iter().any(|protocol| protocol.info().is_foreign) {
            let message = "the clients of this protocol choose their nodes themselves";
            found.say(Draft::at(written.span(), message).help("remove `@` and the node"));
            return None;
        }
        if node.is_none_or(|node| node.0 >= nodes) {
            let message = "`@` needs the name of a node, as in `put x 1 @ n1`";
            found.say(Draft::at(written.span(), message).help(range_help("nodes", 'n', nodes)));
            return None;
        }
        Some(request)
    }
}

/// A key that says what happens to a message.
struct TroubleKey {
    name: &'static str,
    at: Range<usize>,
    trouble: Trouble,
    /// False for a flag that is set to `false`.
    happens: bool,
}

impl TroubleKey {
    /// Returns the keys that a line sets.
    fn all_of(line: &MessageLine) -> Vec<TroubleKey> {
        let flag = |name, flag: &Option<Spanned<bool>>, trouble| {
            let flag = flag.as_ref()?;
            Some(TroubleKey { name, at: flag.span(), trouble, happens: *flag.get_ref() })
        };
        // Zero is allowed: `splitbrain shrink` writes it for a fault that had no effect on this message.
        let time = |name, time: &Option<Spanned<Span>>, trouble: fn(Span) -> Trouble| {
            let time = time.as_ref()?;
            Some(TroubleKey {
                name,
                at: time.span(),
                trouble: trouble(*time.get_ref()),
                happens: true,
            })
        };
        let keys = [
            flag("lose", &line.lose, Trouble::Lost),
            flag("damage", &line.damage, Trouble::Damaged),
            time("late", &line.late, Trouble::Late),
            time("held-back", &line.held_back, Trouble::HeldBack),
            time("again", &line.again, Trouble::Again),
            time("stale", &line.stale, Trouble::Stale),
        ];
        keys.into_iter().flatten().collect()
    }
}

/// Reads a list of at most `max` tables. The result has the lines that `check` accepts.
fn lines<'t, L: Deserialize<'t>, T>(
    name: &str,
    (key, list): (Range<usize>, Value<'t>),
    max: usize,
    check: impl Fn(L, Range<usize>, &mut Diagnostics) -> Option<T>,
    found: &mut Diagnostics,
) -> Option<Vec<T>> {
    let DeValue::Array(tables) = list.into_inner() else {
        let wrong = Draft::at(key, format!("`{name}` is a list of tables"));
        found.say(wrong.help(format!("write {name} = [{{ at = \"1s\", … }}]")));
        return None;
    };

    if tables.len() > max {
        let count = limits::grouped(tables.len() as u64);
        let max = limits::grouped(max as u64);
        found.say(
            Draft::at(key, format!("`{name}` has {count} entries"))
                .help(format!("the maximum is {max}")),
        );
        return None;
    }

    // Report the entries that are no tables, and read the rest.
    let is_table = |item: &Value<'t>| item.get_ref().as_table().is_some();
    let (tables, others): (Vec<_>, Vec<_>) = tables.into_iter().partition(is_table);
    for other in others {
        let wrong = Draft::at(other.span(), format!("each entry of `{name}` is a table"));
        found.say(wrong.help("write { at = \"1s\", … }"));
    }

    let mut lines = Vec::new();
    for table in tables {
        if found.full() {
            break;
        }
        let span = table.span();
        let Some(line) = section(name, table, &[], parse::<L>, found) else { continue };
        lines.extend(check(line, span, found));
    }
    Some(lines)
}

/// The state of a random generator: 16 hexadecimal digits.
fn state(draws: &Spanned<String>, found: &mut Diagnostics) -> Option<u64> {
    let text = draws.get_ref();
    let state = u64::from_str_radix(text, 16).ok().filter(|_| text.len() == 16);
    if state.is_none() {
        let wrong = Draft::at(draws.span(), "`draws` needs 16 hexadecimal digits");
        found.say(wrong.help("remove `draws`; only `splitbrain shrink` needs it"));
    }
    state
}

/// A request with a number in place of its last word, if the protocol knows that one.
fn with_number(protocol: &dyn DynProtocol, text: &str) -> Option<String> {
    let (request, _) = ScriptedOperation::split(text);
    let (start, last) = request.trim_end().rsplit_once(' ')?;
    let fixed = format!("{start} 1");
    (last.parse::<u64>().is_err() && protocol.format().read_op(&fixed).is_some()).then_some(fixed)
}
