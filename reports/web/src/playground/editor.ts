// A text field for a scenario, with line numbers, and its errors at their lines.
//
// The field is transparent. Below it lies the same text in colours, one element for each line.

import { make } from "../page/dom";
import { shown } from "../page/words";
import type { Problem } from "./format";

/** A text with more lines is drawn as one piece, without numbers and colours. */
const MOST_LINES = 3000;
const STRING_OR_COMMENT = /("(?:[^"\\]|\\.)*"|'[^']*'|#.*)/;

export class Editor {
  private readonly field = make("textarea", { "aria-label": "The scenario", "aria-describedby": "problems", spellcheck: "false", autocapitalize: "off", autocomplete: "off" });
  private readonly lines = make("div", { class: "lines", "aria-hidden": "true" });
  private readonly list = make("ul", { id: "problems", class: "problems", "aria-live": "polite" });
  readonly element = make("div", {}, make("div", { class: "editor" }, make("div", {}, this.lines, this.field)), this.list);
  /** The text before the next input. */
  private drawn = "";

  constructor(edited: (text: string, before: string) => void) {
    this.field.addEventListener("input", () => {
      const before = this.drawn;
      this.draw();
      edited(this.text, before);
    });
  }

  get text(): string {
    return this.field.value;
  }

  set text(text: string) {
    this.field.value = text;
    this.field.setSelectionRange(0, 0);
    this.draw();
    this.mark([]);
  }

  focus(): void {
    this.field.focus({ preventScroll: true });
  }

  private draw(): void {
    this.drawn = this.text;
    const lines = this.text.split("\n");
    this.lines.replaceChildren(...(lines.length > MOST_LINES ? [make("p", {}, `${this.text}\n`)] : lines.map(coloured)));
  }

  mark(problems: Problem[]): void {
    const wrong = new Set(problems.map((problem) => problem.line));
    this.lines.querySelectorAll("div").forEach((line, i) => line.classList.toggle("wrong", wrong.has(i + 1)));
    this.field.setAttribute("aria-invalid", String(problems.length > 0));
    this.list.replaceChildren(...problems.map((problem) => this.item(problem)));
  }

  private item({ line, column = 1, message, help }: Problem): HTMLElement {
    const go = line === undefined ? null : make("button", { type: "button", class: "link" }, `Line ${line}`);
    go?.addEventListener("click", () => this.goTo(line!, column));
    return make("li", {}, go, " ", shown(message), help === undefined ? null : make("p", { class: "quiet" }, shown(help.replaceAll("\n", " "))));
  }

  private goTo(line: number, column: number): void {
    const lines = this.text.split("\n");
    const start = lines.slice(0, line - 1).reduce((sum, text) => sum + text.length + 1, 0);
    const place = start + [...(lines[line - 1] ?? "")].slice(0, column - 1).join("").length;
    this.field.focus({ preventScroll: true });
    this.field.setSelectionRange(place, place);
    this.lines.children[line - 1]?.scrollIntoView({ block: "nearest" });
  }
}

function coloured(line: string): HTMLElement {
  const parts = line.length > 1000 ? [line] : line.split(STRING_OR_COMMENT);
  return make("div", {}, ...parts.map((part, i) => (i % 2 === 0 ? part : make("span", { class: part.startsWith("#") ? "comment" : "string" }, part))));
}
