// The merged logs of all nodes, with filters.

import { Effect } from "../format";
import type { Cursor } from "../cursor";
import { causeWords, laneName, who } from "../describe";
import { type Line, logLines, splitLine } from "../model/logs";
import type { Run } from "../model/run";
import { Search } from "../search";
import { foreign, make, section } from "../../page/dom";
import { count, counted, exactly, moment, shown } from "../../page/words";
import { StepList } from "./list";

const ALL = -2;
/** The most characters of a message or its fields in a row. */
const LONGEST = 500;

export function logs(cursor: Cursor): HTMLElement | null {
  const { run } = cursor;
  if (!run.steps.effect.includes(Effect.Log)) return null;
  const part = section(
    "logs",
    "Logs",
    "The log lines of all nodes, in the order of simulated time. Faults appear between them, with any filter. Click a line to move the cursor, or point at it to read a long line. The list follows the cursor.",
    "A JSON line shows its message first, and then its other fields. 3× marks a line that a node wrote three times in a row.",
  );
  const all = logLines(run.steps);
  let kept = all;
  const list = new StepList(cursor, { label: "Log lines", item: "line", row: (_, i) => row(run, kept[i]!) });
  const search = new Search(run);
  const box = make("input", { type: "search", placeholder: "Filter by text", "aria-label": "Filter log lines", autocomplete: "off" });
  const whose = writers(run, all);
  const found = make("span", { class: "quiet", role: "status" });
  const apply = () => {
    const lane = Number(whose.value);
    search.look(box.value);
    kept = all.filter(({ place, text }) => text === null || ((lane === ALL || run.steps.lane[place] === lane) && (search.empty || search.text(text))));
    found.textContent = counted(kept.reduce((sum, { text, times }) => (text === null ? sum : sum + times), 0), "line");
    list.show(kept.map(({ place }) => place));
  };
  let waiting = 0;
  box.addEventListener("input", () => {
    clearTimeout(waiting);
    waiting = setTimeout(apply, 120);
  });
  whose.addEventListener("change", apply);
  apply();
  part.append(make("div", { class: "bar" }, box, make("label", {}, "Show ", whose), found, leftOut(run)), list.element);
  return part;
}

/** A choice of the nodes and clients that have a log. */
function writers(run: Run, lines: Line[]): HTMLSelectElement {
  const lanes = new Set(lines.filter(({ text }) => text !== null).map(({ place }) => run.steps.lane[place]!));
  const options = [...run.nodes, ...run.clients].filter((lane) => lanes.has(lane)).map((lane) => make("option", { value: String(lane) }, laneName(run, lane)));
  return make("select", { "aria-label": "Node whose log is shown" }, make("option", { value: String(ALL) }, "all nodes"), ...options);
}

function leftOut({ steps, page }: Run): HTMLElement | null {
  const [from, until] = steps.words;
  if (until - from >= page.head.steps) return null;
  return make("span", { class: "quiet" }, `This report has only the lines from ${moment(steps.at[from]!)} to ${moment(steps.at[until - 1]!)}. Replay with --dump DIR for all lines.`);
}

function row(run: Run, { place, text, times, last }: Line): HTMLElement {
  const whole = text === null ? causeWords(run, place) : run.texts.get(text);
  const [message, fields] = splitLine(whole);
  return make(
    "div",
    { title: shown(whole) },
    make("span", { class: "time" }, exactly(run.steps.at[place]!)),
    make("span", { class: "who" }, who(run, place)),
    times === 1 ? null : make("span", { class: "times", title: `Repeated until ${exactly(run.steps.at[last]!)}` }, `${count(times)}×`),
    make("span", { class: "what" }, foreign(message.replaceAll("\t", "  "), LONGEST), fields === "" ? null : make("span", { class: "quiet" }, "  ", foreign(fields, LONGEST))),
  );
}
