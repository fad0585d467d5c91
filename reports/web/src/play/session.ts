// What the user watches and does: a scenario with changes, its run, and a moment of this run.
//
// Each change asks for the run again. It is equal up to the change, so the moment stays the same. Of a long run, the page
// has only the steps around that moment, and asks for others when it moves.

import { shown } from "../page/words";
import type { Act, Deed } from "./acts";
import { type Choice, compute, Refused, type Scene } from "./engine";
import { roundedUp } from "./moment";
import { brokenPromises } from "./promises";
import { firstSpeed, glideLength, SPEEDS } from "./speed";
import { passed, type Stop, stopsOf } from "./stops";
import { isWhole, needsOtherSteps, startFor } from "./window";

/** Longest step of the animation, in milliseconds. A hidden page does not run ahead. */
const LONGEST_FRAME = 60;
/** The part of the run that is computed and shown first, from the current moment on, in nanoseconds. */
const NEAR = 2e9;

/** The next microsecond, to which the times of a run are rounded. What is on the screen stays as it is. */
function after(time: number): number {
  return (Math.floor(time / 1000) + 1) * 1000;
}

/** Another run that is shown beside the first one. */
export interface Branch {
  title: string;
  change: Change;
  /** The choice of the first run, of which `change` has made this one. */
  base: Choice;
  choice: Choice;
  scene: Scene;
}

/** How a run differs from another one. */
export type Change = (choice: Choice) => Partial<Choice>;

/** The way from one caption to the next. `begun` and `length` are in milliseconds of real time. */
interface Glide {
  from: number;
  to: number;
  begun: number;
  length: number;
}

type Listener = (hasNewRun: boolean) => void;

export class Session {
  time = 0;
  speed: number;
  isPlaying = false;
  other: Branch | null = null;
  /** How many whole runs the page has shown. */
  runs = 1;
  /** A message for the user; empty if there is none. */
  notice = "";
  /** Where Continue stops. */
  stops: Stop[];
  private glide: Glide | null = null;
  private lastId: number;
  private before: Choice[];
  private after: Choice[] = [];
  private asked: AbortController | null = null;
  /** Whether the last run had too many steps for one answer. */
  private isLong: boolean;
  /** The requests that have no answer yet. */
  private pending = 0;
  /** For which start each scene was asked. The same request would give nothing new. */
  private readonly starts = new WeakMap<Scene, number>();
  /** What was asked for last. A quick second click adds to it. */
  private wanted: Choice;
  private readonly listeners: Listener[] = [];
  private last: number | null = null;
  private readonly ending = new AbortController();

  constructor(
    public choice: Choice,
    public scene: Scene,
  ) {
    this.wanted = choice;
    this.before = earlierChoices(choice);
    this.isLong = !isWhole(scene);
    this.speed = firstSpeed(scene);
    this.stops = stopsOf(choice, scene);
    this.lastId = Math.max(0, ...choice.acts.map((act) => act.id));
    requestAnimationFrame((now) => this.frame(now));
  }

  listen(listener: Listener): void {
    this.listeners.push(listener);
  }

  private notify(hasNewRun = false): void {
    if (hasNewRun) this.stops = stopsOf(this.choice, this.scene);
    for (const listener of this.listeners) listener(hasNewRun);
    void this.loadSteps(this);
    if (this.other === null) return;

    if (this.other.base === this.choice) void this.loadSteps(this.other);
    else if (this.pending === 0) void this.compare(this.other.title, this.other.change);
  }

  /** Asks for the steps around the current moment, if this run or the one beside it lacks them. */
  private async loadSteps(side: { choice: Choice; scene: Scene }): Promise<void> {
    const { choice, scene } = side;
    if (this.pending > 0 || scene.isPart || !needsOtherSteps(scene, this.time)) return;
    const from = startFor(scene, this.time);
    if (from === this.starts.get(scene)) return;

    this.pending++;
    try {
      const next = await compute(choice, this.signal, null, from);
      this.starts.set(next, from);
      if (side.scene === scene) side.scene = next;
    } catch (error) {
      this.starts.set(scene, from);
      this.fail(error);
    }
    this.pending--;
    if (!this.signal.aborted) this.notify(true);
  }

  /** Ends the session, because the page shows another one. */
  close(): void {
    this.asked?.abort();
    this.ending.abort();
  }

  /** Aborted when the session ends. Listeners of the whole page end with it. */
  get signal(): AbortSignal {
    return this.ending.signal;
  }

  /** When all faults heal. Later ones are impossible. */
  get heal(): number {
    return this.scene.run.page.head.heal;
  }

  goTo(time: number): void {
    if (this.glide !== null) [this.glide, this.isPlaying] = [null, false];
    this.time = Math.min(Math.max(0, time), this.scene.end);
    this.notify();
  }

  play(isPlaying: boolean): void {
    if (isPlaying && this.time >= this.scene.end) this.time = 0;
    this.isPlaying = isPlaying;
    this.glide = null;
    this.notify();
  }

  /** The time of the next caption, or else the end of the run. */
  get nextStop(): number {
    return Math.min(this.stops[passed(this.stops, this.time)]?.at ?? Infinity, this.scene.end);
  }

  get isGliding(): boolean {
    return this.glide !== null;
  }

  /** Plays to the next caption in about two seconds, however far it is. A second call jumps there. */
  continue(): void {
    if (this.glide !== null) return this.goTo(this.glide.to);
    if (this.time >= this.scene.end) return this.goTo(0);

    const to = this.nextStop;
    this.glide = { from: this.time, to, begun: performance.now(), length: glideLength(to - this.time, this.speed) };
    this.isPlaying = true;
    this.notify();
  }

  pace(by: number): void {
    this.speed = Math.min(SPEEDS.length - 1, Math.max(0, this.speed + by));
    this.notify();
  }

  private frame(now: number): void {
    if (this.signal.aborted) return;
    if (this.glide !== null) this.glideOn(this.glide, now);
    else if (this.isPlaying && this.last !== null) this.advance(Math.min(LONGEST_FRAME, now - this.last) * 1e6 * SPEEDS[this.speed]!);
    this.last = now;
    requestAnimationFrame((next) => this.frame(next));
  }

  /** It starts and ends slowly, so that the messages after one caption and before the next are visible. */
  private glideOn({ from, to, begun, length }: Glide, now: number): void {
    const part = Math.max(0, now - begun) / length;
    if (part >= 1) return this.goTo(to);

    // The caption changes only when the run stands still.
    this.time = Math.min(to - 1, from + ((to - from) * (1 - Math.cos(Math.PI * part))) / 2);
    this.notify();
  }

  /** Moves on, but stops at each text of a lesson and at the first violation and refused write, so that the user sees them. */
  private advance(by: number): void {
    const { scene, time } = this;
    const until = time + by;
    const refusals = [...scene.statuses.writes.values()].map((writes) => writes.find((write) => !write.isMade)?.at);
    // The texts of a lesson explain these moments.
    const texts = this.stops.filter((stop) => stop.isOfLesson).map((stop) => stop.at);
    const surprises = texts.length === this.stops.length ? [] : [scene.run.violation?.at, ...refusals].map((at) => at && roundedUp(at));
    const stops = [brokenPromises(scene.run)[0]?.at, ...surprises, ...texts];
    const ahead = stops.filter((at): at is number => typeof at === "number" && time < at && at <= until);
    this.time = Math.max(time, Math.min(...ahead, until, scene.shown.until ?? scene.end, scene.end));
    if (ahead.length > 0 || this.time >= scene.end) this.isPlaying = false;
    this.notify();
  }

  /** Does something to the cluster now, or at another time. */
  act(deeds: Deed[], at = after(this.time)): Promise<boolean> {
    if (at >= this.heal) {
      this.notice = "All faults have healed by now. Go back in time to add one.";
      this.notify();
      return Promise.resolve(false);
    }
    const acts = deeds.map((deed): Act => ({ ...deed, id: ++this.lastId, at, until: null }));
    return this.change({ acts: [...this.wanted.acts, ...acts] }, Math.max(at, this.time));
  }

  /** Ends an act that lasts. */
  end(act: Act): Promise<boolean> {
    const until = after(this.time);
    return this.change({ acts: this.wanted.acts.map((one) => (one.id === act.id ? { ...one, until } : one)) }, until);
  }

  /** Takes back an act. */
  remove(act: Act): Promise<boolean> {
    return this.change(withoutAct(act)(this.wanted));
  }

  change(changes: Partial<Choice>, time = this.time): Promise<boolean> {
    const was = this.choice;
    return this.ask({ ...this.wanted, ...changes }, time, () => {
      [this.before, this.after] = [[...this.before, was], []];
    });
  }

  async undo(): Promise<void> {
    const [choice, was] = [this.before.at(-1), this.choice];
    if (choice === undefined) return;
    await this.ask(choice, this.time, () => {
      [this.before, this.after] = [this.before.slice(0, -1), [...this.after, was]];
    });
  }

  async redo(): Promise<void> {
    const [choice, was] = [this.after.at(-1), this.choice];
    if (choice === undefined) return;
    await this.ask(choice, this.time, () => {
      [this.before, this.after] = [[...this.before, was], this.after.slice(0, -1)];
    });
  }

  get canUndo(): boolean {
    return this.before.length > 0;
  }

  get canRedo(): boolean {
    return this.after.length > 0;
  }

  /** Shows the run with a change beside this one. It follows all later changes of this one. */
  async compare(title: string, change: Change): Promise<void> {
    const base = this.choice;
    const choice = { ...base, ...change(base) };

    this.pending++;
    try {
      this.other = { title, change, base, choice, scene: await compute(choice, this.signal, null, this.start(this.time)) };
    } catch (error) {
      this.other = null;
      this.fail(error);
    }
    this.pending--;
    if (!this.signal.aborted) this.notify(true);
  }

  /** Goes on with the run beside this one, or with this one alone. */
  closeOther(keep: boolean): void {
    const { other } = this;
    this.other = null;
    if (keep && other !== null) {
      [this.before, this.after] = [[...this.before, this.choice], []];
      [this.choice, this.wanted, this.scene] = [other.choice, other.choice, other.scene];
      this.time = Math.min(this.time, this.scene.end);
    }
    this.notify(true);
  }

  /**
   * Asks for the run of a choice, the near future first. Calls `remember` when there is something to show. Returns false if
   * there is no such run, and everything stays as it was, or if another choice came first.
   */
  private async ask(choice: Choice, time: number, remember: () => void): Promise<boolean> {
    this.asked?.abort();
    const asked = (this.asked = new AbortController());
    this.wanted = choice;
    const known = [this.choice, this.scene] as const;
    const from = this.start(time);
    this.pending++;
    try {
      const near = time + NEAR;
      if (near < this.scene.end) {
        const part = await compute(choice, asked.signal, near, startFor(known[1], time));
        if (asked.signal.aborted) return false;
        remember();
        this.show(choice, { ...part, end: this.scene.end }, time);
      }
      const scene = await compute(choice, asked.signal, null, from);
      if (asked.signal.aborted) return false;
      if (this.choice !== choice) remember();
      this.runs++;
      this.isLong = !isWhole(scene);
      this.show(choice, scene, time);
      return true;
    } catch (error) {
      if (asked.signal.aborted) return false;
      [this.choice, this.scene] = known;
      this.wanted = this.choice;
      this.fail(error);
      this.notify(true);
      return false;
    } finally {
      this.pending--;
      if (!asked.signal.aborted) this.notify();
    }
  }

  /** From when to ask for the steps of a changed run. A short one is shown whole. */
  private start(time: number): number {
    return this.isLong ? startFor(this.scene, time) : 0;
  }

  private show(choice: Choice, scene: Scene, time: number): void {
    [this.choice, this.scene, this.notice] = [choice, scene, withoutEffect(choice, scene)];
    this.time = Math.min(Math.max(this.time, time), scene.end);
    this.notify(true);
  }

  private fail(error: unknown): void {
    this.notice = error instanceof Refused ? error.message : String(error);
  }
}

/** A notice if the latest act of the user has no effect, such as the crash of a client that cannot crash; otherwise empty. */
function withoutEffect({ acts }: Choice, { run, last_id }: Scene): string {
  const id = String(last_id + (acts.at(-1)?.id ?? NaN));
  const words = run.page.faults.find((fault) => fault.id === id)?.words ?? "";
  return words.includes(" has no effect: ") ? `This ${shown(words, 200)}.` : "";
}

/** The choices that have led to this one, so that Undo also works after a reload or in a link. */
function earlierChoices(choice: Choice): Choice[] {
  const { without, acts } = choice;
  const leavingOut = without.map((_, count) => ({ ...choice, without: without.slice(0, count), acts: [] }));

  return [...leavingOut, ...acts.map((_, count) => ({ ...choice, acts: acts.slice(0, count) }))];
}

/** Leaves out a fault of the scenario. */
export function withoutFault(id: string): Change {
  return ({ without }) => ({ without: [...without, id] });
}

export function withoutAct({ id }: Act): Change {
  return ({ acts }) => ({ acts: acts.filter((act) => act.id !== id) });
}

/** The title of a run without an act or a fault. */
export function whatIfNot(what: string): string {
  return `Without this: ${what}`;
}
