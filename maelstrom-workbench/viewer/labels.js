// The texts of a drawing. None covers another: the first gets its place, and one that finds none is left out.

/** @import { Box, Point } from "./types.js" */

export const FONT = "11px system-ui, sans-serif";
/** The height of a text above its base line and below it, and the least space beside it, in pixels. */
const ASCENT = 10;
const DESCENT = 3;
const SPACE = 3;
export const LINE_HEIGHT = 15;

/**
 * @typedef {object} Style
 * @property {string} [colour] the name of a colour; `text` by default
 * @property {"left" | "center" | "right"} [align] which part of the text is at its place; `left` by default
 * @property {boolean} [isBold]
 * @property {boolean} [isOnShape] whether it belongs on a shape. Others keep away from shapes, and have a halo
 * @property {Box} [area] what it has to be inside of
 */

/**
 * @param {Box} one
 * @param {Box} other
 */
const overlap = (one, other) =>
  one.left < other.right && other.left < one.right && one.top < other.bottom && other.top < one.bottom;

/**
 * @param {Box} inner
 * @param {Box} outer
 */
const isInside = (inner, outer) =>
  inner.left >= outer.left && inner.right <= outer.right && inner.top >= outer.top && inner.bottom <= outer.bottom;

export class Labels {
  /**
   * @param {CanvasRenderingContext2D} context
   * @param {Record<string, string>} colours
   */
  constructor(context, colours) {
    this.context = context;
    this.colours = colours;
    /** @type {{ text: string, at: Point, style: Style }[]} */
    this.placed = [];
    /** @type {Box[]} What no further text may cover. */
    this.taken = [];
    /** @type {Box[]} What only texts on shapes may cover. */
    this.shapes = [];
  }

  /**
   * @param {string} text
   * @param {Style} style
   */
  widthOf(text, { isBold } = {}) {
    if (!isBold) return this.context.measureText(text).width;

    this.context.font = `bold ${FONT}`;
    const { width } = this.context.measureText(text);
    this.context.font = FONT;
    return width;
  }

  /**
   * Returns the room that a text of this width takes at a place.
   * @param {number} width
   * @param {Point} at
   * @param {Style} style
   * @returns {Box}
   */
  boxOf(width, [x, y], { align = "left" } = {}) {
    const left = x - width * { left: 0, center: 0.5, right: 1 }[align];
    return { left, right: left + width, top: y - ASCENT, bottom: y + DESCENT };
  }

  /**
   * Puts a text at the first of these places on its base line that is free. Returns whether there was one.
   * @param {string} text
   * @param {Point[]} places
   * @param {Style} style
   */
  write(text, places, style = {}) {
    const width = this.widthOf(text, style);

    for (const at of text ? places : []) {
      const box = this.boxOf(width, at, style);
      const covers = (/** @type {Box} */ other) => overlap(box, other);
      if (style.area && !isInside(box, style.area)) continue;
      if (this.taken.some(covers) || (!style.isOnShape && this.shapes.some(covers))) continue;

      this.placed.push({ text, at, style });
      this.taken.push({ ...box, left: box.left - SPACE, right: box.right + SPACE });
      return true;
    }
    return false;
  }

  /**
   * Returns as much of a text as fits into a width, or nothing if that is too little.
   * @param {string} text
   * @param {number} width
   */
  fitted(text, width) {
    const full = this.widthOf(text);
    if (full <= width) return text;

    const length = Math.floor((width / full) * text.length) - 2;
    return length < 8 ? "" : `${text.slice(0, length)}…`;
  }

  /**
   * Breaks a text into lines of at most this width.
   * @param {string} text
   * @param {number} width
   */
  wrapped(text, width) {
    const lines = [""];

    for (const word of text.split(/\s+/)) {
      const longer = `${lines.at(-1)} ${word}`.trim();
      if (this.widthOf(longer) <= width || !lines.at(-1)) lines[lines.length - 1] = longer;
      else lines.push(word);
    }
    return lines.map((line) => this.fitted(line, width));
  }

  draw() {
    const c = this.context;
    c.globalAlpha = 1;
    c.setLineDash([]);
    c.strokeStyle = this.colours.back;
    c.lineWidth = 3;
    c.lineJoin = "round";

    for (const { text, at, style } of this.placed) {
      c.font = style.isBold ? `bold ${FONT}` : FONT;
      c.textAlign = style.align ?? "left";
      c.fillStyle = this.colours[style.colour ?? "text"];
      if (!style.isOnShape) c.strokeText(text, ...at);
      c.fillText(text, ...at);
    }
    c.font = FONT;
    c.lineWidth = 1;
  }
}
