// The numbers of the moments that explain the run, above the space-time diagram.

import type { Mark } from "../model/moments";
import { colours } from "../../page/colours";
import type { Plane } from "../canvas/plane";

const RADIUS = 8.5;
/** How far apart the middles of two numbers are at least. */
const APART = 20;

export class Marks {
  readonly height: number;

  constructor(private readonly moments: Mark[]) {
    this.height = moments.length > 0 ? 26 : 0;
  }

  /** Draws a number for each moment in the window, with a line down to `bottom`. */
  draw(plane: Plane, top: number, bottom: number): void {
    const { context } = plane;
    const { ink, soft, back, font } = colours();
    context.font = `650 11px ${font}`;
    context.textAlign = "center";
    for (const { i, x, middle } of this.places(plane)) {
      const isNow = this.moments[i]!.place === plane.cursor.view.place;
      context.strokeStyle = isNow ? ink : soft;
      context.lineWidth = 1;
      context.globalAlpha = isNow ? 1 : 0.45;
      context.beginPath();
      context.moveTo(middle, top + 2 * RADIUS);
      context.lineTo(x, top + this.height);
      context.lineTo(x, bottom);
      context.stroke();
      context.globalAlpha = 1;
      context.fillStyle = isNow ? ink : back;
      context.beginPath();
      context.arc(middle, top + RADIUS, RADIUS, 0, 7);
      context.fill();
      context.stroke();
      context.fillStyle = isNow ? back : ink;
      context.fillText(String(i + 1), middle, top + RADIUS + 0.5);
    }
  }

  /** The moment whose number is here. */
  at(plane: Plane, x: number, y: number, top: number): Mark | null {
    if (y < top || y > top + 2 * RADIUS) return null;
    const found = this.places(plane).find(({ middle }) => Math.abs(middle - x) <= RADIUS + 1);
    return found === undefined ? null : this.moments[found.i]!;
  }

  /**
   * Where the numbers in the window stand: to the left of their moments, so that the line of the cursor does not cover them.
   * Those of neighbouring moments move apart.
   */
  private places(plane: Plane): { i: number; x: number; middle: number }[] {
    const found = this.moments.map(({ at }, i) => ({ i, x: plane.x(at), middle: plane.x(at) - RADIUS - 3 })).filter(({ x }) => x >= 0 && x <= plane.width);
    let most = plane.width - RADIUS - 1;
    for (const one of [...found].reverse()) {
      one.middle = Math.min(one.middle, most);
      most = one.middle - APART;
    }
    let least = RADIUS + 1;
    for (const one of found) {
      one.middle = Math.max(one.middle, least);
      least = one.middle + APART;
    }
    return found;
  }
}
