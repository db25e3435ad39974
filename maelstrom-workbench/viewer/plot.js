// A drawing over the visible time: its axis, faults, zoom and pan.

import { Drawing } from "./drawing.js";
import { duration, roundClock } from "./format.js";
import { labelOf, report } from "./report.js";
import { strokeLine } from "./shapes.js";
import { time } from "./time.js";

/** @import { Found } from "./drawing.js" */
/** @import { Box, Fault, Point } from "./types.js" */

export const LEFT = 84;
export const TOP = 18;
export const RIGHT = 10;
const BOTTOM = 20;
/** The shortest gap that is named on an even axis, in µs. */
const MIN_GAP = 500_000;
/** The distance from which a click is a drag, in pixels. */
const MIN_DRAG = 4;

/**
 * What a drawing shows.
 * @typedef {object} Content
 * @property {() => void} [prepare] is called before anything is drawn
 * @property {(plot: Plot) => number} draw draws the inside, and returns the number of marks
 * @property {(plot: Plot) => void} labels draws beside the axis; texts end there
 * @property {(fault: Fault) => [number, number][] | null} [reach] returns the tops and bottoms of what a fault hits
 * @property {(x: number, y: number, plot: Plot) => Found | null} [pick] returns what is at a position
 * @property {(by: number) => void} [step] selects the next or the previous item
 */

export class Plot extends Drawing {
  /**
   * @param {string} id of the canvas
   * @param {Content} content
   */
  constructor(id, content) {
    super(id);
    this.content = content;
    /** The place on the axis at the left edge, and pixels for each unit of it. */
    this.from = 0;
    this.scale = 1;
    this.moved = 0;
    /** @type {Map<number, Point>} */
    this.pointers = new Map();
    this.listen();
    time.listeners.push(() => this.later());
  }

  get inner() {
    return Math.max(this.width - LEFT - RIGHT, 1);
  }
  get bottom() {
    return this.height - BOTTOM;
  }
  /** @returns {Box} */
  get area() {
    return { left: LEFT, right: LEFT + this.inner, top: 0, bottom: this.bottom };
  }
  /**
   * Returns the area between the folds around a time.
   * @param {number} us
   * @returns {Box}
   */
  areaBetweenFolds(us) {
    const before = time.shownFolds.findLast(({ end }) => end <= us);
    const after = time.shownFolds.find(({ start }) => start >= us);
    const [left, right] = this.edges(before?.end ?? time.start, after?.start ?? time.end);
    return time.shownFolds.length ? { ...this.area, left, right } : this.area;
  }
  /** @param {number} us */
  x(us) {
    return LEFT + (time.place(us) - this.from) * this.scale;
  }
  /** @param {number} x */
  us(x) {
    return time.at((x - LEFT) / this.scale + this.from);
  }

  /**
   * Returns the left and right edge of the visible part of a time range. If there is none, the second is less.
   * @param {number} start
   * @param {number | null} end
   */
  edges(start, end) {
    return [Math.max(this.x(start), LEFT), Math.min(this.x(end ?? time.last), LEFT + this.inner)];
  }

  draw() {
    const c = this.context;
    this.from = time.place(time.start);
    this.scale = this.inner / (time.place(time.end) - this.from || 1);
    this.content.prepare?.();
    this.shadeFolds();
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
    if (time.isEven) this.gaps();
    return marks;
  }

  /** Sets folds apart from the rest, and says how long they are. */
  shadeFolds() {
    const c = this.context;

    for (const { start, end } of time.shownFolds) {
      const [from, to] = this.edges(start, end);
      if (to <= from) continue;

      c.fillStyle = this.colours.panel;
      c.fillRect(from, TOP, to - from, this.height - TOP);
      c.strokeStyle = this.colours.dim;
      c.setLineDash([2, 3]);
      for (const x of [from, to]) {
        strokeLine(c, [
          [x, TOP],
          [x, this.height],
        ]);
      }
      c.setLineDash([]);

      const length = duration(Math.round(Math.min(end, time.end) - Math.max(start, time.start)));
      const text = this.labels.widthOf(`⋯ ${length} ⋯`) <= to - from ? `⋯ ${length} ⋯` : length;
      const area = { left: 0, right: this.width, top: 0, bottom: this.height };
      this.labels.write(text, [[(from + to) / 2, this.height - 6]], { align: "center", isOnShape: true, area });
    }
  }

  /** Shades the times of faults that concern more than one node, and names them. */
  shade() {
    const c = this.context;
    c.fillStyle = this.colours.fault;
    // A single path, so that overlapping faults are not darker than one.
    c.beginPath();

    for (const fault of report.faults.filter((fault) => fault.node == null)) {
      const [from, to] = this.edges(fault.start, fault.end);
      if (to < from) continue;

      const reach = this.content.reach?.(fault) ?? [[TOP, this.bottom]];
      for (const [top, bottom] of [[0, TOP], ...reach]) c.rect(from, top, Math.max(to - from, 2), bottom - top);

      // A jump of time has no length, so its name stands beside it.
      const end = labelOf(fault).kind === "change" ? this.width : to;

      // The number of a step may be at its beginning.
      [3, 14].some((indent) => {
        const name = this.labels.fitted(labelOf(fault).label, end - from - indent - 3);
        return this.labels.write(name, [[from + indent, 12]], { colour: "lost", isOnShape: true });
      });
    }
    c.fill();
  }

  axis() {
    const c = this.context;
    const area = { left: 0, right: this.width, top: 0, bottom: this.height };
    c.strokeStyle = this.colours.line;
    c.globalAlpha = 0.5;
    c.beginPath();

    for (const us of this.ticks()) {
      const x = this.x(us);
      c.moveTo(x, TOP);
      c.lineTo(x, this.bottom);
      this.labels.write(roundClock(us), [[x, this.height - 6]], { colour: "dim", align: "center", area });
    }
    c.stroke();
    c.globalAlpha = 1;
  }

  /** Names the long gaps of an even axis. */
  gaps() {
    time.events.forEach((end, k) => {
      const start = time.events[k - 1];
      if (!(end - start > MIN_GAP) || end < time.start || start > time.end || report.file?.unit) return;

      const middle = (this.x(start) + this.x(end)) / 2;
      this.labels.write(`⋯ ${duration(end - start)} ⋯`, [[middle, this.bottom - 5]], {
        align: "center",
        area: this.area,
      });
    });
  }

  /** Returns the times of the axis' marks: round ones, but on an even axis those at equal distances. */
  ticks() {
    const count = Math.max(Math.floor(this.inner / 100), 1);
    if (time.isEven) return Array.from({ length: count }, (_, k) => this.us(LEFT + (k + 0.5) * (this.inner / count)));

    const rough = (time.place(time.end) - this.from) / count;
    const power = 10 ** Math.floor(Math.log10(rough));
    const step = [1, 2, 5, 10].map((factor) => factor * power).find((size) => size >= rough) ?? rough;

    // Folds have none, and each part between them has at least one.
    const folds = time.shownFolds;
    return [time.start, ...folds.map(({ end }) => end)].flatMap((start, part) => {
      const [from, to] = [Math.max(start, time.start), Math.min(folds[part]?.start ?? time.end, time.end)];
      if (to <= from) return [];

      const first = Math.ceil(from / step);
      const round = Array.from({ length: Math.floor(to / step) - first + 1 }, (_, k) => (first + k) * step);
      return round.length || !folds.length ? round : [(from + to) / 2];
    });
  }

  /** @param {Point} at */
  pick([x, y]) {
    return this.content.pick?.(x, y, this) ?? null;
  }

  /** @param {Point} at */
  click(at) {
    if (this.moved < MIN_DRAG && this.content.pick) super.click(at);
  }

  listen() {
    const { canvas } = this;
    const wheel = (/** @type {WheelEvent} */ event) => {
      // Where the page itself scrolls, as on small screens, the wheel zooms only with Ctrl.
      if (!event.ctrlKey && document.documentElement.scrollHeight > innerHeight) return;
      event.preventDefault();
      const isAcross = event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY);
      if (isAcross) time.pan((event.deltaX || event.deltaY) / this.inner);
      else time.zoom(Math.exp(event.deltaY / 400), (this.placeOf(event)[0] - LEFT) / this.inner);
    };
    canvas.addEventListener("wheel", wheel, { passive: false });
    canvas.addEventListener("pointerdown", (event) => {
      this.pointers.set(event.pointerId, this.placeOf(event));
      this.moved = 0;
      canvas.setPointerCapture(event.pointerId);
    });
    canvas.addEventListener("pointermove", (event) => this.move(event.pointerId, this.placeOf(event)));
    canvas.addEventListener("pointercancel", (event) => this.pointers.delete(event.pointerId));
    canvas.addEventListener("pointerup", (event) => this.pointers.delete(event.pointerId));
    canvas.addEventListener("keydown", (event) => this.type(event));
  }

  /**
   * @param {number} pointer
   * @param {Point} at
   */
  move(pointer, at) {
    const before = this.pointers.get(pointer);
    if (!before) return;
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
}
