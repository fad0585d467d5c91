// Runs one command at a time, and keeps its text. The user can also type a command.

import { download } from "../page/command";
import { button, fold, make } from "../page/dom";
import { withColours } from "./ansi";
import { ask, Crashed, textOf } from "./engine";
import type { Files } from "./files";
import type { Bytes, Event, Judged, Request, Shown, Watched } from "./format";
import { Progress } from "./progress";

/** A longer output is cut on the screen. The saved text is complete. */
const MOST_CHARACTERS = 300_000;

const WELCOME = `Each button runs a splitbrain command, which appears here. You can change it, or type your own.
In a command, scenario.toml is the text of the editor, and failure.toml is the run that failed.
`;

/** What a command has given. */
export interface Outcome {
  line: string;
  /** Null if it did not finish. `problem` then says why. */
  code: number | null;
  problem: string;
  /** With the codes of its colours. */
  text: string;
  verdicts: Judged[];
  /** The web pages that it has written, and the run that each shows. A comparison shows none. */
  pages: { path: string; content: Bytes; run?: Shown }[];
  /** The paths of all files that it has written. */
  written: string[];
  /** Its last report of progress, such as the number of runs that failed. */
  progress: string;
  watched: Watched | null;
}

export class Terminal {
  private readonly line = make("input", { name: "command", autocomplete: "off", spellcheck: "false", autocapitalize: "off", placeholder: "explain network" });
  private readonly progress = new Progress();
  private readonly output = make("pre", { class: "output", tabindex: "0", role: "region", "aria-label": "Output" }, WELCOME);
  readonly element: HTMLDetailsElement;
  private running: AbortController | null = null;
  private text = WELCOME;
  /** The outcome whose text this is. */
  private latest: Outcome | null = null;

  constructor(
    private readonly files: Files,
    typed: (line: string) => void,
  ) {
    const prompt = make("label", {}, make("code", {}, "splitbrain"), this.line);
    this.line.addEventListener("keydown", (event) => event.key === "Enter" && typed(this.line.value));
    const enter = button("Enter", "Run this command", () => typed(this.line.value));
    const save = button("Save the text", "Save the output as a file", () => download("output.txt", this.text.replace(/\x1b\[[\d;]*m/g, "")));

    this.element = fold("Text and command", make("p", { class: "bar prompt" }, prompt, enter, save), this.progress.element, this.output);
    this.element.addEventListener("toggle", () => this.element.open && this.element.scrollIntoView({ block: "nearest" }));
  }

  /** Ends the command that runs. Nothing waits for its outcome any more. */
  cancel(): void {
    this.running?.abort();
    this.running = null;
  }

  /** Ends the command before this one. The outcome is null if this one was cancelled. */
  async run(line: string, files: Request["files"], progress = this.progress): Promise<Outcome | null> {
    this.cancel();
    const own = (this.running = new AbortController());
    const outcome: Outcome = { line, code: null, problem: "", text: "", verdicts: [], pages: [], written: [], progress: "", watched: null };
    this.line.value = line.replace(/^\s*splitbrain\s+/, "");
    [this.text, this.latest] = ["", null];
    this.output.replaceChildren();

    progress.begin(() => own.abort());
    own.signal.addEventListener("abort", () => progress.end());
    try {
      outcome.code = await ask({ kind: "command", text: line, files }, (event) => this.take(event, outcome, progress), own.signal);
    } catch (error) {
      // The speed, such as `12/s`, and the time that is left no longer matter.
      const reached = outcome.progress.replace(/, \S+\/.*/, "");
      const stopped = `Stopped${reached === "" ? "" : ` after ${reached}`}. The runs that were not reported have no verdict.`;
      outcome.problem = own.signal.aborted ? stopped : error instanceof Crashed ? error.message : String(error);
    }
    if (this.running !== own) return null;

    progress.end();
    this.running = null;
    this.output.append(outcome.problem);
    return (this.latest = { ...outcome, text: this.text.slice(0, MOST_CHARACTERS) });
  }

  /** Shows an earlier command again, with its reports. */
  restore(outcome: Outcome): void {
    if (outcome === this.latest) return;

    const { line, text, pages } = outcome;
    [this.line.value, this.text, this.latest] = [line, "", outcome];
    this.output.replaceChildren();
    this.print(text);
    for (const { path, content } of pages) this.files.set(path, content);
  }

  private take(event: Event, outcome: Outcome, progress: Progress): void {
    switch (event.event) {
      case "progress":
        outcome.progress = event.words;
        return progress.show(event.done, event.all, event.words);
      case "output":
      case "note": return this.print(textOf(event.body));
      case "removed": return this.files.set(event.path, null);
      case "file":
        outcome.written.push(event.path);
        if (/\.html?$/i.test(event.path)) outcome.pages = [...outcome.pages.filter(({ path }) => path !== event.path), { path: event.path, content: event.body }];
        return this.files.set(event.path, event.body);
      case "shown":
        for (const page of outcome.pages) if (page.path === event.path) page.run = event;
        return;
      case "verdict": return void outcome.verdicts.push(event);
      case "watch": return void (outcome.watched = event);
      case "panic": return;
    }
  }

  private print(text: string): void {
    const room = MOST_CHARACTERS - this.text.length;
    this.text += text;
    if (room <= 0) return;

    for (const part of withColours(text.slice(0, room))) this.output.append(part);
    if (text.length >= room) this.output.append("\n… The output is longer. Save the text to read all of it.");
  }
}
