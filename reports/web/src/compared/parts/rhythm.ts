// Successful operations per second over the time of a run, and the times of the faults.

import type { Compared } from "../format";
import { moment } from "../../page/words";
import type { Choice } from "../choice";
import { Drawing } from "../chart/drawing";
import { Reader } from "../chart/reader";
import { percent } from "../words";
import { make } from "../../page/dom";
import { inList, names } from "./names";
import { height, paintPanels } from "./panels";
import { rateWords, rowOf, struckIn } from "./rates";

export function hasRhythm({ contenders }: Compared): boolean {
  return contenders.some((one) => one.rhythm.ok.length > 0 && one.clients > 0);
}

export function rhythm(choice: Choice): HTMLElement {
  const { contenders } = choice.data;
  const part = make("figure", { id: "time" }, make("figcaption", {}, make("b", {}, "Successful requests per second, averaged over all seeds")));
  const rows = () =>
    contenders
      .flatMap((one, place) => (choice.look.drawn.has(place) && one.clients > 0 ? [rowOf(one, place)] : []))
      .filter((row) => row.rates.length > 0);
  const drawing = new Drawing(
    "Successful operations per second over time",
    (wide) => [wide, height(rows())],
    (made) => {
      const found = rows();
      const { x, top, bottom } = paintPanels(made, found);
      const longest = found.reduce((most, row) => (row.rates.length > most.rates.length ? row : most), found[0]!);
      reader.read({
        many: longest?.rates.length ?? 0,
        x: (bin) => x((bin + 0.5) * longest.bin),
        top,
        bottom,
        tell: (bin) => ({
          title: `${moment(bin * longest.bin)} to ${moment((bin + 1) * longest.bin)}`,
          values: [
            ...found.map((row): [string, string] => [
              row.name,
              row.rates[bin] === undefined ? "ended" : rateWords(row.rates[bin]!),
            ]),
            ["seeds with an active fault", percent(...struckIn(found, bin))],
          ],
        }),
      });
    },
  );
  const reader = new Reader(drawing, "Successful operations per second over time");
  const idle = contenders.filter(({ clients }) => clients === 0);
  if (idle.length > 0) {
    part.append(make("p", { class: "quiet" }, inList(names(idle)), " had no clients, so there is no throughput."));
  }
  part.append(drawing.element);
  choice.listen((changed) => changed.has("drawn") && drawing.redraw());
  return part;
}
