// The words around the story: the verdict and the violation above it, the other properties and the command below.

import { command } from "../../page/command";
import { foreign, make } from "../../page/dom";
import { label, plainLines, shown } from "../../page/words";
import { type Run, violated } from "../model/run";
import type { Origin } from "../format";
import { caveats, isDemonstration, meaning, reason, verdictLine } from "../panes/header";
import type { Failure } from "./format";

export function failureHeader(run: Run, origin: Origin, { size, bugs }: Failure): HTMLElement {
  const { head } = run.page;
  const name = shown(head.title || head.scenario, 300);
  const finding = violated(run);
  const [headline, rest] = finding === undefined ? [name, ""] : reason(run, finding);

  const planted = bugs.map(({ id, about }) => make("p", { class: "planted" }, "The planted bug ", make("b", {}, label(id, 80)), about === "" ? "" : ": ", foreign(about, 400), "."));

  return make(
    "header",
    {},
    verdictLine(run, origin, size),
    make("h1", {}, headline),
    rest === "" ? null : make("p", { class: "lead" }, rest),
    caveats(run),
    isDemonstration(run) ? make("p", { class: "lead" }, "Scenario: ", name) : null,
    ...planted,
  );
}

/** What the leading property means, and a line for each other one that failed. */
export function otherProperties(run: Run, { firstInvariant }: Origin, { others }: Failure): HTMLElement {
  const lead = violated(run);
  const explained = lead === undefined ? null : make("li", { class: "meaning" }, make("b", {}, "✗ "), ...meaning(run, lead));

  const lines = others.map(({ property, why }) => {
    const name = make("b", { class: "fails" }, `✗ ${label(property, 80)}`);
    const verb = property === firstInvariant ? " failed first" : " also fails";
    return make("li", { title: shown(why, 1000) }, name, verb, why === "" ? "" : ": ", foreign(plainLines(why).join(" "), 1000));
  });

  return make("ul", { class: "others" }, explained, ...lines);
}

/** The command that repeats the run. Its options that name planted bugs are marked like the bugs. */
export function replayCommand({ page }: Run): HTMLElement {
  const line = command(page.head.reproduce, "repeats this run", "Repeat this run:");
  const code = line.querySelector("code")!;

  const parts = code.textContent.split(/(--bug[ =]\S+)/);
  code.replaceChildren(...parts.map((part, i) => (i % 2 === 0 ? part : make("span", { class: "planted" }, part))));

  return line;
}
