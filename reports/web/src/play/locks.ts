// Who holds which lock, as the holders believe. There can be several: of a shared lock, or after a lock has expired.

import { make } from "../page/dom";
import { counted, moment } from "../page/words";
import { laneName } from "../run/describe";
import { lifeAt } from "../run/model/lives";
import type { Run } from "../run/model/run";
import type { View } from "./view";

/** The most locks that are listed. Those with the most holders come first. */
const MOST = 8;

export interface Hold {
  lock: string;
  lane: number;
  token: string;
  from: number;
  until: number;
}

/** All holds of each lock. A crash ends a hold, too. */
export function holdsOf({ page, lives }: Run): Map<string, Hold[]> {
  const locks = new Map<string, Hold[]>();
  const open = new Map<string, Hold>();
  for (const [from, lane, takes, lock, token] of page.holds ?? []) {
    const hold: Hold = { lock, lane, token, from, until: Infinity };
    const earlier = open.get(`${lane} ${lock}`);
    if (earlier !== undefined) earlier.until = Math.min(earlier.until, hold.from);
    if (!takes) continue;
    hold.until = lives.ofLane[lane]!.find((life) => life.is === "down" && life.from >= hold.from)?.from ?? Infinity;
    open.set(`${lane} ${lock}`, hold);
    if (!locks.has(lock)) locks.set(lock, []);
    locks.get(lock)!.push(hold);
  }
  return locks;
}

export function locks(): { element: HTMLElement; render: (view: View) => void } {
  const element = make("ul", { class: "locks", "aria-label": "Locks and their holders" });
  const render = (view: View): void => {
    element.hidden = view.locks.length === 0;
    const now = view.locks.map((lock) => ({ lock, holds: view.holds.filter((hold) => hold.lock === lock) }));
    if (now.length > MOST) now.sort((a, b) => b.holds.length - a.holds.length);
    element.replaceChildren(...now.slice(0, MOST).map(({ lock, holds }) => row(view, lock, holds)));
    if (now.length > MOST) element.append(make("li", { class: "quiet" }, `and ${counted(now.length - MOST, "more lock")}`));
  };
  return { element, render };
}

function row({ run, time }: View, lock: string, holds: Hold[]): HTMLElement {
  const holders = holds.map(({ lane, token, from }) => {
    const is = lifeAt(run.lives, lane, time)?.is ?? "up";
    return make("span", { class: "tag holder" }, make("strong", {}, laneName(run, lane)), `, token ${token}, since ${moment(from)}${is === "up" ? "" : `, ${is}`}`);
  });
  const number = make("span", { class: holds.length > 1 ? "several" : "quiet" }, holds.length === 0 ? "no holder" : counted(holds.length, "holder"));
  return make("li", {}, make("strong", {}, `Lock ${lock}`), number, ...holders);
}
