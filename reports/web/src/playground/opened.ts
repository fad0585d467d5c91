// Reads the files that the user opens: scenarios, failures from CI, and tables of round trips.

import { count, label } from "../page/words";
import { SCENARIO } from "./commands";
import { check, textOf } from "./engine";
import type { Files } from "./files";
import { LARGEST } from "./link";

/** The largest failure file that the engine reads, in bytes. */
const LARGEST_FAILURE = 64 << 20;

/** The last scenario and the path of the last failure among the files. */
export interface Opened {
  scenario?: string;
  failure?: string;
}

/** Tables wait among the files for a scenario that names them. Throws an error with a message if a file is too large. */
export async function openFiles(chosen: File[], files: Files): Promise<Opened> {
  const opened: Opened = {};

  for (const file of chosen) {
    const isJson = /\.json$/i.test(file.name);
    const most = isJson ? LARGEST_FAILURE : LARGEST;
    if (file.size > most) throw new Error(`${label(file.name, 80)} has ${count(file.size)} bytes; the maximum is ${count(most)}.`);

    const content = new Uint8Array(await file.arrayBuffer());
    if (isJson || /^\s*\{/.test(textOf(content.slice(0, 64)))) {
      opened.failure = `failures/${file.name}`;
      files.set(opened.failure, content);
    } else if (/\.(csv|tsv|md)$/i.test(file.name)) {
      files.set(file.name, content);
    } else {
      opened.scenario = (await check(SCENARIO, [[SCENARIO, content]])).text;
    }
  }

  return opened;
}

/** Calls `take` with the files that the user drops on an element. */
export function onDrop(element: HTMLElement, take: (files: File[]) => void): void {
  element.addEventListener("dragover", (event) => event.dataTransfer?.types.includes("Files") && event.preventDefault());
  element.addEventListener("drop", (event) => {
    if (!event.dataTransfer?.files.length) return;
    event.preventDefault();
    take([...event.dataTransfer.files]);
  });
}
