// The words around the story: the verdict and the violation above it, the other properties and the command below.

import { command } from "../../page/command";
import { foreign, make } from "../../page/dom";
import { label, shown } from "../../page/words";
import { type Run, violated } from "../model/run";
import { caveats, isDemonstration, reason, verdictLine } from "../panes/header";
import type { Failure } from "./format";

export function failureHeader(run: Run, { isReduced, size, bugs }: Failure): HTMLElement {
  const { head } = run.page;
  const name = shown(head.title || head.scenario, 300);
  const finding = violated(run);
  const [headline, rest] = finding === undefined ? [name, ""] : reason(run, finding);

  const extent = make("p", { class: "size" }, isReduced ? "Shrunk to " : "", foreign(size, 400));
  const planted = bugs.map(({ id, about }) => make("p", { class: "planted" }, "The planted bug ", make("b", {}, label(id, 80)), about === "" ? "" : ": ", foreign(about, 400), "."));

  return make(
    "header",
    {},
    verdictLine(run, extent),
    make("h1", {}, headline),
    rest === "" ? null : make("p", { class: "lead" }, rest),
    caveats(run),
    isDemonstration(run) ? make("p", { class: "lead" }, "Scenario: ", name) : null,
    ...planted,
  );
}

export function otherProperties({ others }: Failure): HTMLElement | null {
  if (others.length === 0) return null;

  const lines = others.map(({ property, why }) => {
    const name = make("b", { class: "fails" }, `✗ ${label(property, 80)}`);
    return make("li", { title: shown(why, 1000) }, name, why === "" ? " also fails" : " also fails: ", foreign(why, 1000));
  });

  return make("ul", { class: "others" }, ...lines);
}

/** The command that repeats the run. Its options that name planted bugs are marked like the bugs. */
export function replayCommand({ page }: Run): HTMLElement {
  const line = command(page.head.reproduce, "repeats this run", "Repeat this run:");
  const code = line.querySelector("code")!;

  const parts = code.textContent.split(/(--bug[ =]\S+)/);
  code.replaceChildren(...parts.map((part, i) => (i % 2 === 0 ? part : make("span", { class: "planted" }, part))));

  return line;
}
