// A failed run with a made-up story of any length, over the steps of the usual sample.

import { sample } from "./sample.mjs";

const CAPTION = "votes for n2 in term 6, although its own log ends at entry 8 of term 5";

/** The story starts with a crash of no length, a broadcast with a lost message, and a vote. */
export function failed({ steps = 5, lanes = 3, ...changes } = {}) {
  const data = sample();
  const columns = [...Array(lanes).keys()];
  const last = data.findings[0].step;
  const story = Array.from({ length: steps }, (_, i) => vote(data, columns, i, last - 10 * (steps - 1 - i)));

  const arrow = (from, to, kind, fate, start, end) => ({ from, to, kind, content: "term 6", fate, start, end, sent: start, received: fate === "lost" ? null : end });
  const arrows = [arrow(1, 0, "request-vote", "lost", 3, 4), arrow(1, 2, "request-vote", "arrives", 3, 5), arrow(2, 1, "vote", "late", 5, 9)];
  Object.assign(story[0], { lane: null, hit: [2], sign: "crash", caption: "n3 crashes and restarts", node: null });
  Object.assign(story[1], { sign: "candidate", caption: "n2 asks for votes" });
  Object.assign(story.at(-1), { lane: 1, sign: "leader", caption: "n2 leads term 6", leaders: [1] });

  data.moments.causes = [];
  data.small = { tables: [{ title: "Elections", heads: ["election", "messages"], rows: [["1", "8"]], notes: [] }], steps: story.map(({ step }) => step - 1) };
  data.failure = {
    isReduced: true,
    size: "3 nodes, 1 fault, 2 operations",
    bugs: [{ id: "lease-without-drift", about: "a voter does not compare the candidate's log with its own" }],
    lanes: columns,
    roles: columns.map((lane) => (lane === 1 ? "leader" : "follower")),
    chain: [],
    steps: story,
    arrows,
    violation: steps - 1,
    difference: { index: 2, text: "The run without the bug first differs here" },
    operations: [],
    states: { title: "At the violation", rows: columns.map((lane) => ({ lane, label: "follows n2", tone: "plain", text: `follows in term 6, vote n2, log ends at ${lane}, commit 8, applied 8, x = 1` })) },
    others: [{ property: "log-matching", why: "n1 and n2 differ at entry 6, ".repeat(12) }],
    ...changes,
  };

  return data;
}

function vote(data, columns, index, step) {
  const lane = index % columns.length;
  const indexes = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];
  const cells = (owner) => indexes.map((i) => (owner === 1 && i > 5 ? null : { label: String(Math.ceil(i / 2)), isCommitted: i <= 8 }));

  const disk = { records: 9, newest: ["term 5 no vote"], unsynced: [] };
  const fields = [
    { name: "", before: "leads", after: "follows" },
    { name: "term", before: "5", after: "6" },
    { name: "commit", before: "8", after: "8" },
  ];

  return {
    step,
    at: data.steps.at.slice(0, step).reduce((a, b) => a + b),
    lane,
    hit: [],
    sign: "step",
    caption: `n${lane + 1} ${CAPTION}`,
    detail: `The full sentence ${index + 1}\nand its second line`,
    down: [],
    leaders: [],
    node: { lane, fields, disk: { before: disk, after: { ...disk, unsynced: ["term 6 vote n2"] } } },
    logs: { about: "each cell has its term", columns: indexes, rows: columns.map((owner) => ({ lane: owner, cells: cells(owner) })) },
  };
}
