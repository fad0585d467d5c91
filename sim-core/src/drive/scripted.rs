//! Golden scripts: commands for a cluster, followed by the expected output.
//!
//! A script chooses every event itself. It can therefore bring a protocol into exactly the situation that a rule is
//! about. Each line is one command; `#` starts a comment.
//!
//! | command | effect |
//! |---|---|
//! | `cluster 3 [key=value …]` | creates a cluster with this number of nodes; the options are those of the protocol in scenario files |
//! | `fire n1 [timer]` | makes a timer of the node expire now: the earliest one, or the earliest whose name contains this text |
//! | `deliver n3 [from n1] [kind] [last]` | delivers the oldest such message to the node, or with `last` the newest one |
//! | `deliver all [n1 n2]` | delivers messages, and the messages that these cause, until none is left; only between the named nodes, if there are any; disks sync meanwhile |
//! | `drop n3 [from n1] [kind] [last]` | drops such a message |
//! | `drop all [n3]` | drops all messages, or all messages to this node |
//! | `double n3 [from n1] [kind] [last]` | duplicates such a message |
//! | `sync n1`, `sync all` | lets the disk finish all syncs that were requested |
//! | `sync n1 once` | lets the disk finish the first of them |
//! | `elect n1 [n2]` | makes the election timer of n1 expire (the earliest timer, if none has this name) and delivers all messages, only between the named nodes if there are several; fails if n1 does not become the leader |
//! | `ask n1 put x 1 [as c2]` | passes a client's request to the node |
//! | `again n1 c1#1` | passes the same request to the node again |
//! | `cut n3 \| n1 n2`, `cut n3 > n1`, `heal` | cuts links, in both directions or in one; heals all cuts |
//! | `lie n1 silence [to n2]`, `honest` | makes a node Byzantine: `silence`, `equivocate`, `replay`, `false-reply` or a behaviour that the protocol defines; ends all Byzantine behaviour |
//! | `crash n2 [kept\|torn\|wiped]`, `boot n2` | crashes a node; starts it again from its disk |
//! | `clock n1 back 2s`, `clock n1 on 2s` | sets the wall clock of the node back or forward |
//! | `wait 2s` | lets time pass without any event |
//! | `run 2s` | simulates this time: events happen on their own |
//! | `state [n1]` | prints the state of one node or of all nodes |
//! | `disk [n1]` | prints the disk of one node or of all nodes |
//! | `show timers` | prints from now on when timers are set |
//! | `quietly …` | executes the command that follows, without output |
//!
//! Messages, syncs, requests and replies take no time in a script. Timers expire only with `fire`, `elect` and
//! `run`.

mod cluster;

use crate::fault::{DiskLoss, Lie};
use crate::process::{NodeId, Process};
use cluster::{Cluster, Live};
use std::fmt::Write as _;

const NO_SUCH: &str = "no such command; the commands are listed in sim_core::drive::scripted";

/// Runs a script and returns its output, or an error that names the line and the problem.
///
/// `configure` creates the protocol's configuration from the options of the `cluster` line, which are separated by
/// line breaks.
pub fn run<P: Process>(
    script: &str,
    configure: impl Fn(&str) -> Result<P::Config, String>,
) -> Result<String, String> {
    interpret(script, &|nodes, options| Ok(Box::new(Live::<P>::new(nodes, configure(options)?))))
}

/// Creates a cluster with this number of nodes and these options.
type Create<'a> = dyn Fn(u32, &str) -> Result<Box<dyn Cluster>, String> + 'a;

fn interpret(script: &str, create: &Create<'_>) -> Result<String, String> {
    let before = IS_RUNNING.replace(true);
    let output = interpret_lines(script, create);
    IS_RUNNING.set(before);
    output
}

thread_local!(static IS_RUNNING: std::cell::Cell<bool> = const { std::cell::Cell::new(false) });

/// Whether this thread runs a script. Users store its output, so the words of a state must stay as they were released.
#[doc(hidden)]
pub fn is_running() -> bool {
    IS_RUNNING.get()
}

/// Runs the commands of a script. Returns each command followed by its output, or the first error with its line.
fn interpret_lines(script: &str, create: &Create<'_>) -> Result<String, String> {
    let mut stage: Option<Stage> = None;
    let mut output = String::new();
    for (number, line) in script.lines().enumerate() {
        let command = without_comment(line).trim();
        if command.is_empty() {
            continue;
        }

        let failed = |why: String| format!("line {}: `{command}`: {why}", number + 1);
        let words: Vec<&str> = command.split_whitespace().collect();
        let _ = writeln!(output, "> {command}");

        // `cluster` starts a new cluster. All other commands need one.
        if words[0] == "cluster" {
            let new = Stage::new(&words[1..], create).map_err(failed)?;
            let stage = stage.insert(new);
            output.push_str(&stage.cluster.take_output());
            continue;
        }
        let Some(stage) = stage.as_mut() else {
            return Err(failed(
                "the first command must be `cluster`, for example `cluster 3`".into(),
            ));
        };

        // Take the output even of a quiet command, so that it does not appear under the next one.
        let is_quiet = words[0] == "quietly";
        let words = if is_quiet { &words[1..] } else { &words[..] };
        stage.command(words).map_err(failed)?;
        let text = stage.cluster.take_output();
        if !is_quiet {
            output.push_str(&text);
        }
    }

    Ok(output)
}

/// The line without its comment. A comment starts with `#` at the start of the line, or with `#` before a space.
/// `c1#1` is a request.
fn without_comment(line: &str) -> &str {
    if line.trim_start().starts_with('#') {
        return "";
    }
    line.find("# ").map_or(line, |end| &line[..end])
}

/// Executes the commands of a script. Nothing here depends on the protocol's type, so it is compiled once.
struct Stage {
    cluster: Box<dyn Cluster>,
}

/// Maximum number of messages that one command delivers.
const MAX: u32 = 10_000;

impl Stage {
    fn new(words: &[&str], create: &Create<'_>) -> Result<Self, String> {
        let nodes = words.first().and_then(|word| word.parse().ok());
        let Some(nodes @ 1..=99) = nodes else {
            return Err("a cluster needs 1 to 99 nodes, for example `cluster 3`".into());
        };
        let options = words[1..].iter().map(|word| word.replacen('=', " = ", 1));
        let cluster = create(nodes, &options.collect::<Vec<_>>().join("\n"))?;
        Ok(Stage { cluster })
    }

    fn command(&mut self, words: &[&str]) -> Result<(), String> {
        match words[0] {
            "deliver" | "drop" | "double" | "cut" | "heal" | "lie" | "honest" => {
                self.traffic(words)
            }
            _ => self.machine(words),
        }
    }

    /// Commands for messages.
    fn traffic(&mut self, words: &[&str]) -> Result<(), String> {
        match words {
            ["deliver", "all", rest @ ..] => return self.deliver_all(&self.list(rest)?),
            ["deliver", rest @ ..] => return self.fire(self.message(rest)?),
            ["drop", "all"] => self.drop_all(None),
            ["drop", "all", node] => self.drop_all(Some(self.node(node)?)),
            ["double", rest @ ..] => self.cluster.double(self.message(rest)?),
            ["drop", rest @ ..] => self.cluster.discard(self.message(rest)?),
            ["cut", sides @ ..] => return self.cut(&sides.join(" ")),
            ["heal"] => self.cluster.heal(),
            ["lie", node, lie] => return self.lie(node, lie, &[]),
            ["lie", node, lie, "to", to @ ..] => return self.lie(node, lie, to),
            ["honest"] => self.cluster.honest(),
            _ => return Err(NO_SUCH.into()),
        }
        Ok(())
    }

    fn lie(&mut self, node: &str, lie: &str, to: &[&str]) -> Result<(), String> {
        const COMMON: [&str; 4] = ["silence", "equivocate", "replay", "false-reply"];
        let own = self.cluster.lies();
        let how = match lie {
            "silence" => Lie::Silence,
            "equivocate" => Lie::Equivocate,
            "replay" => Lie::Replay,
            "false-reply" => Lie::FalseReply,
            name if own.iter().any(|(own, _)| *own == name) => Lie::Forge(Some(name.into())),
            _ => {
                let known: Vec<&str> =
                    COMMON.into_iter().chain(own.iter().map(|(name, _)| *name)).collect();
                let known = known.join(", ");
                return Err(format!("unknown Byzantine behaviour `{lie}`; use one of: {known}"));
            }
        };

        let node = self.node(node)?;
        let to = self.list(to)?;
        self.cluster.lie(node, how, &to);
        Ok(())
    }

    /// Executes a command for nodes: for their timers, clocks, disks and processes.
    fn machine(&mut self, words: &[&str]) -> Result<(), String> {
        match words {
            // Timers and clocks.
            ["elect", nodes @ ..] => return self.elect(&self.list(nodes)?),
            ["clock", node, way @ ("on" | "back"), span] => {
                self.cluster.clock_jump(self.node(node)?, span.parse()?, *way == "back");
            }
            ["wait", span] => self.cluster.wait(span.parse()?),
            ["fire", node, rest @ ..] => {
                let number = self.timer(self.node(node)?, rest.first().copied())?;
                self.cluster.ring(number);
            }

            // The end of one sync can start the next, so look again after each.
            ["sync", "all"] => {
                while let Some(number) = self.cluster.next_sync(None) {
                    self.fire(number)?;
                }
            }
            ["sync", node] => {
                let node = self.node(node)?;
                self.finish_sync(node)?;
                while let Some(number) = self.cluster.next_sync(Some(node)) {
                    self.fire(number)?;
                }
            }
            ["sync", node, "once"] => self.finish_sync(self.node(node)?)?,

            // Requests of clients.
            ["ask", node, op @ ..] => return self.ask(self.node(node)?, &op.join(" ")),
            ["again", node, name] => return self.cluster.request_again(self.node(node)?, name),

            // Crashes and restarts.
            ["crash", node] => return self.crash(node, "synced"),
            ["crash", node, disk] => return self.crash(node, disk),
            ["boot", node] => {
                let node = self.node(node)?;
                if self.cluster.is_up(node) {
                    return Err(format!("{node} is already running; `crash` it first"));
                }
                self.cluster.boot(node);
            }

            // Simulation and output.
            ["run", span] => self.cluster.run(span.parse()?),
            ["show", "timers"] => self.cluster.show_timers(),
            ["state", nodes @ ..] => {
                for node in self.list_or_all(nodes)? {
                    self.cluster.print_state(node);
                }
            }
            ["disk", nodes @ ..] => {
                for node in self.list_or_all(nodes)? {
                    self.cluster.print_disk(node);
                }
            }
            _ => return Err(NO_SUCH.into()),
        }
        Ok(())
    }

    /// Lets the disk of a node finish its next sync. Fails if there is none.
    fn finish_sync(&mut self, node: NodeId) -> Result<(), String> {
        let Some(number) = self.cluster.next_sync(Some(node)) else {
            return Err(format!("{node} has nothing to sync"));
        };
        self.fire(number)?;
        Ok(())
    }

    fn node(&self, word: &str) -> Result<NodeId, String> {
        let number = word.strip_prefix('n').and_then(|digits| digits.parse::<u32>().ok());
        match number {
            Some(n) if n >= 1 && n <= self.cluster.nodes() => Ok(NodeId(n - 1)),
            _ => Err(format!("this cluster has no node `{word}`; nodes are n1, n2 and so on")),
        }
    }

    fn list(&self, words: &[&str]) -> Result<Vec<NodeId>, String> {
        words.iter().map(|word| self.node(word)).collect()
    }

    fn list_or_all(&self, words: &[&str]) -> Result<Vec<NodeId>, String> {
        match words {
            [] => Ok((0..self.cluster.nodes()).map(NodeId).collect()),
            words => self.list(words),
        }
    }

    fn fire(&mut self, number: u64) -> Result<(), String> {
        match self.cluster.fire(number) {
            true => Ok(()),
            false => Err("this event is no longer pending".into()),
        }
    }

    /// Returns the event number of the oldest message in flight that matches these words; with `last`, of the newest.
    fn message(&self, words: &[&str]) -> Result<u64, String> {
        let [to, rest @ ..] = words else {
            return Err("name the receiver, for example `n3`".into());
        };
        let to = self.node(to)?;

        // The words after the receiver narrow the choice, in any order.
        let mut from = None;
        let mut kind = None;
        let mut newest = false;
        let mut rest = rest.iter();
        while let Some(word) = rest.next() {
            match *word {
                "from" => {
                    let sender =
                        rest.next().ok_or("name the sender after `from`, for example `from n1`")?;
                    from = Some(self.node(sender)?);
                }
                "last" => newest = true,
                name if self.cluster.kinds().contains(&name) => kind = Some(name),
                unknown => {
                    let kinds = self.cluster.kinds().join(", ");
                    return Err(format!("unknown kind of message `{unknown}`; kinds are: {kinds}"));
                }
            }
        }

        // Events are numbered in the order of their creation, so the lowest number is the oldest message.
        let matching = self.cluster.messages().into_iter().filter(|message| {
            message.to == to
                && from.is_none_or(|from| from == message.from)
                && kind.is_none_or(|kind| kind == message.kind)
        });
        let matching = matching.map(|message| message.number);
        let found = if newest { matching.max() } else { matching.min() };
        found.ok_or_else(|| "no such message is in flight".into())
    }

    /// Delivers messages until none is left between these nodes, or between all nodes if the list is empty.
    fn deliver_all(&mut self, among: &[NodeId]) -> Result<(), String> {
        for _ in 0..MAX {
            let Some(number) = self.cluster.next_delivery(among) else { return Ok(()) };
            self.fire(number)?;
        }
        Err(format!("stopped after {MAX} events, because messages keep causing new messages"))
    }

    fn drop_all(&mut self, to: Option<NodeId>) {
        for message in self.cluster.messages() {
            if to.is_none_or(|to| to == message.to) {
                self.cluster.discard(message.number);
            }
        }
    }

    /// Makes the first of these nodes the leader.
    fn elect(&mut self, among: &[NodeId]) -> Result<(), String> {
        let [candidate, rest @ ..] = among else {
            return Err("name the node, for example `elect n1`".into());
        };
        let among = if rest.is_empty() { &[] } else { among };
        let election = self.timer(*candidate, Some("election"));
        let number = election.or_else(|_| self.timer(*candidate, None))?;
        self.cluster.ring(number);
        self.deliver_all(among)?;
        match self.cluster.leader() == Some(*candidate) {
            true => Ok(()),
            false => Err(format!(
                "{candidate} did not become the leader; a `wait` before this line may help"
            )),
        }
    }

    /// The earliest timer of a node whose name contains this text.
    fn timer(&self, node: NodeId, name: Option<&str>) -> Result<u64, String> {
        let timers = self.cluster.timers(node).into_iter();
        let fits = timers.filter(|(_, _, shown)| name.is_none_or(|name| shown.contains(name)));
        let found = fits.map(|(at, number, _)| (at, number)).min();
        found.map(|(_, number)| number).ok_or_else(|| format!("{node} has no such timer set"))
    }

    fn ask(&mut self, node: NodeId, op: &str) -> Result<(), String> {
        let (op, client) = op.rsplit_once(" as c").unwrap_or((op, "1"));
        let Some(client @ 1..) = client.parse::<u32>().ok() else {
            return Err("clients are c1, c2 and so on".into());
        };
        self.cluster.request(node, op, NodeId::client(client - 1))
    }

    fn cut(&mut self, text: &str) -> Result<(), String> {
        let one_way = text.contains('>');
        let sides = text.split(['|', '>']).map(|side| {
            side.split_whitespace().map(|word| self.node(word)).collect::<Result<Vec<_>, _>>()
        });
        let sides = sides.collect::<Result<Vec<_>, _>>()?;
        if sides.len() < 2 || sides.iter().any(Vec::is_empty) {
            return Err("write `cut n3 | n1 n2`, or `cut n3 > n1` for one direction".into());
        }
        self.cluster.cut(sides, one_way);
        Ok(())
    }

    fn crash(&mut self, node: &str, disk: &str) -> Result<(), String> {
        let node = self.node(node)?;
        let disk = match disk {
            "kept" => DiskLoss::Kept,
            "synced" => DiskLoss::Synced,
            "torn" => DiskLoss::Torn,
            "wiped" => DiskLoss::Wiped,
            other => {
                return Err(format!(
                    "unknown disk state `{other}`; use kept, synced, torn or wiped"
                ));
            }
        };
        self.cluster.crash(node, disk);
        Ok(())
    }
}
