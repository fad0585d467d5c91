// Reads the data of a page: deflated JSON in base64.

/** A page without readable data. The message is shown to the user. */
export class Unreadable extends Error {}

/** Reads the data in the element `id`. `what` names them in errors: a `run` or a `comparison`. */
export async function load<Data extends { schema: string }>(
  id: string,
  what: string,
  schemas: Data["schema"][],
): Promise<Data> {
  const text = document.getElementById(id)?.textContent?.trim() ?? "";
  if (text === "" || text.startsWith("@@"))
    throw new Unreadable(`This file is an empty template without a ${what}. To create an HTML report, run splitbrain with --report or --output.`);
  const data = await inflate<Data>(text, what);
  if (!schemas.includes(data.schema)) throw new Unreadable(`The ${what} in this file has the format of another splitbrain version. Create the report again.`);
  return data;
}

async function inflate<Data>(base64: string, what: string): Promise<Data> {
  try {
    return await unpacked(base64).json();
  } catch {
    throw new Unreadable(`The ${what} in this file is damaged. Copy or create the report again.`);
  }
}

/** The content of deflated data in base64. */
function unpacked(base64: string): Response {
  const packed = new Blob([bytes(base64)]).stream();
  return new Response(packed.pipeThrough(new DecompressionStream("deflate-raw")));
}

export function bytes(base64: string): Uint8Array<ArrayBuffer> {
  // Newer browsers have a function that takes a tenth of the time.
  const native = Uint8Array as unknown as { fromBase64?: (text: string) => Uint8Array<ArrayBuffer> };
  if (native.fromBase64 !== undefined) return native.fromBase64(base64);
  const binary = atob(base64);
  const found = new Uint8Array(binary.length);
  for (let i = 0; i < binary.length; i++) found[i] = binary.charCodeAt(i);
  return found;
}
