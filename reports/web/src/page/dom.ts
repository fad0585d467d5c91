// Creates elements. Texts are inserted as text, never as markup.

import { shown } from "./words";

type Child = Node | string | null;

export function make<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  attributes: Record<string, string> = {},
  ...children: Child[]
): HTMLElementTagNameMap[K] {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  for (const child of children) if (child !== null) element.append(child);
  return element;
}

/** Changes the text of an element only if it differs. A screen reader would announce it again. */
export function setText(element: Element, text: string): void {
  if (element.textContent !== text) element.textContent = text;
}

/** A text of a user, isolated, so that its writing direction does not affect the text around it. */
export function foreign(text: string, most = 80): HTMLElement {
  return make("bdi", {}, shown(text, most));
}

/** Like `foreign`, for a sentence that may quote a text in backticks, as the terminal does. */
export function quoted(text: string, most = 80): HTMLElement {
  const parts = shown(text, most).split(/`([^`]*)`/);
  return make("bdi", {}, ...parts.map((part, i) => (i % 2 === 0 ? part : make("q", {}, part))));
}

export function button(text: string, title: string, press: () => void, key = ""): HTMLButtonElement {
  const made = make("button", { type: "button", title }, text);
  if (key !== "") made.append(make("kbd", {}, key));
  made.addEventListener("click", press);
  return made;
}

/** Content that may be wider than its place. It scrolls, also with the keyboard. */
export function scrolling(name: string, ...children: Child[]): HTMLElement {
  return make("div", { class: "scroll", tabindex: "0", role: "region", "aria-label": name }, ...children);
}

/** Content that is closed until the reader opens it. */
export function fold(name: string, ...content: Child[]): HTMLDetailsElement {
  return make("details", {}, make("summary", {}, name), ...content);
}

/** An explanation, closed until the reader opens it. */
export function howTo(paragraphs: string[]): HTMLElement {
  const reading = make("details", { class: "how" }, make("summary", {}, "How to read this"));
  for (const words of paragraphs) reading.append(make("p", {}, words));
  return reading;
}

/** A part of the page with its heading and an explanation. */
export function section(id: string, title: string, ...how: string[]): HTMLElement {
  const head = make("div", { class: "head" }, make("h2", { id: `${id}-title` }, title), howTo(how));
  return make("section", { id, "aria-labelledby": `${id}-title` }, head);
}
