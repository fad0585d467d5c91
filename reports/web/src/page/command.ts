// What a user takes away from a page: a command with a button that copies it, or a file.

import { button, make } from "./dom";
import { shown } from "./words";

/** `does` describes the command for screen readers: `Copy the command that ‹does›`. */
export function command(text: string, does: string, before = ""): HTMLElement {
  const words = before === "" ? null : make("span", { class: "quiet" }, before);
  return make("p", { class: "reproduce" }, words, make("code", {}, shown(text, 600)), copyButton(text, `the command that ${does}`));
}

/** `what` describes the text for screen readers. */
export function copyButton(text: string, what: string): HTMLButtonElement {
  const copy = button("Copy", `Copy ${what}`, async () => {
    copy.textContent = (await copied(text)) ? "Copied" : "Copying failed: select the text";
    setTimeout(() => (copy.textContent = "Copy"), 2000);
  });
  return copy;
}

/** Lets the browser save a file. */
export function download(name: string, content: BlobPart): void {
  const url = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  make("a", { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 1000);
}

export async function copied(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return false;
  }
}
