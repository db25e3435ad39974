// A drawing over the visible time: its axis, faults, zoom and pan, tooltips, and saving it.

import { by, make } from "./dom.js";
import { clock, duration } from "./format.js";
import { report } from "./report.js";
import { selection } from "./selection.js";
import { newSvg } from "./svg.js";
import { time } from "./time.js";

/** @import { Selected } from "./types.js" */

export const LEFT = 78;
export const TOP = 18;
export const RIGHT = 10;
const BOTTOM = 20;
/** The shortest gap that is named on an even axis, in µs. */
const MIN_GAP = 500_000;
const FONT = "11px system-ui, sans-serif";

const COLOURS = ["back", "text", "dim", "line", "accent", "ok", "info", "fail", "lost", "fault", "service", "light"];
/** @typedef {Record<string, string>} Colours */

/** @returns {Colours} */
export function colours() {
  const style = getComputedStyle(document.documentElement);
  return Object.fromEntries(COLOURS.map((name) => [name, style.getPropertyValue(`--${name}`).trim()]));
}

/** @typedef {{ item: Selected | null, tip: string }} Found what a click selects, and its tooltip */

/**
 * What a drawing shows.
 * @typedef {object} Content
 * @property {(plot: Plot) => number} draw draws the inside, and returns the number of marks
 * @property {(plot: Plot) => void} labels draws beside the axis; texts end there
 * @property {(x: number, y: number, plot: Plot) => Found | null} [pick] returns what is at a position
 * @property {(by: number) => void} [step] selects the next or the previous item
 */

export class Plot {
  /**
   * @param {string} id of the canvas
   * @param {Content} content
   */
  constructor(id, content) {
    this.canvas = /** @type {HTMLCanvasElement} */ (by(id));
    this.content = content;
    this.context = /** @type {CanvasRenderingContext2D} */ (this.canvas.getContext("2d"));
    this.width = this.height = 1;
    /** The place on the axis at the left edge, and pixels for each unit of it. */
    this.from = 0;
    this.scale = 1;
    this.colours = colours();
    this.frame = this.hovering = this.moved = 0;
    /** @type {Map<number, [number, number]>} */
    this.pointers = new Map();
    this.listen();
    time.listeners.push(() => this.later());
    new ResizeObserver(() => this.later()).observe(this.canvas);
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.later());
  }

  get inner() {
    return Math.max(this.width - LEFT - RIGHT, 1);
  }
  get bottom() {
    return this.height - BOTTOM;
  }
  /** @param {number} us */
  x(us) {
    return LEFT + (time.place(us) - this.from) * this.scale;
  }
  /** @param {number} x */
  us(x) {
    return time.at((x - LEFT) / this.scale + this.from);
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

  /** Draws everything into the present context. */
  render() {
    const c = this.context;
    this.from = time.place(time.start);
    this.scale = this.inner / (time.place(time.end) - this.from || 1);
    c.font = FONT;
    c.fillStyle = this.colours.back;
    c.fillRect(0, 0, this.width, this.height);
    this.shade();
    this.axis();
    c.save();
    c.beginPath();
    c.rect(LEFT, 0, this.inner, this.bottom);
    c.clip();
    const marks = this.content.draw(this);
    c.restore();
    c.globalAlpha = c.lineWidth = 1;
    c.setLineDash([]);
    c.textAlign = "right";
    c.fillStyle = this.colours.dim;
    this.content.labels(this);
    return marks;
  }

  /** Shades the times of faults that concern more than one node, and names them. */
  shade() {
    const c = this.context;
    const faults = report.faults.filter((fault) => fault.node == null);
    c.fillStyle = this.colours.fault;
    // A single path, so that overlapping faults are not darker than one.
    c.beginPath();
    const edges = faults.map(({ start, end }) => [
      Math.max(this.x(start), LEFT),
      Math.min(this.x(end ?? time.last), LEFT + this.inner),
    ]);
    for (const [from, to] of edges) if (to > from) c.rect(from, 0, to - from, this.bottom);
    c.fill();
    c.textAlign = "left";
    c.fillStyle = this.colours.lost;
    let free = LEFT;
    faults.forEach(({ what }, k) => {
      const [from, to] = edges[k];
      const text = fitted(c, what, to - from - 6);
      if (from < free || !text) return;
      c.fillText(text, from + 3, 12);
      free = to;
    });
  }

  axis() {
    const c = this.context;
    c.strokeStyle = this.colours.line;
    c.fillStyle = this.colours.dim;
    c.textAlign = "center";
    c.beginPath();
    for (const us of this.ticks()) {
      const x = this.x(us);
      c.moveTo(x, TOP);
      c.lineTo(x, this.bottom);
      if (x < this.width - 24) c.fillText(clock(us), x, this.height - 6);
    }
    c.stroke();
    if (time.isEven) this.gaps();
  }

  /** Names the long gaps of an even axis. */
  gaps() {
    const c = this.context;
    c.fillStyle = this.colours.text;
    time.events.forEach((end, k) => {
      const start = time.events[k - 1];
      if (!(end - start > MIN_GAP) || end < time.start || start > time.end) return;
      const middle = (this.x(start) + this.x(end)) / 2;
      c.fillText(`⋯ ${duration(end - start)} ⋯`, Math.max(middle, LEFT + 30), this.bottom - 5);
    });
  }

  /** Returns the times of the axis' marks: round ones, but on an even axis those at equal distances. */
  ticks() {
    const count = Math.max(Math.floor(this.inner / 100), 1);
    if (time.isEven) return Array.from({ length: count }, (_, k) => this.us(LEFT + (k + 0.5) * (this.inner / count)));
    const rough = (time.end - time.start) / count;
    const power = 10 ** Math.floor(Math.log10(rough));
    const step = [1, 2, 5, 10].map((factor) => factor * power).find((size) => size >= rough) ?? rough;
    const first = Math.ceil(time.start / step);
    return Array.from({ length: Math.floor(time.end / step) - first + 1 }, (_, k) => (first + k) * step);
  }

  listen() {
    const { canvas } = this;
    /** @returns {[number, number]} */
    const place = (/** @type {MouseEvent} */ event) => {
      const box = canvas.getBoundingClientRect();
      return [event.clientX - box.left, event.clientY - box.top];
    };
    const wheel = (/** @type {WheelEvent} */ event) => {
      // Where the page itself scrolls, as on small screens, the wheel zooms only with Ctrl.
      if (!event.ctrlKey && document.documentElement.scrollHeight > innerHeight) return;
      event.preventDefault();
      const isAcross = event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY);
      if (isAcross) time.pan((event.deltaX || event.deltaY) / this.inner);
      else time.zoom(Math.exp(event.deltaY / 400), (place(event)[0] - LEFT) / this.inner);
    };
    canvas.addEventListener("wheel", wheel, { passive: false });
    canvas.addEventListener("pointerdown", (event) => {
      this.pointers.set(event.pointerId, place(event));
      this.moved = 0;
      canvas.setPointerCapture(event.pointerId);
    });
    canvas.addEventListener("pointermove", (event) => this.move(event.pointerId, place(event)));
    canvas.addEventListener("pointerleave", () => this.hover(null));
    canvas.addEventListener("pointercancel", (event) => this.pointers.delete(event.pointerId));
    canvas.addEventListener("pointerup", (event) => {
      this.pointers.delete(event.pointerId);
      if (this.moved < 4 && this.content.pick) selection.select(this.content.pick(...place(event), this)?.item ?? null);
    });
    canvas.addEventListener("keydown", (event) => this.type(event));
  }

  /**
   * @param {number} pointer
   * @param {[number, number]} at
   */
  move(pointer, at) {
    const before = this.pointers.get(pointer);
    if (!before) return this.hover(at);
    this.hover(null);
    const other = [...this.pointers].find(([id]) => id !== pointer)?.[1];
    if (other) {
      const [was, is] = [Math.abs(before[0] - other[0]), Math.abs(at[0] - other[0])];
      if (was > 5 && is > 5) time.zoom(was / is, ((at[0] + other[0]) / 2 - LEFT) / this.inner);
    } else {
      time.pan((before[0] - at[0]) / this.inner);
    }
    this.moved += Math.abs(at[0] - before[0]) + Math.abs(at[1] - before[1]);
    this.pointers.set(pointer, at);
  }

  /**
   * Shows the tooltip of the item at a position.
   * @param {[number, number] | null} at
   */
  hover(at) {
    cancelAnimationFrame(this.hovering);
    const tip = by("tip");
    tip.hidden = true;
    if (!at || !this.content.pick) return;
    this.hovering = requestAnimationFrame(() => {
      const found = this.content.pick?.(...at, this);
      this.canvas.style.cursor = found ? "pointer" : "crosshair";
      if (!found) return;
      tip.textContent = found.tip;
      tip.hidden = false;
      const box = this.canvas.getBoundingClientRect();
      tip.style.left = `${Math.min(box.left + at[0] + 12, innerWidth - tip.offsetWidth - 4)}px`;
      tip.style.top = `${Math.min(box.top + at[1] + 16, innerHeight - tip.offsetHeight - 4)}px`;
    });
  }

  /** @param {KeyboardEvent} event */
  type(event) {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    /** @type {Record<string, () => void>} */
    const actions = {
      ArrowLeft: () => time.pan(-1 / 8),
      ArrowRight: () => time.pan(1 / 8),
      "+": () => time.zoom(0.7),
      "=": () => time.zoom(0.7),
      "-": () => time.zoom(1 / 0.7),
      0: () => time.show(time.first, time.last),
      n: () => this.content.step?.(1),
      p: () => this.content.step?.(-1),
    };
    if (!Object.hasOwn(actions, event.key)) return;
    event.preventDefault();
    actions[event.key]();
  }

  /** @param {"svg" | "png"} type */
  save(type) {
    const download = (/** @type {Blob | null} */ blob) => {
      const href = URL.createObjectURL(blob ?? new Blob());
      make("a", { href, download: `${report.info.workload}-${selection.tab}.${type}` }).click();
      setTimeout(() => URL.revokeObjectURL(href), 1000);
    };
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
 * Returns as much of a text as fits into a width, or nothing if that is too little.
 * @param {CanvasRenderingContext2D} c
 * @param {string} text
 * @param {number} width
 */
export function fitted(c, text, width) {
  const full = c.measureText(text).width;
  if (full <= width) return text;
  const length = Math.floor((width / full) * text.length) - 1;
  return length < 5 ? "" : `${text.slice(0, length)}…`;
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
