// Runs one command at a time, and shows its progress and its output.

import { download } from "../page/command";
import { button, make } from "../page/dom";
import { count, shown } from "../page/words";
import { withColours } from "./ansi";
import { ask, Crashed, textOf } from "./engine";
import type { Event, Request } from "./format";

/** A longer output is cut on the screen. The saved text is complete. */
const MOST_CHARACTERS = 300_000;

const WELCOME = `The editor has a scenario: a cluster, its clients and its faults.

Run       runs it with many seeds. A seed is the number of a run, and decides all that is random.
Fuzz      searches the seeds for failures, and reduces each failure to a small scenario.
Compare   runs several protocols or variants on the same seeds.
Replay    runs one seed again, and shows what happened.
Watch     shows one seed as a moving cluster. Its command is play.

A promise is what a protocol guarantees under these faults. If one fails, the verdict is BROKEN.

Each button types a command of the installed splitbrain. You can change it, or type your own.
These commands describe what a scenario can contain:
`;
const LOOK_UP = ["list faults", "explain crash", "explain operations", "explain network", "explain expect", "explain variants", "explain raft", "list bugs", "help"];

export class Terminal {
  private readonly line = make("input", { name: "command", autocomplete: "off", spellcheck: "false", autocapitalize: "off", placeholder: "explain network" });
  private readonly stop = button("Stop", "End this command", () => this.running?.abort());
  private readonly bar = make("progress", { "aria-label": "Progress" });
  private readonly clock = make("span");
  private readonly words = make("span");
  private readonly progress = make("p", { class: "progress", hidden: "" }, this.stop, this.bar, this.clock, this.words);
  private readonly status = make("p", { class: "notice", role: "status", hidden: "" });
  private readonly output = make("pre", { class: "output", tabindex: "0", role: "region", "aria-label": "Output" });
  readonly element: HTMLElement;
  private running: AbortController | null = null;
  private text = "";
  /** How many commands have ended, and the exit code of the last one. It is null if that one did not finish. */
  ended = 0;
  code: number | null = null;

  constructor(typed: (line: string) => void) {
    const save = button("Save the text", "Save the output as a file", () => download("output.txt", this.text.replace(/\x1b\[[\d;]*m/g, "")));
    const help = button("Help", "What the buttons do, and how to look up the keys of a scenario", () => {
      this.running?.abort();
      this.welcome(typed);
    });
    const prompt = make("label", {}, make("code", {}, "splitbrain"), this.line);
    this.line.addEventListener("keydown", (event) => event.key === "Enter" && typed(this.line.value));
    const enter = button("Enter", "Run this command", () => typed(this.line.value));
    this.element = make("div", {}, make("p", { class: "bar prompt" }, prompt, enter, save, help), this.progress, this.status, this.output);
    this.welcome(typed);
  }

  private welcome(typed: (line: string) => void): void {
    const links = LOOK_UP.map((line) => button(line, `Run this command: ${line}`, () => typed(line)));
    for (const link of links) link.classList.add("link");
    this.text = WELCOME + LOOK_UP.join("\n");
    this.output.replaceChildren(WELCOME, ...links.flatMap((link) => ["\n", link]));
    this.note("");
  }

  /** A message above the output. */
  note(text: string): void {
    this.status.hidden = text === "";
    this.status.textContent = text;
  }

  /** Ends the command before this one. `other` gets the events that are not text. Returns whether it has finished. */
  async run(line: string, files: Request["files"], other: (event: Event) => void): Promise<boolean> {
    this.running?.abort();
    const own = (this.running = new AbortController());
    [this.line.value, this.text, this.progress.hidden, this.words.textContent] = [line.replace(/^\s*splitbrain\s+/, ""), "", false, ""];
    // One long run reports nothing until it ends.
    const begun = performance.now();
    const tick = () => (this.clock.textContent = `Running for ${count((performance.now() - begun) / 1000)} s`);
    const timer = setInterval(tick, 1000);
    tick();
    this.bar.removeAttribute("value");
    this.output.replaceChildren();
    this.note("");
    let code: number | null = null;
    let problem = "";
    try {
      code = await ask({ kind: "command", text: line, files }, (event) => this.show(event, other), own.signal);
    } catch (error) {
      problem = own.signal.aborted ? "Stopped. The runs that were not reported have no verdict." : error instanceof Crashed ? error.message : String(error);
    }
    clearInterval(timer);
    if (this.running !== own) return false;
    this.note(problem);
    if (own.signal.aborted && this.text === "") this.output.append(this.words.textContent ?? "");
    [this.running, this.progress.hidden, this.code] = [null, true, code];
    this.ended++;
    return code !== null;
  }

  private show(event: Event, other: (event: Event) => void): void {
    if (event.event === "progress") {
      this.words.textContent = shown(event.words, 200);
      if (event.all === null || event.done === 0) this.bar.removeAttribute("value");
      else this.bar.value = event.done / event.all;
    } else if (event.event === "output" || event.event === "note") {
      const [text, room] = [textOf(event.body), MOST_CHARACTERS - this.text.length];
      this.text += text;
      if (room <= 0) return;
      for (const part of withColours(text.slice(0, room))) this.output.append(part);
      if (text.length >= room) this.output.append("\n… The output is longer. Save the text to read all of it.");
    } else {
      other(event);
    }
  }
}
