#!/usr/bin/env node
// The node of fixed.py in JavaScript: it repeats each new value until its neighbours acknowledge it.

import { createInterface } from "node:readline";

let id = "";
let lastMessageId = 0;
/** @type {string[]} */
let neighbours = [];
/** @type {Set<number>} */
const values = new Set();
/** @type {Map<number, NodeJS.Timeout>} The timers of the messages that have no acknowledgement yet. */
const retries = new Map();

/**
 * @param {string} dest
 * @param {object} body
 */
function send(dest, body) {
  console.log(JSON.stringify({ src: id, dest, body }));
}

/**
 * @param {string} neighbour
 * @param {number} value
 */
function passOn(neighbour, value) {
  const body = { type: "broadcast", message: value, msg_id: ++lastMessageId };
  send(neighbour, body);
  retries.set(body.msg_id, setInterval(send, 1000, neighbour, body));
}

createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, body } = JSON.parse(line);
  const reply = (fields = {}) => send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...fields });
  switch (body.type) {
    case "init":
      id = body.node_id;
      return reply();
    case "topology":
      neighbours = body.topology[id];
      return reply();
    case "broadcast":
      if (!values.has(body.message)) {
        values.add(body.message);
        for (const neighbour of neighbours) if (neighbour !== src) passOn(neighbour, body.message);
      }
      return reply();
    case "broadcast_ok":
      clearInterval(retries.get(body.in_reply_to));
      return retries.delete(body.in_reply_to);
    case "read":
      return reply({ messages: [...values] });
  }
});
