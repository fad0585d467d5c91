// Finds where the tables and values of a TOML text are. The engine has read the text before, so it is valid.

/** Comments and blanks, the four kinds of string, signs, and all other words. */
const TOKEN = /(#.*|[^\S\n]+)|"""(?:\\[^]|[^\\])*?"{3,5}|'''[^]*?'{3,5}|"(?:\\.|[^"\\\n])*"|'[^'\n]*'|[[\]{}=,.\n]|[^\s[\]{}=,.#"']+/g;

interface Token {
  text: string;
  start: number;
  end: number;
}

/** A table or a value. `start` and `end` are places in the text. */
export interface Part {
  /** Its keys from the top level on, joined with dots. */
  path: string;
  /** A `section` is the top level or starts with `[path]`, and an `item` starts with `[[path]]`. */
  kind: "section" | "item" | "inline" | "list" | "value";
  /** A section and an item start after their heading, and end with their last value. */
  start: number;
  end: number;
  children: Part[];
}

/** The top level, and then each table that has a heading. */
function outline(text: string): Part[] {
  const tokens: Token[] = [];
  for (const { 0: word, 1: blank, index } of text.matchAll(TOKEN)) {
    if (blank === undefined) tokens.push({ text: word, start: index, end: index + word.length });
  }

  let next = 0;
  const isAt = (...signs: string[]) => next >= tokens.length || signs.includes(tokens[next]!.text);
  const skip = (...signs: string[]) => {
    while (next < tokens.length && isAt(...signs)) next++;
  };

  const keyUntil = (sign: string) => {
    let key = "";
    while (!isAt(sign)) key += tokens[next++]!.text.replace(/^["']|["']$/g, "");
    return key;
  };

  const pair = (table: string): Part => {
    const key = keyUntil("=");
    next++;
    return value(table === "" ? key : `${table}.${key}`);
  };

  const value = (path: string): Part => {
    const { text: first, start } = tokens[next++]!;
    const kind = first === "[" ? "list" : first === "{" ? "inline" : "value";
    const children: Part[] = [];

    if (kind === "value") {
      while (!isAt("\n", ",", "]", "}")) next++;
    } else {
      for (skip("\n", ","); !isAt("]", "}"); skip("\n", ",")) children.push(kind === "list" ? value(path) : pair(path));
      next++;
    }
    return { path, kind, start, end: tokens[next - 1]!.end, children };
  };

  const tables: Part[] = [{ path: "", kind: "section", start: 0, end: 0, children: [] }];
  for (skip("\n"); next < tokens.length; skip("\n")) {
    if (isAt("[")) {
      const kind = tokens[next + 1]!.text === "[" ? "item" : "section";
      skip("[");
      const path = keyUntil("]");
      skip("]");
      const { end } = tokens[next - 1]!;
      tables.push({ path, kind, start: end, end, children: [] });
    } else {
      const table = tables.at(-1)!;
      table.children.push(pair(table.path));
      table.end = table.children.at(-1)!.end;
    }
  }
  return tables;
}

/** All tables and values of a text, except for what lists contain. */
export function partsOf(text: string): Part[] {
  const withChildren = (part: Part): Part[] => (part.kind === "list" ? [part] : [part, ...part.children.flatMap(withChildren)]);
  return outline(text).flatMap(withChildren);
}
