// The view Watch: the live page. The engine in the page computes its runs.

import { button, make } from "../page/dom";
import { type Choice, type Reply, useEngine } from "../play/engine";
import type { Start } from "../play/format";
import { type Host, open } from "../play/live";
import type { Session } from "../play/session";
import { askForText } from "./engine";

/** A run that takes longer than this shows a button to stop it, in milliseconds. */
const NOTICEABLE = 400;

export class Cluster {
  readonly element = make("div", { hidden: "" });
  readonly waiting = make("div", { class: "waiting" });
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
      if (session.choice !== known) changed((known = session.choice));
    });
  }

  close(): void {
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
      return { isRun: false, text: stop.signal.aborted ? "The run was stopped." : (error as Error).message };
    } finally {
      clearTimeout(timer);
      progress.remove();
    }
  }
}
