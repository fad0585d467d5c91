// Fits the story and its panel to the first screen. Only the browser knows how texts wrap, so sizes are tried in turn.

/**
 * From roomy to tight. `letters` and `row` are in pixels, and `drawing` is the most percent of a row that the lanes take.
 * Roomy sizes must leave `spare` pixels for the lines below the story.
 */
const STORY_SIZES = [
  { letters: 15, row: 56, drawing: 44, spare: 130 },
  { letters: 14, row: 48, drawing: 44, spare: 130 },
  { letters: 14, row: 42, drawing: 44, spare: 90 },
  { letters: 14, row: 36, drawing: 44, spare: 50 },
  { letters: 13, row: 36, drawing: 40, spare: 0 },
  { letters: 13, row: 30, drawing: 36, spare: 0 },
  { letters: 12, row: 28, drawing: 33, spare: 0 },
  { letters: 12, row: 25, drawing: 27, spare: 0 },
  { letters: 12, row: 23, drawing: 24, spare: 0 },
  { letters: 11, row: 22, drawing: 24, spare: 0 },
  { letters: 11, row: 18, drawing: 20, spare: 0 },
];

/** `width` is in percent of the page. */
const PANEL_SIZES = [
  { letters: 14, width: 30 },
  { letters: 13, width: 30 },
  { letters: 12, width: 30 },
  { letters: 12, width: 35 },
  { letters: 11, width: 35 },
];

const MARGIN = 4;

/** Fits them now, and whenever the window changes. `both` holds the story and the panel, and must be in the document. */
export function keepFitted(both: HTMLElement, story: HTMLElement, panel: HTMLElement): void {
  const fit = () => {
    const room = innerHeight - (both.getBoundingClientRect().top + scrollY) - MARGIN;

    // The panel is first, because the story gets the width that it leaves.
    for (const { letters, width } of PANEL_SIZES) {
      panel.style.setProperty("--letters", `${letters}px`);
      both.style.setProperty("--panel-width", `${width}%`);
      if (panel.scrollHeight <= room) break;
    }

    for (const { letters, row, drawing, spare } of STORY_SIZES) {
      story.style.setProperty("--letters", `${letters}px`);
      story.style.setProperty("--row", `${row}px`);
      story.style.setProperty("--widest", `${drawing}%`);
      if (story.offsetHeight + spare <= room) break;
    }
  };

  addEventListener("resize", fit);
  fit();
}
