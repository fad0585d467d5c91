// A small run: one request in the three phases of PBFT, with random delays. Then the last node crashes, and misses a message.

import { mulberry, sample } from "./sample.mjs";

export const PHASES = ["request", "pre-prepare", "prepare", "commit", "response"];
const [MESSAGE, REQUEST, ANSWER, TIMER, CLIENT, STRIKES] = [1, 2, 3, 4, 6, 7];
const CRASH = 600e6;

function stepsOf(nodes) {
  const random = mulberry(1);
  const client = nodes.length;
  const steps = [];
  const add = (step) => steps[steps.push(step) - 1];
  const send = (by, lane, cause, what) => add({ at: by.at + 4e6 + Math.round(random() * 3e6), lane, cause, what, by });
  /** Returns the last arrival at each node. */
  const broadcast = (senders, kind) =>
    nodes.flatMap((lane) => {
      const arrivals = senders.filter((by) => by.lane !== lane).map((by) => send(by, lane, MESSAGE, kind));
      return arrivals.sort((a, b) => a.at - b.at).slice(-1);
    });
  add({ at: 100e6, lane: 1, cause: TIMER, isIdle: true });
  const request = send(add({ at: 500e6, lane: client, cause: CLIENT }), 0, REQUEST);
  for (const by of [0, 1, 2].reduce(broadcast, [request])) send(by, client, ANSWER);
  add({ at: CRASH - 1e6, lane: 0, cause: TIMER });
  for (const what of [0, 1]) add({ at: CRASH, lane: -1, cause: STRIKES, what });
  return steps.sort((a, b) => a.at - b.at);
}

/** `first` is the number of the first step in the page. */
export function small(count, first = 1) {
  const nodes = [...Array(count).keys()];
  const steps = stepsOf(nodes);
  const { head, operations, ...others } = sample({ steps: 100, broken: false });
  const none = steps.map(() => 0);
  const lives = [...nodes, count - 1];
  return {
    ...others,
    head: { ...head, end: 2e9, steps: first - 1 + steps.length },
    moments: { epoch: "view", causes: [], events: [{ at: CRASH, words: `n${count} crashes` }], more: 0 },
    lanes: [...nodes.map((i) => ({ name: `n${i + 1}`, is: "node" })), { name: "c1", is: "client" }],
    kinds: PHASES.slice(1, 4),
    faults: [
      { id: "1", kind: "crash", words: `crash n${count}`, hit: [count - 1], from: CRASH, until: 2e9 },
      { id: "2", kind: "loss", words: "lose all messages between nodes", hit: nodes, from: CRASH, until: 2e9 },
    ],
    steps: {
      first,
      at: steps.map(({ at }, i) => at - (steps[i - 1]?.at ?? 0)),
      lane: steps.map(({ lane }) => lane),
      cause: steps.map(({ cause }) => cause),
      by: steps.map(({ by }, i) => (by === undefined ? 0 : i - steps.indexOf(by))),
      what: steps.map(({ what = 0 }) => what),
      says: none,
      count: none,
      state: none,
      effects: { is: [], to: [], says: [] },
    },
    lost: { by: [steps.length - 3], to: [count - 1], at: [CRASH + 1e6], why: ["crash"] },
    lives: {
      lane: lives,
      at: [...nodes.map(() => 0), CRASH],
      is: [...nodes.map(() => "up"), "down"],
      role: lives.map(() => "follower"),
      epoch: lives.map(() => 0),
    },
    operations: { ...Object.fromEntries(Object.keys(operations).map((column) => [column, []])), left: [0, 0] },
    small: {
      tables: [{ title: "Operations", heads: ["asked", "messages"], rows: [["put <b>x</b>\u202e", "24\n1 lost"]], notes: ["Between nodes."] }],
      steps: steps.flatMap(({ isIdle }, i) => (isIdle ? [] : [first - 1 + i])),
    },
  };
}
