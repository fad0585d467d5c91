// What each client asks, and the latest answer that it received.

import { make, setText } from "../page/dom";
import { label } from "../page/words";
import { laneName } from "../run/describe";
import { OK, UNKNOWN } from "../run/model/operations";
import type { Run } from "../run/model/run";
import { upperBound } from "../run/model/search";
import type { Session } from "./session";
import { DATABASE, isDebugText, type Statuses, withoutTypes } from "./statuses";
import type { View } from "./view";

/** The most clients that are listed. */
const MOST = 8;

export function clients(): { element: HTMLElement; render: (view: View) => void } {
  const element = make("ul", { class: "asked", "aria-label": "Clients" });
  let known: Run | null = null;
  let rows: { lane: number; operations: number[]; calls: number[]; words: HTMLElement }[] = [];
  const rebuild = (run: Run, statuses: Statuses) => {
    known = run;
    const asking = run.clients.filter((lane) => statuses.role(lane) !== DATABASE);
    rows = asking.slice(0, MOST).map((lane) => {
      // The operations of a leader, such as the end of a lease, have a number that is no lane.
      const operations = run.page.operations.lane.flatMap((own, i) => (own === lane ? [i] : []));
      return { lane, operations, calls: operations.map((i) => run.operations.call[i]!), words: make("span") };
    });
    element.replaceChildren(...rows.map(({ lane, words }) => make("li", {}, make("strong", {}, laneName(run, lane)), " ", words)));
    if (asking.length > MOST) element.append(make("li", { class: "quiet" }, `and ${asking.length - MOST} more clients`));
  };
  const render = ({ run, statuses, time }: View) => {
    if (run !== known) rebuild(run, statuses);
    for (const { operations, calls, words } of rows) words.textContent = asked(run, operations[upperBound(calls, time) - 1], time, !statuses.isEmpty);
  };
  return { element, render };
}

/** The latest request of the user and its response. It is beside the cluster, because the list of clients may be hidden. */
export function ownRequest(session: Session): { element: HTMLElement; render: (view: View) => void } {
  const element = make("p", { class: "response", role: "status" });
  let known: Run | null = null;
  let operations: number[] = [];

  const render = ({ run, statuses, time }: View) => {
    if (run !== known) {
      // The user's client comes after all others that ask.
      const hasAsked = session.choice.acts.some((act) => act.verb === "ask");
      const lane = hasAsked ? run.clients.filter((one) => statuses.role(one) !== DATABASE).at(-1) : undefined;
      operations = run.page.operations.lane.flatMap((own, i) => (own === lane ? [i] : []));
      known = run;
    }

    const latest = operations.filter((i) => run.operations.call[i]! <= time).at(-1);
    setText(element, latest === undefined ? "" : `Your client: ${asked(run, latest, time, !statuses.isEmpty)}`);
  };
  return { element, render };
}

/** `isPlain`: without Rust's types. */
function asked({ operations, texts }: Run, i: number | undefined, time: number, isPlain: boolean): string {
  if (i === undefined) return "has sent no request yet";
  const both = [texts.get(operations.op[i]!), texts.get(operations.reply[i]!)];
  const [request, answer] = (isPlain && both.some(isDebugText) ? both.map(withoutTypes) : both).map((text) => label(text, 40));
  if (operations.returned[i] === 0 || operations.end[i]! > time) return `waits for a response: ${request}`;
  const ending = operations.ending[i];
  if (ending === UNKNOWN) return `gave up: ${request}`;
  return `${request}${answer === "" ? "" : ` → ${answer}`}${ending === OK ? "" : " (failed)"}`;
}
