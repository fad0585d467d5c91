// What the protocol promises, up to the moment that is shown.

import { button, fold, make, setText } from "../page/dom";
import { verdictSign } from "../page/verdicts";
import { counted, label, moment, plainLines, shown } from "../page/words";
import type { Run } from "../run/model/run";
import type { Beside } from "./format";
import { roundedUp } from "./moment";
import type { Session } from "./session";
import type { View } from "./view";

/** The promises that the run breaks, the first violation first. */
export function brokenPromises(run: Run): Violation[] {
  return violations(run, true);
}

interface Violation {
  property: string;
  why: string;
  at: number;
}

function violations({ page, end }: Run, promised: boolean): Violation[] {
  const broken = page.findings.filter((finding) => finding.promised === promised && finding.verdict === "broken");
  return broken.map(({ property, why, at }) => ({ property, why, at: Math.min(roundedUp(at ?? end), end) })).sort((a, b) => a.at - b.at);
}

export function promises(session: Session): { element: HTMLElement; render: (view: View) => void } {
  const words = make("span", { role: "status" });
  const go = button("Go to the moment", "Show the cluster at the violation", () => {
    const [first] = [...brokenPromises(session.scene.run), ...violations(session.scene.run, false)];
    session.play(false);
    if (first !== undefined) session.goTo(first.at);
  });
  const element = make("div", { class: "promises" }, words, go);

  const render = ({ run, time }: View) => {
    const [first] = brokenPromises(run);
    const isBroken = first !== undefined && first.at <= time;
    const { requirements, isPart, not_promised } = session.scene;
    const missed = first === undefined ? requirements.find(({ met }) => met === false) : undefined;
    const excused = isPart || first !== undefined ? [] : violations(run, false);
    const why = not_promised === null ? null : shown(not_promised.replaceAll("`", ""), 400);
    element.classList.toggle("broken", isBroken || missed !== undefined || excused.length > 0);
    go.hidden = first === undefined && excused.length === 0;

    if (isBroken) setText(words, `✗ ${first.property} is broken: ${shown(plainLines(first.why).join(" "), 240)}`);
    else if (isPart) setText(words, "Checking the promises …");
    else if (first !== undefined) setText(words, `At ${moment(first.at)}, a promise will be broken.`);
    else if (missed !== undefined) setText(words, `✗ This run does not meet an expectation of the scenario: ${shown(missed.name, 120)}${missed.why === "" ? "" : ` (${shown(missed.why, 160)})`}`);
    else if (excused.length > 0) setText(words, `✗ ${why ?? `${label(excused[0]!.property, 60)} failed`}.`);
    else if (why !== null) setText(words, `No check has failed, but ${why}.`);
    else setText(words, kept(run.page.findings.filter((finding) => finding.promised).map((finding) => finding.verdict), requirements));
  };

  return { element, render };
}

/** The checked properties, each with its verdict for the whole run. */
export function promiseList(session: Session): { element: HTMLElement; render: () => void } {
  const list = make("ul", { class: "checked" });

  const render = () => {
    const { run, isPart } = session.scene;
    const lines = run.page.findings.map(({ property, verdict, promised }) => make("li", {}, label(property, 60), " ", verdictSign(verdict), promised ? "" : " (not promised)"));
    list.replaceChildren(...(isPart ? [] : lines));
  };

  return { element: fold("The promises of this run", list), render };
}

function kept(verdicts: string[], requirements: Beside["requirements"]): string {
  const held = verdicts.filter((verdict) => verdict === "holds").length;
  const open = verdicts.length - held + requirements.filter(({ met }) => met === null).length;
  if (held === 0) return "This run could not check any promise.";

  return `✓ ${counted(held, "promise")} kept in this run${open === 0 ? "" : `, ${open} not judged`}`;
}
