// Runs the engine for one request, away from the thread that draws the page.

import type { End, Request } from "./format";

/** What `live/in-page` exports. */
interface Engine extends Record<Request["kind"], () => number> {
  memory: WebAssembly.Memory;
  room(size: number): number;
  file(pathSize: number): void;
}

onmessage = async ({ data }: MessageEvent<{ code: WebAssembly.Module; request: Request }>) => {
  let end: End;
  try {
    end = { event: "exit", code: await answer(data.code, data.request) };
  } catch (error) {
    end = { event: "crash", why: String(error) };
  }
  postMessage(end);
};

async function answer(code: WebAssembly.Module, { kind, text, files }: Request): Promise<number> {
  // WebAssembly has only signed numbers, and its memory can have more than 2 GB.
  const view = (place: number, size: number) => new Uint8Array(engine.memory.buffer, place >>> 0, size >>> 0);
  const event = (head: number, headSize: number, place: number, size: number) => {
    const body = view(place, size).slice();
    postMessage({ ...JSON.parse(new TextDecoder().decode(view(head, headSize))), body }, { transfer: [body.buffer] });
  };
  const instance = await WebAssembly.instantiate(code, { page: { event, milliseconds: () => performance.now() } });
  const engine = instance.exports as unknown as Engine;
  const write = (start: string, rest: Uint8Array) => {
    const first = new TextEncoder().encode(start);
    const room = view(engine.room(first.length + rest.length), first.length + rest.length);
    room.set(first);
    room.set(rest, first.length);
    return first.length;
  };
  for (const [path, content] of files) engine.file(write(path, content));
  write(text, new Uint8Array());
  return engine[kind]();
}
