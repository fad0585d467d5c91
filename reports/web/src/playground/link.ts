// Packs texts for the address of the page. Everything stands after the `#`, so no server sees it.

import { bytes } from "../page/load";
import { count } from "../page/words";

/** The largest scenario that the engine reads, in bytes. */
export const LARGEST = 1 << 20;

export const DAMAGED = "This link is damaged or incomplete. Ask for it again, or for the scenario as a file.";

export async function pack(text: string): Promise<string> {
  const packed = await new Response(new Blob([text]).stream().pipeThrough(new CompressionStream("deflate-raw"))).arrayBuffer();
  const base64 = btoa(Array.from(new Uint8Array(packed), (byte) => String.fromCharCode(byte)).join(""));

  return base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

/** Throws an error with a message for the user if the text is damaged or too large. */
export async function unpack(base64: string): Promise<string> {
  const text = await inflated(base64).catch(() => {
    throw new Error(DAMAGED);
  });

  if (text === null) throw new Error(`The scenario in this link has more than ${count(LARGEST)} bytes.`);
  return text;
}

/** Null if the text is too long. A short link can unpack to gigabytes, so this reads it in parts. */
async function inflated(base64: string): Promise<string | null> {
  const packed = new Blob([bytes(base64.replaceAll("-", "+").replaceAll("_", "/"))]);
  const reader = packed.stream().pipeThrough(new DecompressionStream("deflate-raw")).getReader();
  const parts: BlobPart[] = [];
  let size = 0;
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    size += part.value.length;
    if (size > LARGEST) return reader.cancel().then(() => null);
    parts.push(part.value);
  }
  return new Blob(parts).text();
}
