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
pub struct Client {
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
    pub fn call(node: NodeId, mut request: Value, computer: &mut Computer, ctx: &mut Ctx<'_>) {
        ctx.shared.first_call.get_or_insert(ctx.now());
        request["node"] = node.to_string().into();

        // The client of `put` and `get` needs the number and the first TCP port of the node.
        if ctx.shared.settings.has_http_client {
            let port = ctx
                .shared
                .ports
                .of(node)
                .find(|port| !port.is_udp)
                .map_or(0, |port| port.address.port());
            let other = ctx
                .shared
                .ports
                .of(node)
                .find(|second| !second.is_udp && second.address.port() != port);
            if let Some(other) = other.filter(|_| ctx.shared.settings.needs_port) {
                computer.obstacle = Some(format!(
                    "{{port}} is ambiguous, because {node} has opened TCP port {port} and {other}; write the port \
                     of `put` and `get` like 800{{number}} or 800{{index}}"
                ));
            }

            request["place"] = vec![node.0 + 1, port.into()].into();
            request["has_faults"] = ctx.shared.has_faults.into();

            // Send only the lessons about answers that this client does not have yet.
            let lessons = &ctx.run.store_answers.lessons;
            request["lessons"] = Value::Array(lessons[computer.lessons..].to_vec());
            computer.lessons = lessons.len();
        }

        computer.machine.feed(format!("{request}\n").as_bytes());
    }

    /// Gives the client a turn, and passes its replies on to the world.
    pub fn step(&mut self, computer: &mut Computer, ctx: &mut Ctx<'_>) -> Step {
        // Many starts share one setup, but not the random numbers of their clients.
        if ctx.shared.start.phase == Phase::Setup {
            computer.wake_at(ctx.now() + REST, ctx);
            return Ok(());
        } else if !std::mem::replace(&mut self.has_started, true) {
            self.start(computer, ctx)?;
        }

        // The world has no disk for a client, so lend it ours for the turn.
        std::mem::swap(&mut self.disk, ctx.files());
        let turn = computer.turn(ctx);
        if turn.wake.is_none_or(|at| at > (ctx.now() + REST).0) {
            ctx.shared.start.busy_clients.remove(&ctx.id());
        }
        std::mem::swap(&mut self.disk, ctx.files());

        // The syncs of this disk take no time.
        for sync in self.disk.finish_syncs() {
            computer.machine.synced(sync);
            computer.wake_at(ctx.now(), ctx);
        }

        // A client must not end. If it does, the run cannot follow its scenario.
        self.log.add(&turn.stderr, ctx);
        let client = ctx.id();
        if let Some(end) = &turn.end {
            self.log.add(b"\n", ctx);
            return Err(
                format!("the client {client} {}{}", describe(end), self.log.last_output()).into()
            );
        }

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
            ctx.run.store_answers.see(kind, &reply["content"]);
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
        if !ctx.run.clients.asked(client).is_some_and(|asked| asked["msg_id"] == number) {
            return Ok(());
        }
        ctx.run.clients.exchanges.entry(client).or_default().see_reply(&reply);

        // If the client does not support `cas`, the load goes on without it.
        if reply["code"] == UNSUPPORTED
            && ctx.run.clients.asked(client).is_some_and(|asked| asked["type"] == "cas")
        {
            ctx.run.clients.drawn.lacks_cas = true;
            ctx.run
                .notes
                .add("the client has no `cas`, so only reads and writes were checked", None);
        }

        if reply["type"] != "error" {
            ctx.shared.see_success(ctx.now());
        }
        ctx.reply(RequestId { client, number: number as u32 }, Json(line));
        Ok(())
    }
}
