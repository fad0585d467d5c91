// The quiet part of the opening: the checked properties, all events, the settings, and how to read the page.

import type { Finding, Moments } from "../format";
import type { Cursor } from "../cursor";
import { sentence } from "../describe";
import { visit } from "../jumps";
import { placeOf } from "../model/run";
import { placeAt, placeOfStep } from "../model/steps";
import { button, fold, make } from "../../page/dom";
import { verdictSign } from "../../page/verdicts";
import { count, counted, exactly, label, moment, shown, span } from "../../page/words";

const HOW = [
  "This report shows one simulated run of a distributed system: nodes exchange messages, clients send requests, and faults occur. All times are simulated times. The same scenario and seed always give the same run, so the command above repeats it exactly.",
  "The run is checked for properties such as linearizability. A promise is a property that the protocol guarantees under the faults of this run. If the faults are outside the protocol's fault model, a property can fail without breaking a promise.",
  "All parts of the report share one cursor, the black line, and one window of time. The strip that stays at the top shows the whole run: the faults, the leaders, and the operations that succeeded (bars up) or did not (bars down). Drag its frame to move the window, or the edges of the frame to resize it.",
];

const GROUPS = [
  ["broken", "✗", "property failed", "properties failed"],
  ["unknown", "?", "property is undecided", "properties are undecided"],
  ["holds", "✓", "property holds", "properties hold"],
  ["not-judged", "–", "property was not judged", "properties were not judged"],
] as const;

export function about(cursor: Cursor, { causes, events, more }: Moments): HTMLElement {
  const { head, findings } = cursor.run.page;
  const found = GROUPS.map(([verdict, sign, one, many]) => {
    const group = findings.filter((finding) => finding.verdict === verdict);
    return group.length === 0 ? null : fold(`${sign} ${counted(group.length, one, many)}`, properties(cursor, group));
  });
  const all = events.length === 0 ? null : fold(more === 0 ? counted(events.length, "event") : `The first ${count(events.length)} of ${count(events.length + more)} events`, eventList(cursor, events));
  const steps = causes.map((cause) => ({ ...cause, place: placeOfStep(cursor.run.steps, cause.step) }));
  const story = steps.length < 2 ? null : fold(`All ${count(steps.length)} steps of the failure`, eventList(cursor, steps));
  const run = fold("About this run", facts(cursor), settings(head.settings));
  return make("div", { class: "folds" }, story, ...found, all, run, fold("How to read this report", ...HOW.map((words) => make("p", {}, words))));
}

function facts(cursor: Cursor): HTMLElement {
  const { head } = cursor.run.page;
  const list = make("dl", { class: "facts" });
  const fact = (name: string, value: string, attributes = {}) => list.append(make("div", attributes, make("dt", {}, name), make("dd", {}, shown(value, 200))));
  if (head.title !== "") fact("Title", head.title);
  fact("Scenario", head.scenario);
  fact("Protocol", head.protocol);
  fact("Seed", head.seed);
  if (head.planted.length > 0) fact(head.planted.length === 1 ? "Planted bug" : "Planted bugs", head.planted.join(", "), { class: "planted" });
  fact("Simulated time", `${span(head.end)}; all faults have healed by ${span(head.heal)}`);
  fact("Steps", count(head.steps));
  fact("splitbrain version", head.engine);
  fact("Digest (checksum of the run)", head.digest);
  return list;
}

function settings(lines: string[]): HTMLElement {
  const text = lines.slice(0, 500).map((line) => shown(line, 400)).join("\n");
  return make("pre", { tabindex: "0", role: "region", "aria-label": "Settings of the run" }, text || "No settings.");
}

function eventList(cursor: Cursor, events: { at: number; words: string; place?: number }[]): HTMLElement {
  const list = make("ol", { class: "allevents" });
  for (const { at, words, place } of events) {
    const [first = "", ...details] = words.split("\n");
    const more = details.length === 0 ? null : make("div", { class: "quiet" }, shown(details.join("; "), 1000));
    const go = button(moment(at), "Show this moment in the diagram", () => visit(cursor, at, place ?? placeAt(cursor.run.steps, at)));
    go.className = "link";
    list.append(make("li", {}, go, make("div", {}, sentence(cursor.run, shown(first, 1000)), more)));
  }
  return list;
}

function properties(cursor: Cursor, findings: Finding[]): HTMLElement {
  return make("ul", { class: "findings" }, ...findings.map((finding) => item(cursor, finding)));
}

function item(cursor: Cursor, finding: Finding): HTMLElement {
  const line = make("div", { class: "line" });
  line.append(
    verdictSign(finding.verdict),
    make("b", {}, label(finding.property, 80)),
    make("span", { class: "quiet" }, shown(finding.about, 300)),
  );
  const isExpected = finding.verdict === "broken" && cursor.run.expected.has(finding.property);
  if (isExpected) line.append(make("span", { class: "tag" }, "as expected"));
  else if (!finding.promised) line.append(make("span", { class: "tag" }, "not promised under these faults"));
  const made = make("li", { class: isExpected ? "expected" : finding.verdict }, line);
  if (finding.why !== "") made.append(make("p", { class: "why" }, shown(finding.why, 1000)));
  if (finding.at !== null && finding.verdict !== "holds") {
    const { at } = finding;
    const step = finding.step === null ? "" : `, step ${count(finding.step)}`;
    const go = button("Go there", "Move the cursor to this moment", () => visit(cursor, at, placeOf(cursor.run.steps, finding)));
    made.append(make("p", { class: "where" }, `at ${exactly(at)}${step}`, go));
  }
  return made;
}

/** Says which steps of the run are not in the page. */
export function truncated(cursor: Cursor): HTMLElement[] {
  const { steps, page } = cursor.run;
  const all = page.head.steps;
  const found: string[] = [];
  const numbers = (from: number, until: number) => `steps ${count(steps.first + from)} to ${count(steps.first + until - 1)}`;
  if (steps.length === 0) found.push(`This report has none of the ${counted(all, "step")} of the run.`);
  else if (steps.length < all) {
    found.push(
      `This report shows ${numbers(0, steps.length)} of ${count(all)}. The other ${counted(all - steps.length, "step")} were left out to keep the report small. The verdict, the faults and the leaders are those of the whole run.`,
    );
  }
  const [from, until] = steps.words;
  if (until - from < steps.length) {
    const some = until > from ? `Only ${numbers(from, until)} have their full text.` : "The steps have no full text.";
    found.push(`${some} The others show their time, their node or client, and their cause.`);
  }
  return found.length > 0 ? [make("p", { class: "notice" }, found.join(" "))] : [];
}
