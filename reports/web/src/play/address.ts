// The addresses of lessons. `splitbrain play` and the playground have the same.

export function lessonLink(name: string, next = false): string {
  return `#lesson=${name}${next ? "&next" : ""}`;
}

/** The lesson in the address of the page. */
export function lessonInAddress(hash: string): { lesson: string; next: boolean } | null {
  const parts = new URLSearchParams(hash.slice(1));
  const lesson = parts.get("lesson");

  return lesson === null ? null : { lesson, next: parts.has("next") };
}
