// A link to a scenario. Everything stands after the `#`, so no server sees it.

import { bytes } from "../page/load";
import { count } from "../page/words";

/** The largest scenario that the engine reads, in bytes. */
export const LARGEST = 1 << 20;

/** What the user has written. The seed and the bug may be empty. */
export interface Draft {
  text: string;
  seed: string;
  bug: string;
}

export async function linkTo({ text, seed, bug }: Draft): Promise<string> {
  const packed = await new Response(new Blob([text]).stream().pipeThrough(new CompressionStream("deflate-raw"))).arrayBuffer();
  const base64 = btoa(Array.from(new Uint8Array(packed), (byte) => String.fromCharCode(byte)).join(""));
  const parts = { scenario: base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", ""), seed, bug };
  return `${location.href.split("#")[0]}#${new URLSearchParams(Object.entries(parts).filter(([, value]) => value !== ""))}`;
}

export function isLink(hash: string): boolean {
  return hash.startsWith("#scenario=");
}

/** Throws an error with a message for the user if the link is damaged or too large. */
export async function draftIn(hash: string): Promise<Draft> {
  const parts = new URLSearchParams(hash.slice(1));
  const text = await inflated(parts.get("scenario") ?? "").catch(() => {
    throw new Error("This link is damaged or incomplete. Ask for it again, or for the scenario as a file.");
  });
  if (text === null) throw new Error(`The scenario in this link has more than ${count(LARGEST)} bytes.`);
  return { text, seed: (parts.get("seed") ?? "").slice(0, 40), bug: (parts.get("bug") ?? "").slice(0, 100) };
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
