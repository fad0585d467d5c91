// How times, counts and texts of users are written.

/** A count with commas between its thousands: `5,818`. */
export function count(n: number): string {
  return String(Math.round(n)).replace(/\B(?=(\d{3})+$)/g, ",");
}

/** `1 step`, `2 steps` */
export function counted(n: number, one: string, many = `${one}s`): string {
  return `${count(n)} ${n === 1 ? one : many}`;
}

const HOUR = 3600e9;
const DAY = 24 * HOUR;

/** A time of at least an hour, in whole steps of this length: `2h5m30s`, `11d16h`. */
function long(ns: number, step: number): string {
  let rest = Math.floor(ns / step);
  let text = "";
  for (const [unit, size] of [["d", DAY], ["h", HOUR], ["m", 60e9]] as const) {
    const steps = size / step;
    if (rest >= steps && rest > 0) text += `${Math.floor(rest / steps)}${unit}`;
    rest %= steps;
  }
  return rest === 0 ? text : `${text}${Number(((rest * step) / 1e9).toFixed(6))}s`;
}

/** A duration with three significant digits: `1.23s`, `12.3ms`, `11d16h`. */
export function span(ns: number): string {
  if (ns === 0) return "0s";
  if (ns >= HOUR) return ns >= DAY ? long(ns + HOUR / 2, HOUR) : long(ns + 30e9, 60e9);
  for (const [unit, size] of [["s", 1e9], ["ms", 1e6], ["µs", 1e3]] as const) {
    if (ns >= size) return shortest(ns / size) + unit;
  }
  return `${Math.round(ns)}ns`;
}

function shortest(value: number): string {
  return value >= 1000 ? count(value) : String(Number(value.toPrecision(3)));
}

/** A moment of the run, to the millisecond: `7.578s`. After an hour, it has the three largest units. */
export function moment(ns: number): string {
  if (ns >= HOUR) return long(ns, ns >= DAY ? 60e9 : 1e9);
  return `${(Math.floor(ns / 1e6) / 1e3).toFixed(3)}s`;
}

/** A moment to the microsecond, to distinguish neighbouring steps: `7.578123s`. */
export function exactly(ns: number): string {
  if (ns >= HOUR) return long(ns, 1e3);
  return `${(Math.floor(ns / 1e3) / 1e6).toFixed(6)}s`;
}

/** A moment on an axis whose marks are `step` apart. */
export function mark(ns: number, step: number): string {
  if (ns >= HOUR) return long(ns + 500, 1e3);
  const digits = Math.max(0, -Math.floor(Math.log10(step / 1e9) + 1e-9));
  return `${(ns / 1e9).toFixed(Math.min(9, digits))}s`;
}

// Invisible characters, and characters that change how others are shown, could disguise a text.
const UNSEEN =
  /[\u0000-\u001f\u007f-\u009f\u00ad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180b-\u180f\u200b-\u200f\u2028-\u202e\u2060-\u206f\u3164\ufe00-\ufe0f\ufeff\uffa0\ufff0-\ufffb\u{e0000}-\u{e0fff}]|[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/gu;

/** A text in which invisible characters are shown by their code: `\u{202e}`. */
export function visible(text: string): string {
  return text.replace(UNSEEN, escape);
}

/** The same for a text of several lines. */
export function visibleLines(text: string): string {
  return text.replace(UNSEEN, (found) => (found === "\n" ? found : escape(found)));
}

/** The lines of a text that quotes a program's output, without blank lines, indentation and the codes of colours. */
export function plainLines(text: string): string[] {
  const lines = text.replace(/\x1b\[[\d;]*m/g, "").replaceAll("\t", " ").split(/[\r\n]/);
  return lines.map((line) => line.trim()).filter((line) => line !== "");
}

function escape(found: string): string {
  return `\\u{${found.codePointAt(0)!.toString(16)}}`;
}

/** A text of a user, shortened to `most` characters. */
export function shown(text: string, most = 2000): string {
  if (text.length <= most) return visible(text);
  return `${visible(text.slice(0, most))}… (abridged: ${count(text.length)} characters)`;
}

/** A name from a user, for a label. */
export function label(text: string, most = 24): string {
  return text.length <= most ? visible(text) : `${visible(text.slice(0, most - 1))}…`;
}

/** The most characters of the name of a protocol or variant. Only a drawing has less room. */
export const NAME = 200;

/** A name for a drawing. Its end stays, because it distinguishes the variants of a sweep. */
export function tail(text: string, most = 24): string {
  return text.length <= most ? visible(text) : `…${visible(text.slice(1 - most))}`;
}
