// The picture of a linearizability failure: operations as intervals, the longest legal order, and the one that fits nowhere.
// Only the order of events counts, so the axis has no scale.

import { Drawing } from "./drawing.js";
import { cut, plain } from "./format.js";
import { FONT } from "./labels.js";
import { describeAt, operationAt } from "./report.js";
import { fillCircle, strokeCross, strokeLine } from "./shapes.js";

/** @import { Found } from "./drawing.js" */
/** @import { Interval, LegalOrder, Point } from "./types.js" */

/** Distances in pixels: of the first event from the left edge, between events, and between rows. */
const MARGIN = 96;
const GAP = 14;
const ROW = 44;
const NARROW_ROW = 33;
const BAR = 16;
/** The number of rows from which they are narrow. */
const MIN_NARROW = 12;
/** The height of the middle of the row of states. */
const STATES_Y = 24;

/**
 * An operation with its edges, and the moment at which it takes effect if it is in the order.
 * @typedef {{ interval: Interval, label: string, y: number, left: number, right: number, point?: number }} Bar
 */

export class OrderPicture extends Drawing {
  /** @param {LegalOrder} order */
  constructor(order) {
    super("anomaly");
    this.order = order;

    const intervals = [...order.placed.map(({ interval }) => interval), ...order.unplaced, order.misfit];
    this.processes = [...new Set(intervals.map(({ process }) => process))];
    this.processes.sort((a, b) => a.localeCompare(b, "en", { numeric: true }));

    const row = this.processes.length < MIN_NARROW ? ROW : NARROW_ROW;

    /** @type {Bar[]} Those of the order come first, and the misfit last. */
    this.bars = intervals.map((interval) => {
      const y = STATES_Y + (this.processes.indexOf(interval.process) + 1) * row + 8;
      return { interval, label: cut(plain(interval.label), 60), y, left: 0, right: 0 };
    });
    this.misfit = this.bars[this.bars.length - 1];
    this.states = [order.first_state, ...order.placed.map(({ state }) => state)].map((state) => cut(state, 40));

    this.end = this.layOut();
    this.canvas.parentElement?.addEventListener("scroll", () => this.later());
    this.canvas.style.width = `${this.end + 10}px`;
    this.canvas.style.height = `${STATES_Y + (this.processes.length + 1) * row}px`;
  }

  /** Gives each event a place after the one before it, with room for the labels. Returns the right edge. */
  layOut() {
    this.context.font = `bold ${FONT}`;
    const widthOf = (/** @type {string} */ text) => this.context.measureText(text).width + 8;
    const events = this.bars.flatMap((bar) => {
      const { invoked, completed } = bar.interval;
      return [
        { bar, index: invoked, isEnd: false },
        ...(completed == null ? [] : [{ bar, index: completed, isEnd: true }]),
      ];
    });

    let [x, next] = [MARGIN, 0];
    let stateEnd = MARGIN + widthOf(this.states[0]);
    for (const { bar, isEnd } of events.sort((a, b) => a.index - b.index)) {
      x = isEnd ? Math.max(x + GAP, bar.left + widthOf(bar.label)) : x + GAP;
      bar[isEnd ? "right" : "left"] = x;

      // An operation takes effect as soon as it has begun and those before it have, which is before it ends.
      for (; next < this.order.placed.length && this.bars[next].left; next += 1) {
        const isChange = this.states[next + 1] !== this.states[next];
        x = Math.max(x + GAP, isChange ? stateEnd : 0);
        this.bars[next].point = x;
        if (isChange) stateEnd = x + widthOf(this.states[next + 1]);
      }
    }

    const end = Math.max(x + 110, stateEnd, ...this.bars.map((bar) => bar.left + widthOf(bar.label)));
    for (const bar of this.bars) bar.right ||= end;
    return end;
  }

  draw() {
    const { context: c, colours, labels } = this;
    // The names of the rows stay in view when the picture scrolls. A saved picture has them at its edge.
    const scrolled = c instanceof CanvasRenderingContext2D ? (this.canvas.parentElement?.scrollLeft ?? 0) : 0;
    const nameEnd = scrolled + MARGIN - 10;
    labels.write("state", [[nameEnd, STATES_Y + 4]], { align: "right", colour: "dim" });

    for (const process of this.processes) {
      const y = this.bars.find(({ interval }) => interval.process === process)?.y ?? 0;
      labels.write(cut(process, 14), [[nameEnd, y + 4]], { align: "right" });
      c.fillStyle = colours.line;
      c.fillRect(MARGIN, y, this.end - MARGIN, 1);
    }

    labels.taken.push({ left: 0, right: nameEnd + 6, top: 0, bottom: this.height });

    this.drawStates(nameEnd + 10);
    for (const bar of [...this.bars].reverse()) this.drawBar(bar, nameEnd + 10);
    this.drawOrder();
    c.fillStyle = colours.back;
    c.fillRect(0, 0, nameEnd + 6, this.height);
    return this.bars.length;
  }

  /** @param {number} left where the visible part begins */
  drawStates(left) {
    const starts = [MARGIN, ...this.order.placed.map((_, k) => this.bars[k].point ?? 0)];
    const changes = [...this.states.keys()].filter((k) => this.states[k] !== this.states[k - 1]);

    changes.forEach((k, number) => {
      const to = starts[changes[number + 1]] ?? this.end;
      this.context.fillStyle = this.colours[number === changes.length - 1 ? "tint-1" : "tint-0"];
      this.context.fillRect(starts[k], STATES_Y - BAR / 2, to - starts[k] - 1, BAR);
      this.labels.write(this.states[k], [[Math.max(starts[k], left) + 4, STATES_Y + 4]], {
        isOnShape: true,
        area: { left, right: to, top: 0, bottom: this.height },
      });
    });
  }

  /**
   * @param {Bar} bar
   * @param {number} visibleLeft where the visible part begins
   */
  drawBar(bar, visibleLeft) {
    const { context: c, colours } = this;
    const { interval, label, left, right, y } = bar;
    const isMisfit = bar === this.misfit;
    const hasFailed = bar.point === undefined && operationAt(interval.invoked)?.outcome === "fail";

    c.fillStyle = colours[isMisfit ? "lost" : interval.completed == null ? "info" : hasFailed ? "fail" : "ok"];
    c.globalAlpha = isMisfit ? 0.9 : bar.point === undefined ? 0.25 : 0.5;
    c.fillRect(left, y - BAR / 2, right - left, BAR);
    c.globalAlpha = 1;

    const x = Math.max(left, Math.min(visibleLeft, right - this.labels.widthOf(label)));
    this.labels.write(label, [[x, y - BAR / 2 - 4]], isMisfit ? { colour: "lost", isBold: true } : {});
  }

  /** Connects the moments at which the operations take effect, and shows that the misfit can't follow. */
  drawOrder() {
    const { context: c, colours, misfit } = this;
    /** @type {Point[]} */
    const points = this.bars.flatMap(({ point, y }) => (point === undefined ? [] : [[point, y]]));

    c.strokeStyle = c.fillStyle = colours.text;
    c.lineWidth = 1.5;
    if (points.length) strokeLine(c, points);
    for (const point of points) fillCircle(c, point, 4);

    /** @type {Point} */
    const deadEnd = [misfit.right - GAP / 2 - 1, misfit.y];
    c.strokeStyle = colours.lost;
    c.setLineDash([4, 3]);
    if (points.length && this.order.is_longest) strokeLine(c, [points[points.length - 1], deadEnd]);
    c.setLineDash([]);
    c.strokeStyle = colours.back;
    c.lineWidth = 2;
    strokeCross(c, deadEnd, 4);
    this.labels.write("fits nowhere", [[misfit.right + 6, misfit.y + 4]], { colour: "lost", isBold: true });
  }

  /**
   * @param {Point} at
   * @returns {Found | null}
   */
  pick([x, y]) {
    const bar = this.bars.find((bar) => x >= bar.left && x <= bar.right && Math.abs(y - bar.y) <= BAR);
    const operation = bar && operationAt(bar.interval.invoked);
    return operation ? { item: { kind: "operation", id: operation.index }, tip: describeAt(operation) } : null;
  }
}
