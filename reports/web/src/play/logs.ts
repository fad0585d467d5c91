// The logs of the nodes, with one column for each index.

import { make } from "../page/dom";
import { count, label } from "../page/words";
import { laneName } from "../run/describe";
import { isCrowd } from "../run/model/replicas";
import type { Entry } from "./format";
import type { View } from "./view";

/** The newest columns that fit beside the cluster: for terms, and for longer labels. */
const [NARROW, WIDE] = [10, 5];

export function logs(): { element: HTMLElement; render: (view: View) => void } {
  const element = make("section", { class: "logs", "aria-label": "The logs" });
  let known: Entry[][] = [];

  const render = (view: View) => {
    element.hidden = view.logsAbout === "" || isCrowd(view.run);
    if (element.hidden) return;

    const all = view.run.nodes.map((_, node) => view.log(node));
    if (all.every((log, node) => log === known[node])) return;
    known = all;

    const isOfTerms = view.logsAbout === "term";
    const indexes = new Set(all.flat().map(([index]) => index));
    const columns = [...indexes].sort((a, b) => a - b).slice(isOfTerms ? -NARROW : -WIDE);
    const heads = columns.map((index) => make("th", { scope: "col" }, count(index)));

    const rows = all.map((log, node) => {
      const cells = columns.map((index) => cell(log.find((entry) => entry[0] === index), isOfTerms));
      return make("tr", {}, make("th", { scope: "row" }, laneName(view.run, node)), ...cells);
    });

    const head = make("tr", {}, make("th", { scope: "col" }, "index"), ...heads);
    const key = make("span", { class: "quiet" }, `each entry shows its ${label(view.logsAbout)}; filled entries are committed`);
    element.replaceChildren(make("h2", {}, "The logs ", key), make("table", {}, make("thead", {}, head), make("tbody", {}, ...rows)));
  };

  return { element, render };
}

function cell(entry: Entry | undefined, isOfTerms: boolean): HTMLElement {
  if (entry === undefined) return make("td");

  const [, text, isCommitted] = entry;
  const title = `${label(text, 60)}: ${isCommitted ? "committed" : "not committed"}, as far as this node knows`;
  const made = make("td", { class: isCommitted ? "entry done" : "entry", title }, label(text, 14));
  made.style.setProperty("--epoch", `var(--hue-${isOfTerms ? Number(text) % 5 : 0})`);
  return made;
}
