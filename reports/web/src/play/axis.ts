// The time axis: who led when, the faults, and the moment that is shown.

import { epochName } from "../run/model/wording";
import { draw } from "../page/svg";
import { label, mark, moment } from "../page/words";
import { laneName } from "../run/describe";
import type { Run } from "../run/model/run";
import type { Session } from "./session";
import type { View } from "./view";

const LEFT = 12;
const RIGHT = 12;
const TOP = 18;
const BAND = 15;
const ROW = 14;
/** The most rows of faults, and of leaders. Later ones share the last row. */
const BANDS = 2;

export function axis(session: Session): { element: SVGSVGElement; render: (view: View) => void } {
  const element = draw("svg", { class: "axis", role: "slider", tabindex: 0, "aria-label": "Moment of the run", "aria-valuemin": 0 });
  const line = draw("line", { class: "now", y1: 4 });
  let [width, scale] = [0, 1];
  const x = (time: number) => LEFT + time * scale;
  const rebuild = () => {
    const { run, end } = session.scene;
    width = Math.max(280, element.clientWidth || 900);
    scale = (width - LEFT - RIGHT) / end;
    const [bands, rows] = [faults(run, x), leaders(run, x)];
    const height = TOP + bands.height + rows.height + 6;
    element.setAttribute("viewBox", `0 0 ${width} ${height}`);
    element.setAttribute("height", String(height));
    element.setAttribute("aria-valuemax", String(end / 1e9));
    line.setAttribute("y2", String(height));
    const lanes = draw("g", { transform: `translate(0 ${TOP + bands.height})` }, ...rows.drawn);
    element.replaceChildren(...ticks(end, width, x), draw("g", { transform: `translate(0 ${TOP})` }, ...bands.drawn), lanes, line);
  };
  const moveLine = (time: number) => {
    line.setAttribute("x1", x(time).toFixed(1));
    line.setAttribute("x2", x(time).toFixed(1));
  };
  const render = (view: View) => {
    if (width === 0) rebuild();
    moveLine(view.time);
    element.setAttribute("aria-valuenow", (view.time / 1e9).toFixed(3));
    element.setAttribute("aria-valuetext", moment(view.time));
  };
  session.listen((hasNewRun) => hasNewRun && rebuild());

  // The axis also becomes narrower while the window keeps its size, for example when the editor opens beside it.
  const sizes = new ResizeObserver(() => {
    if (element.clientWidth === 0 || Math.max(280, element.clientWidth) === width) return;
    // A new height inside the observer would be reported as an error.
    requestAnimationFrame(() => {
      rebuild();
      moveLine(session.time);
    });
  });
  sizes.observe(element);
  session.signal.addEventListener("abort", () => sizes.disconnect());

  scrub(session, element, (at) => (at - LEFT) / scale);
  return { element, render };
}

function scrub(session: Session, element: SVGSVGElement, timeOf: (x: number) => number): void {
  const go = (event: PointerEvent) => {
    session.play(false);
    session.goTo(timeOf(event.clientX - element.getBoundingClientRect().left));
  };
  element.addEventListener("pointerdown", (event) => {
    element.setPointerCapture(event.pointerId);
    go(event);
  });
  element.addEventListener("pointermove", (event) => element.hasPointerCapture(event.pointerId) && go(event));
}

function ticks(end: number, width: number, x: (time: number) => number): SVGElement[] {
  const least = (end / (width - LEFT)) * 70;
  const power = 10 ** Math.floor(Math.log10(least));
  const step = [1, 2, 5, 10].map((n) => n * power).find((one) => one >= least)!;
  const found: SVGElement[] = [];
  for (let time = 0; time <= end; time += step) {
    const isLast = x(time) > width - 30;
    found.push(draw("text", { x: isLast ? width - 2 : x(time), y: 12, "text-anchor": isLast ? "end" : "start" }, mark(time, step)));
  }
  return found;
}

interface Rows {
  drawn: SVGElement[];
  height: number;
}

/** The first row that is free at this time. `ends` has the time until which each row is taken. */
function takeRow(ends: number[], from: number, until: number): number {
  const free = ends.findIndex((end) => end <= from);
  const row = free >= 0 ? free : Math.min(ends.length, BANDS - 1);
  ends[row] = Math.max(until, from + 1);
  return row;
}

function faults(run: Run, x: (time: number) => number): Rows {
  const ends: number[] = [];
  const drawn = run.page.faults.map(({ id, kind, words, from, until }) => {
    const row = takeRow(ends, from, until ?? from);
    const [left, right] = [x(from), x(until ?? from)];
    const text = label(words, Math.floor((right - left) / 6.5));
    return draw(
      "g",
      { class: "fault" },
      draw("title", {}, `fault ${id} (${kind}): ${label(words, 200)}`),
      draw("rect", { x: left, y: row * BAND + 1, width: Math.max(3, right - left), height: BAND - 2, rx: 2 }),
      draw("text", { x: left + 5, y: row * BAND + 11.5 }, right - left > 40 ? text : ""),
    );
  });
  return { drawn, height: ends.length * BAND };
}

/** Two leaders at one time get two rows. */
function leaders(run: Run, x: (time: number) => number): Rows {
  const ends: number[] = [];
  const drawn: SVGElement[] = [];

  for (const { at, until, lane, epoch } of run.lives.leaders) {
    const top = takeRow(ends, at, until) * ROW;
    const left = x(at);
    const wide = Math.max(2, x(until) - left);
    const name = laneName(run, lane);
    const words = `${name} leads${epoch > 0 ? epochName(run, epoch, " in ") : ""}`;
    const text = [words, name].find((one) => one.length * 6.5 + 6 < wide) ?? "";

    const bar = draw("rect", { x: left, y: top + 1, width: wide, height: ROW - 2, rx: 2 });
    const group = draw("g", { class: "leads" }, draw("title", {}, words), bar, draw("text", { x: left + 4, y: top + 11 }, text));
    group.style.setProperty("--epoch", `var(--hue-${epoch % 5})`);
    drawn.push(group);
  }

  return { drawn, height: Math.max(1, ends.length) * ROW };
}
