// The part of the playground in which the user edits a scenario and runs commands.

import { copied, download } from "../page/command";
import { button, make } from "../page/dom";
import { count, label } from "../page/words";
import { Commands, quoted, REPORT, SCENARIO } from "./commands";
import { Editor } from "./editor";
import { ask, askForText, textOf } from "./engine";
import { failureIn, Files, isPage } from "./files";
import type { Checked, Data, Event, Request } from "./format";
import { keep, kept } from "./kept";
import { type Draft, LARGEST, linkTo } from "./link";
import { Report } from "./report";
import { Terminal } from "./terminal";

/** The pause in typing after which the scenario is checked, in milliseconds. */
const PAUSE = 250;
/** The largest failure file that the engine reads, in bytes. */
const LARGEST_FAILURE = 64 << 20;

export class Bench {
  private readonly editor = new Editor(() => this.edited());
  private readonly report = new Report();
  private readonly commands: Commands;
  private readonly files: Files;
  private readonly message = make("p", { class: "notice", role: "status", hidden: "" });
  private readonly back = button("Undo", "Go back to the text that the editor had before", () => this.undo());
  readonly terminal = new Terminal((line) => void this.start(() => line));
  readonly element: HTMLElement;
  /** The texts that examples, files and links have replaced. */
  private readonly earlier: Draft[] = [];
  private checking = new AbortController();
  private checked: Promise<void> = Promise.resolve();
  /** The scenario of the output on the screen; null if the output is about something else. */
  private reported: string | null = null;

  constructor(
    data: Data,
    private readonly watch: (scenario: string, lesson: string | null) => void,
  ) {
    this.commands = new Commands(data, (command) => void this.start(command), () => keep(this.draft, true));
    this.files = new Files({
      command: (line) => void this.start(() => line),
      edit: (text) => this.replace({ text, seed: "", bug: "" }),
      show: (path) => {
        this.report.show(path, this.files.get(path)!);
        this.report.element.scrollIntoView();
      },
    });
    const chooser = make("input", { type: "file", multiple: "", hidden: "" });
    chooser.addEventListener("change", () => void this.open([...chooser.files!]).then(() => (chooser.value = "")));
    const tools = make(
      "p",
      { class: "bar" },
      examples(data, (text) => this.replace({ text, seed: "", bug: "" })),
      button("Open", "Open a scenario, a failure file from CI, or a table of round trips", () => chooser.click()),
      button("Save", "Save the scenario as a file", () => download(SCENARIO, this.editor.text)),
      button("Copy a link", "Copy a link that contains the scenario, the seed and the planted bug", () => void this.share()),
      this.back,
      chooser,
    );
    const left = make("section", {}, make("h2", {}, "Scenario"), tools, this.message, this.editor.element);
    const right = make("section", {}, make("h2", {}, "Test it"), this.commands.element, this.terminal.element, this.files.element);
    this.element = make("div", { class: "bench" }, make("h1", { class: "unseen" }, "Edit and test a scenario"), left, right, this.report.element);
    this.element.addEventListener("dragover", (event) => event.dataTransfer?.types.includes("Files") && event.preventDefault());
    this.element.addEventListener("drop", (event) => {
      if (!event.dataTransfer?.files.length) return;
      event.preventDefault();
      void this.open([...event.dataTransfer.files]);
    });
    this.load(kept() ?? { text: data.examples[0]!.text, seed: "", bug: "" });
  }

  private get draft(): Draft {
    return { text: this.editor.text, seed: this.commands.seed, bug: this.commands.bug };
  }

  say(text: string, ...more: HTMLElement[]): void {
    this.message.hidden = text === "";
    this.message.replaceChildren(text, ...more);
  }

  /** Puts another scenario into the editor. It replaces the stored text of earlier visits only once the user edits it. */
  replace(draft: Draft): void {
    if (draft.text !== this.editor.text) this.earlier.push(this.draft);
    this.load(draft);
    keep(draft, false);
  }

  private undo(): void {
    this.load(this.earlier.pop() ?? this.draft);
    keep(this.draft, false);
  }

  private load({ text, seed, bug }: Draft): void {
    this.editor.text = text;
    this.commands.reset(seed, bug);
    this.back.hidden = this.earlier.length === 0;
    this.check(0);
  }

  private edited(): void {
    keep(this.draft, true);
    this.check(PAUSE);
  }

  private check(pause: number): void {
    this.say("");
    this.markIfOld();
    this.checking.abort();
    const { signal } = (this.checking = new AbortController());
    this.checked = new Promise((done) => setTimeout(done, pause))
      .then(() => read(this.files.forEngine(this.editor.text), signal))
      .then((checked) => {
        this.editor.mark(checked.problems);
        if (checked.problems.length === 0) this.commands.fit(checked);
      })
      .catch((error: Error) => void (signal.aborted || this.say(error.message)));
  }

  private markIfOld(): void {
    if (this.reported !== null) this.terminal.note(this.reported === this.editor.text ? "" : "This report is about an earlier text of the scenario.");
  }

  private async start(command: () => string): Promise<void> {
    await this.checked;
    const [line, text] = [command(), this.editor.text];
    const pages: string[] = [];
    const other = (event: Event) => {
      if (event.event === "watch") this.watch(event.scenario, event.lesson);
      if (event.event === "removed") this.files.set(event.path, null);
      if (event.event === "file") this.files.set(event.path, event.body);
      if (event.event === "file" && isPage(event.path)) pages.push(event.path);
    };
    // Watching keeps the report on the screen. Only an error takes its place.
    const request: Request = { kind: "command", text: line, files: this.files.forEngine(text) };
    if (line.startsWith("play ") && (await ask(request, other).catch(() => 1)) === 0) return;
    this.reported = null;
    this.report.hide();
    if (!(await this.terminal.run(line, request.files, other))) return;
    if (pages[0] !== undefined) this.report.show(pages[0], this.files.get(pages[0])!);
    this.reported = line.includes(SCENARIO) ? text : null;
    this.markIfOld();
  }

  private async share(): Promise<void> {
    const link = await linkTo(this.draft);
    const field = make("input", { readonly: "", "aria-label": "The link", value: link });
    const where = location.protocol === "file:" ? " It leads to the file on this computer. For other users, open the page from a website, or save the scenario." : "";
    this.say(`${(await copied(link)) ? "The link is copied." : "Copy this link."}${where}`, field);
    field.select();
  }

  /** A scenario goes into the editor, also that of a failure, which is replayed. Other files wait for a scenario that names them. */
  private async open(chosen: File[]): Promise<void> {
    for (const file of chosen) {
      const [name, most] = [label(file.name, 80), /\.json$/i.test(file.name) ? LARGEST_FAILURE : LARGEST];
      if (file.size > most) return this.say(`${name} has ${count(file.size)} bytes; the maximum is ${count(most)}.`);
      const content = new Uint8Array(await file.arrayBuffer());
      if (/\.json$/i.test(file.name) || /^\s*\{/.test(textOf(content.slice(0, 64)))) {
        const path = `failures/${file.name}`;
        this.files.set(path, content);
        const failure = failureIn(content);
        if (failure !== null) this.replace(failure.draft);
        void this.start(() => `replay ${quoted(path)} ${REPORT}`);
      } else if (/\.[ct]sv$/i.test(file.name)) {
        this.files.set(file.name, content);
        this.check(0);
      } else {
        this.replace({ text: (await read([[SCENARIO, content]])).text, seed: "", bug: "" });
      }
    }
  }
}

async function read(files: Request["files"], signal?: AbortSignal): Promise<Checked> {
  return JSON.parse((await askForText({ kind: "check", text: SCENARIO, files }, signal)).text) as Checked;
}

function examples({ examples }: Data, choose: (text: string) => void): HTMLElement {
  const select = make("select", { "aria-label": "Examples", class: "examples" }, make("option", { value: "" }, "Examples …"));
  for (const heading of new Set(examples.map(({ group }) => group))) {
    const own = examples.filter(({ group }) => group === heading);
    select.append(make("optgroup", { label: heading }, ...own.map(({ name, title }) => make("option", { value: name }, `${name}: ${label(title, 90)}`))));
  }
  select.addEventListener("change", () => {
    const example = examples.find(({ name }) => name === select.value);
    if (example !== undefined) choose(example.text);
  });
  // The text may change from now on.
  select.addEventListener("blur", () => (select.value = ""));
  return select;
}
