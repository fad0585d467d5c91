//! The program of a client. It reads one request in each line, asks the servers, and writes the reply.

use super::computer::{Computer, describe};
use super::log::Log;
use super::process::{Ctx, Step};
use super::shared_start::Phase;
use crate::json::{self, Json, quoted};
use crate::launch::output::Lines;
use serde_json::Value;
use sim_core::files::FileSystem;
use sim_core::{NodeId, RequestId, Span};

/// A client that needs no turn for this time has loaded its libraries.
const REST: Span = Span::millis(5);

/// Maelstrom's code for a request that is not supported.
const UNSUPPORTED: u64 = 10;

#[derive(Default)]
pub(crate) struct Client {
    /// The world has no disk for a client. This one has no faults, and its syncs take no time.
    disk: Box<FileSystem>,
    replies: Lines,
    log: Log,
    has_started: bool,
}

impl Client {
    fn start(&mut self, computer: &mut Computer, ctx: &mut Ctx<'_>) -> Step {
        let mut start = ctx.shared.settings.roles.clients[ctx.id().index()].clone();
        ctx.run.clients.drawn.lacks_cas |= ctx.shared.settings.has_http_client;
        start.env.insert("SPLITBRAIN_LOAD".into(), ctx.run.workload.name().into());
        start.provide(&mut self.disk)?;
        computer.spawn(&start, true, ctx).map(drop)
    }

    /// Writes a request for `node` to the standard input of the client.
    pub(crate) fn call(
        node: NodeId,
        mut request: Value,
        computer: &mut Computer,
        ctx: &mut Ctx<'_>,
    ) {
        ctx.shared.first_call.get_or_insert(ctx.now());
        request["node"] = node.to_string().into();

        if ctx.shared.settings.has_http_client {
            Client::add_http_details(node, &mut request, computer, ctx);
        }
        computer.machine.feed(format!("{request}\n").as_bytes());
    }

    /// Adds to a request what the built-in client of `put` and `get` needs to know.
    fn add_http_details(node: NodeId, request: &mut Value, computer: &mut Computer, ctx: &Ctx<'_>) {
        // Find the first TCP port of the node. A second one makes `{port}` ambiguous.
        let tcp_ports = || ctx.shared.ports.of(node).filter(|port| !port.is_udp);
        let port = tcp_ports().next().map_or(0, |port| port.address.port());
        if ctx.shared.settings.needs_port
            && let Some(other) = tcp_ports().find(|other| other.address.port() != port)
        {
            computer.obstacle = Some(format!(
                "{{port}} is ambiguous, because {node} has opened TCP port {port} and {other}; write the port \
                 of `put` and `get` like 800{{number}} or 800{{index}}"
            ));
        }
        request["place"] = vec![node.0 + 1, port.into()].into();
        request["has_faults"] = ctx.shared.has_faults.into();

        // Pass on what other clients have learnt about the answers of the store, unless this client has it already.
        let lessons = &ctx.run.store_answers.lessons;
        request["lessons"] = Value::Array(lessons[computer.lessons..].to_vec());
        computer.lessons = lessons.len();
    }

    /// Gives the client a turn, and passes its replies on to the world.
    pub(crate) fn step(&mut self, computer: &mut Computer, ctx: &mut Ctx<'_>) -> Step {
        // Wait until the setup is over. Many runs share one setup, but not the random numbers of their clients.
        if ctx.shared.start.phase == Phase::Setup {
            computer.wake_at(ctx.now() + REST, ctx);
            return Ok(());
        }
        if !self.has_started {
            self.has_started = true;
            self.start(computer, ctx)?;
        }

        // Run the program. The world has no disk for a client, so lend it ours for the turn.
        std::mem::swap(&mut self.disk, ctx.files());
        let turn = computer.turn(ctx);
        std::mem::swap(&mut self.disk, ctx.files());

        // Stop counting the client as busy with its start, once it sleeps for long.
        let is_resting = turn.wake.is_none_or(|at| at > (ctx.now() + REST).0);
        if is_resting {
            ctx.shared.start.busy_clients.remove(&ctx.id());
        }

        // Finish its syncs at once, because those of this disk take no time.
        for sync in self.disk.finish_syncs() {
            computer.machine.synced(sync);
            computer.wake_at(ctx.now(), ctx);
        }

        // Stop the run if the client has ended, because it can then no longer follow its scenario.
        self.log.add(&turn.stderr, ctx);
        let client = ctx.id();
        if let Some(end) = &turn.end {
            self.log.add(b"\n", ctx);
            return Err(
                format!("the client {client} {}{}", describe(end), self.log.last_output()).into()
            );
        }

        // Read each line of standard output as a reply.
        let lines = self
            .replies
            .add(&turn.stdout)
            .ok_or_else(|| format!("the client {client} {}", Lines::too_long()))?;
        for line in lines {
            Client::read_reply(client, line, ctx)?;
        }
        Ok(())
    }

    /// Handles one line of the standard output of a client.
    fn read_reply(client: NodeId, line: String, ctx: &mut Ctx<'_>) -> Step {
        // The client of `put` and `get` also reports what it has seen of the answers of the store.
        let reply = json::parse(&line);
        if let Some(kind) = reply["about_answers"].as_str() {
            ctx.run.store_answers.observe(kind, &reply["content"]);
            return Ok(());
        }

        let number = reply["in_reply_to"].as_u64().ok_or_else(|| {
            format!(
                "the client {client} wrote {}. Each line of its standard output must be a JSON object with \
                 \"in_reply_to\"; write logs to standard error",
                quoted(&line)
            )
        })?;

        // Ignore a reply to any request but the one that the client is working on.
        let Some(asked) = ctx.run.clients.asked(client) else { return Ok(()) };
        if asked["msg_id"] != number {
            return Ok(());
        }
        let is_cas = asked["type"] == "cas";
        ctx.run.clients.exchanges.entry(client).or_default().on_reply(&reply);

        // If the client does not support `cas`, go on without it.
        if is_cas && reply["code"] == UNSUPPORTED {
            ctx.run.clients.drawn.lacks_cas = true;
            let note = "the client does not support `cas`, so only reads and writes were checked";
            ctx.run.notes.add(note, None);
        }

        if reply["type"] != "error" {
            ctx.shared.on_success(ctx.now());
        }
        ctx.reply(RequestId { client, number: number as u32 }, Json(line));
        Ok(())
    }
}
