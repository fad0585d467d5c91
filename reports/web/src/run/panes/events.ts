// The list of steps, with search and filters.

import type { Cursor } from "../cursor";
import { causeWords, effectsLine, laneName, stepNumber, who } from "../describe";
import type { Run } from "../model/run";
import { button, make, section } from "../../page/dom";
import { pinnedPast } from "../pinned";
import { Search } from "../search";
import { counted, exactly } from "../../page/words";
import { StepList } from "./list";

const ALL = -2;

export function events(cursor: Cursor): HTMLElement {
  const part = section(
    "events",
    "Events",
    "Everything that happens is a step: a message arrives, a timer expires, an fsync completes, or a fault occurs. Each line shows the number of the step, its time, the node or client, the cause and the effects.",
    "Click a step to pin it. Its details then appear beside the diagram, with links to its cause and to the steps that it caused. The causal past of a step is everything that can have influenced it: the earlier steps of the same node, and the steps behind each message that the node had received.",
  );
  const search = new Search(cursor.run);
  const list = new StepList(cursor, { label: "Steps", item: "step", row: (place) => row(cursor.run, place, search) });
  const filter = filters(cursor, list);
  part.append(make("div", { class: "bar" }, ...finder(cursor, search, list), ...filter));
  part.append(list.element);
  return part;
}

function row(run: Run, place: number, search: Search): HTMLElement {
  const effects = effectsLine(run, place);
  return make(
    "div",
    !search.empty && search.matches(place) ? { class: "match" } : {},
    make("span", { class: "number" }, stepNumber(run, place)),
    make("span", { class: "time" }, exactly(run.steps.at[place]!)),
    make("span", { class: "who" }, who(run, place)),
    make("span", { class: "what" }, causeWords(run, place)),
    effects === "" ? null : make("span", { class: "effects" }, effects),
  );
}

function finder(cursor: Cursor, search: Search, list: StepList): HTMLElement[] {
  const box = make("input", { type: "search", id: "search", placeholder: "Search text, message kind or node", "aria-label": "Search steps", autocomplete: "off" });
  const found = make("span", { class: "quiet", role: "status" });
  const go = (direction: 1 | -1) => {
    if (search.empty) return;
    const next = search.next(cursor.view.place, direction);
    if (next >= 0) cursor.pin(next);
    else found.textContent = direction > 0 ? "no match after the cursor" : "no match before the cursor";
  };
  let waiting = 0;
  box.addEventListener("input", () => {
    clearTimeout(waiting);
    waiting = setTimeout(() => {
      search.look(box.value);
      found.textContent = search.empty ? "" : counted(search.count(), "match", "matches");
      if (!search.empty && !search.matches(cursor.view.place)) {
        const next = search.next(cursor.view.place, 1);
        const nearest = next >= 0 ? next : search.next(cursor.view.place, -1);
        if (nearest >= 0) cursor.step(nearest);
      }
      list.refresh();
    }, 120);
  });
  box.addEventListener("keydown", (event) => {
    if (event.key !== "Enter") return;
    event.preventDefault();
    go(event.shiftKey ? -1 : 1);
  });
  return [box, button("Previous", "Previous match (Shift+Enter)", () => go(-1)), button("Next", "Next match (Enter)", () => go(1)), found];
}

function filters(cursor: Cursor, list: StepList): HTMLElement[] {
  const { run } = cursor;
  const whose = make("select", { "aria-label": "Node or client whose steps are listed" });
  whose.append(make("option", { value: String(ALL) }, "all steps"), make("option", { value: "-1" }, "faults"));
  run.page.lanes.forEach((_, lane) => whose.append(make("option", { value: String(lane) }, laneName(run, lane))));
  const only = make("input", { type: "checkbox" });
  const apply = () => {
    const lane = Number(whose.value);
    const past = only.checked ? pinnedPast(cursor) : null;
    list.show(kept(cursor, lane, past));
  };
  whose.addEventListener("change", apply);
  only.addEventListener("change", () => {
    if (only.checked && cursor.view.pinned < 0) cursor.pin(cursor.view.place);
    if (only.checked) cursor.set({ past: true });
    apply();
  });
  cursor.listen((view, changed) => {
    if (changed.has("past") && !view.past && only.checked) only.checked = false;
    if (changed.has("past") || (changed.has("pinned") && only.checked && view.past)) apply();
  });
  apply();
  return [make("label", {}, "Show ", whose), make("label", {}, only, "only the causal past of the pinned step")];
}

function kept(cursor: Cursor, lane: number, past: Uint8Array | null): Int32Array {
  const { steps } = cursor.run;
  const found: number[] = [];
  for (let place = 0; place < steps.length; place++) {
    if ((lane === ALL || steps.lane[place] === lane) && (past === null || past[place] === 1)) found.push(place);
  }
  return Int32Array.from(found);
}
