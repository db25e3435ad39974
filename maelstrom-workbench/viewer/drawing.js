// A canvas with its colours and labels: painting it, tooltips, clicks, and saving it.

import { by, make } from "./dom.js";
import { plain } from "./format.js";
import { FONT, Labels } from "./labels.js";
import { report } from "./report.js";
import { selection } from "./selection.js";
import { newSvg } from "./svg.js";

/** @import { Point, Selected } from "./types.js" */

/** The number of colours for types of messages, and of tints for statuses and cells, in the style sheet. */
export const HUES = 9;
export const TINTS = 6;

const COLOURS = [
  ...["back", "panel", "text", "dim", "line", "accent", "ok", "info", "fail", "lost", "fault", "light"],
  ...Array.from({ length: HUES }, (_, k) => `hue-${k}`),
  ...Array.from({ length: TINTS }, (_, k) => `tint-${k}`),
];

/** @returns {Record<string, string>} */
export function colours() {
  const style = getComputedStyle(document.documentElement);
  return Object.fromEntries(COLOURS.map((name) => [name, style.getPropertyValue(`--${name}`).trim()]));
}

/** @typedef {{ item: Selected | null, tip: string }} Found what a click selects, and its tooltip */

export class Drawing {
  /** @param {string} id of the canvas */
  constructor(id) {
    this.canvas = /** @type {HTMLCanvasElement} */ (by(id));
    this.context = /** @type {CanvasRenderingContext2D} */ (this.canvas.getContext("2d"));
    this.colours = colours();
    this.labels = new Labels(this.context, this.colours);
    this.width = this.height = 1;
    this.frame = this.hovering = 0;

    this.canvas.addEventListener("pointermove", (event) => this.hover(event.buttons ? null : this.placeOf(event)));
    this.canvas.addEventListener("pointerleave", () => this.hover(null));
    this.canvas.addEventListener("click", (event) => this.click(this.placeOf(event)));
    new ResizeObserver(() => this.later()).observe(this.canvas);
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.later());
  }

  /** Draws the content, and returns the number of its marks. */
  draw() {
    return 0;
  }

  /**
   * Returns what is at a position.
   * @param {Point} _at
   * @returns {Found | null}
   */
  pick(_at) {
    return null;
  }

  later() {
    if (this.frame || !this.canvas.clientWidth) return;

    this.frame = requestAnimationFrame(() => {
      this.frame = 0;
      this.paint();
    });
  }

  paint() {
    const ratio = devicePixelRatio || 1;
    [this.width, this.height] = [this.canvas.clientWidth, this.canvas.clientHeight];
    const size = [this.width, this.height].map((length) => Math.round(length * ratio));
    if (this.canvas.width !== size[0]) this.canvas.width = size[0];
    if (this.canvas.height !== size[1]) this.canvas.height = size[1];

    this.colours = colours();
    this.context.setTransform(ratio, 0, 0, ratio, 0, 0);
    this.canvas.dataset.marks = String(this.render());
  }

  /** Draws everything into the present context. Labels come last, so that no line crosses them out. */
  render() {
    const c = this.context;
    c.font = FONT;
    c.fillStyle = this.colours.back;
    c.fillRect(0, 0, this.width, this.height);

    this.labels = new Labels(c, this.colours);
    const marks = this.draw();
    this.labels.draw();
    return marks;
  }

  /**
   * @param {MouseEvent} event
   * @returns {Point}
   */
  placeOf(event) {
    const box = this.canvas.getBoundingClientRect();
    return [event.clientX - box.left, event.clientY - box.top];
  }

  /** @param {Point} at */
  click(at) {
    selection.select(this.pick(at)?.item ?? null);
  }

  /**
   * Shows the tooltip of the item at a position.
   * @param {Point | null} at
   */
  hover(at) {
    cancelAnimationFrame(this.hovering);
    const tip = by("tip");
    tip.hidden = true;
    if (!at) return;

    this.hovering = requestAnimationFrame(() => {
      const found = this.pick(at);
      this.canvas.style.cursor = found ? "pointer" : "crosshair";
      if (!found) return;

      tip.textContent = plain(found.tip);
      tip.hidden = false;
      const box = this.canvas.getBoundingClientRect();
      tip.style.left = `${Math.min(box.left + at[0] + 12, innerWidth - tip.offsetWidth - 4)}px`;
      tip.style.top = `${Math.min(box.top + at[1] + 16, innerHeight - tip.offsetHeight - 4)}px`;
    });
  }

  /** @param {"svg" | "png"} type */
  save(type) {
    const download = (/** @type {Blob | null} */ blob) => {
      const href = URL.createObjectURL(blob ?? new Blob());
      make("a", { href, download: `${report.info.workload}-${selection.tab}.${type}` }).click();
      setTimeout(() => URL.revokeObjectURL(href), 1000);
    };

    // A tab that has just been opened is painted only in the next frame.
    this.paint();
    if (type === "png") return this.canvas.toBlob(download);

    const { context } = this;
    const svg = newSvg(context);
    this.context = /** @type {any} */ (svg);
    this.render();
    this.context = context;
    download(new Blob([svg.file(this.width, this.height)], { type: "image/svg+xml" }));
  }
}

/**
 * Returns the item with the least distance, if that is at most `most`.
 * @template T
 * @param {Iterable<T>} items
 * @param {(item: T) => number} distance
 * @param {number} most
 */
export function nearest(items, distance, most) {
  /** @type {T | null} */
  let best = null;
  let least = most;
  for (const item of items) {
    const far = distance(item);
    if (far <= least) [best, least] = [item, far];
  }
  return best;
}
