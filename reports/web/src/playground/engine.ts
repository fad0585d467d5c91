// Asks the engine. Each request has its own worker, so any request can be stopped at once.

import { decompress } from "fzstd";
import { bytes } from "../page/load";
import type { Bytes, Checked, End, Event, Request } from "./format";
import EngineWorker from "./worker?worker&inline";

/** The engine has ended without an answer. The message is shown to the user. */
export class Crashed extends Error {}

let compiled: Promise<WebAssembly.Module> | null = null;

/** The engine is packed with Zstandard. With the compression that browsers have, the page would be 1.5 MB larger. */
async function compile(): Promise<WebAssembly.Module> {
  return WebAssembly.compile(decompress(bytes(document.getElementById("engine")!.textContent!.trim())) as Bytes);
}

export function textOf(bytes: Bytes): string {
  return new TextDecoder().decode(bytes);
}

/** Returns the exit code. If the signal aborts the request, it throws the signal's reason. */
export async function ask(request: Request, listener: (event: Event) => void, signal?: AbortSignal): Promise<number> {
  const code = await (compiled ??= compile());
  signal?.throwIfAborted();
  const worker = new EngineWorker();
  const ended = new AbortController();
  let panic: string | null = null;
  try {
    return await new Promise((resolve, reject) => {
      signal?.addEventListener("abort", () => reject(signal.reason), { signal: ended.signal });
      worker.onerror = () => reject(new Crashed("This browser did not start the simulator in a worker."));
      worker.onmessage = ({ data }: MessageEvent<Event | End>) => {
        if (data.event === "exit") resolve(data.code);
        else if (data.event === "crash") reject(crashed(panic, data.why));
        else if (data.event === "panic") panic = textOf(data.body);
        else listener(data);
      };
      worker.postMessage({ code, request });
    });
  } finally {
    ended.abort();
    worker.onmessage = null;
    worker.terminate();
  }
}

function crashed(panic: string | null, why: string): Crashed {
  if (panic !== null) return new Crashed(`The code panicked, so there is no verdict. The installed splitbrain can report such a run.\n${panic}`);
  return new Crashed(`The simulator ended, probably because it needs more memory than the browser allows. There is no verdict. Use a smaller scenario, or the installed splitbrain.\n${why}`);
}

/** Asks for one text: the answer, or else the error. */
export async function askForText(request: Request, signal?: AbortSignal): Promise<{ isAnswer: boolean; text: string }> {
  const texts = { output: "", note: "" };
  const code = await ask(request, (event) => {
    if (event.event === "output" || event.event === "note") texts[event.event] += textOf(event.body);
  }, signal);

  return { isAnswer: code === 0, text: code === 0 ? texts.output : texts.note };
}

/** Reads a scenario file as the commands do. */
export async function check(path: string, files: Request["files"], signal?: AbortSignal): Promise<Checked> {
  return JSON.parse((await askForText({ kind: "check", text: path, files }, signal)).text) as Checked;
}
