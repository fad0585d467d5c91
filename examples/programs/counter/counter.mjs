#!/usr/bin/env node
// A counter for the workloads g-counter and pn-counter, built as a CRDT (conflict-free replicated data type).
//
// Each node counts what its own clients added and subtracted. Both totals only grow, so the larger of two copies is
// the newer one. The nodes exchange all totals once a second, so they tolerate lost, late and repeated messages.
// The totals are in memory: the counter tolerates partitions, but a restart can lose updates.

import { createInterface } from "node:readline";

/** @typedef {{ added: number, subtracted: number }} Totals */
/**
 * @typedef {{ type: "init", node_id: string, node_ids: string[] }
 *   | { type: "add", delta: number }
 *   | { type: "read" }
 *   | { type: "gossip", totals: Record<string, Totals> }} Body
 */
/** @typedef {{ src: string, dest: string, body: Body & { msg_id?: number } }} Message */

const GOSSIP_INTERVAL_MS = 1000;

let id = "";
/** @type {string[]} */
let peers = [];
/** @type {Record<string, Totals>} The newest known totals of each node. */
const totals = {};

/** @param {string} node */
function totalsOf(node) {
  return (totals[node] ??= { added: 0, subtracted: 0 });
}

/**
 * @param {string} dest
 * @param {object} body
 */
function send(dest, body) {
  console.log(JSON.stringify({ src: id, dest, body }));
}

/**
 * @param {Body} body
 * @returns {object | undefined} The body of the reply, if the message needs one.
 */
function handle(body) {
  switch (body.type) {
    case "init":
      id = body.node_id;
      peers = body.node_ids.filter((node) => node !== id);
      return { type: "init_ok" };
    case "add":
      totalsOf(id)[body.delta < 0 ? "subtracted" : "added"] += Math.abs(body.delta);
      return { type: "add_ok" };
    case "read":
      return { type: "read_ok", value: Object.values(totals).reduce((sum, t) => sum + t.added - t.subtracted, 0) };
    case "gossip":
      for (const [node, received] of Object.entries(body.totals)) {
        const known = totalsOf(node);
        known.added = Math.max(known.added, received.added);
        known.subtracted = Math.max(known.subtracted, received.subtracted);
      }
      return undefined;
    default:
      return { type: "error", code: 10, text: "not supported" };
  }
}

const gossip = setInterval(() => {
  for (const peer of peers) send(peer, { type: "gossip", totals });
}, GOSSIP_INTERVAL_MS);

for await (const line of createInterface({ input: process.stdin })) {
  /** @type {Message} */
  const { src, body } = JSON.parse(line);
  const reply = handle(body);
  if (reply && body.msg_id !== undefined) send(src, { ...reply, in_reply_to: body.msg_id });
}
clearInterval(gossip);
