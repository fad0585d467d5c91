// Shows a report that a command has written as a web page.

import { download } from "../page/command";
import { button, foreign, make } from "../page/dom";
import { textOf } from "./engine";
import type { Bytes } from "./format";

export class Report {
  readonly element = make("section", { class: "report", hidden: "" });

  show(path: string, content: Bytes): void {
    // In this frame, a report cannot reach the playground or what it has stored.
    const frame = make("iframe", { title: "The report as a page", sandbox: "allow-scripts", allow: "clipboard-write *", srcdoc: textOf(content) });
    const save = button("Save the report", "Save this page as a file that needs nothing else", () => download(path.split("/").at(-1)!, content));
    this.element.replaceChildren(make("div", { class: "head" }, make("h2", {}, foreign(path)), save), frame);
    this.element.hidden = false;
  }

  hide(): void {
    this.element.hidden = true;
    this.element.replaceChildren();
  }
}
