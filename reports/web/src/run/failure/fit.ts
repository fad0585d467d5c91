// Fits the story and its panel to the first screen. Only the browser knows how texts wrap, so sizes are tried in turn.

/** Sizes in pixels, from roomy to tight: of the letters, and the minimum height of a row. */
const SIZES = [[15, 56], [14, 48], [14, 42], [14, 36], [13, 36], [13, 32], [13, 28], [12, 28], [12, 25]] as const;
const PANEL_LETTERS = [14, 13, 12];
const MARGIN = 6;

/** Fits them now, and whenever the window changes. Both must be in the document. */
export function keepFitted(story: HTMLElement, panel: HTMLElement): void {
  const fit = () => {
    for (const [letters, row] of SIZES) {
      story.style.setProperty("--letters", `${letters}px`);
      story.style.setProperty("--row", `${row}px`);
      if (story.offsetHeight <= room(story)) break;
    }

    for (const letters of PANEL_LETTERS) {
      panel.style.setProperty("--letters", `${letters}px`);
      if (panel.scrollHeight <= room(story)) break;
    }
  };

  addEventListener("resize", fit);
  fit();
}

/** The height from the top of the story to the end of the first screen. */
function room(story: HTMLElement): number {
  return innerHeight - (story.getBoundingClientRect().top + scrollY) - MARGIN;
}
