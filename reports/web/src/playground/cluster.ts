// The view Watch: the live page. The engine in the page computes its runs.

import { button, make } from "../page/dom";
import { type Choice, type Reply, useEngine } from "../play/engine";
import type { Start } from "../play/format";
import { type Host, open } from "../play/live";
import type { Session } from "../play/session";
import { askForText } from "./engine";

/** A run that takes longer than this shows a button to stop it, in milliseconds. */
const NOTICEABLE = 400;

/** The message of the error if the user presses this button. */
export const STOPPED = "The run was stopped.";

export class Cluster {
  readonly element = make("div", { hidden: "" });
  readonly waiting = make("div", { class: "waiting" });
  readonly outdated = make("p", { class: "notice", role: "status", hidden: "" }, "The scenario has an error. This run is of the earlier version.");
  session: Session | null = null;

  constructor(private readonly data: Start) {
    useEngine((request, signal) => this.compute(request, signal));
  }

  /** Throws an error with a message for the user if there is no such run. `changed` gets all that the user does to it. */
  async show(choice: Choice, extras: Pick<Host, "welcome" | "action">, changed: (choice: Choice) => void, signal: AbortSignal): Promise<void> {
    this.close();
    const session = await open(this.data, choice, { element: this.element, plantsBugs: true, ...extras }, signal);
    this.session = session;

    let known = session.choice;
    session.listen(() => {
      if (session.choice !== known && !session.signal.aborted) changed((known = session.choice));
    });
  }

  /** The text no longer gives this run. The drawing stays while the user types, but it takes no clicks. */
  outdate(): void {
    this.close();
    this.element.inert = true;
    this.outdated.hidden = false;
  }

  close(): void {
    this.element.inert = false;
    this.outdated.hidden = true;
    this.session?.close();
    this.session = null;
  }

  private async compute(text: string, signal?: AbortSignal): Promise<Reply> {
    const stop = new AbortController();
    const progress = make("p", { class: "progress" }, button("Stop", "End this run", () => stop.abort()), make("progress", { "aria-label": "Progress" }), "Computing the run …");
    const timer = setTimeout(() => this.waiting.append(progress), NOTICEABLE);
    try {
      const reply = await askForText({ kind: "watch", text, files: [] }, AbortSignal.any(signal === undefined ? [stop.signal] : [signal, stop.signal]));
      return { isRun: reply.isAnswer, text: reply.text };
    } catch (error) {
      if (signal?.aborted) throw error;
      return { isRun: false, text: stop.signal.aborted ? STOPPED : (error as Error).message };
    } finally {
      clearTimeout(timer);
      progress.remove();
    }
  }
}
