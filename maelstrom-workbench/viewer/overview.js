// The strip above the drawings: load, latency, faults and failed operations of the whole run, and the visible part of it.

import { by } from "./dom.js";
import { colours } from "./drawing.js";
import { filter } from "./filter.js";
import { endOf, report } from "./report.js";
import { numberedSteps } from "./story.js";
import { time } from "./time.js";

/** The distance from an edge of the visible part in which it is moved, in pixels. */
const EDGE = 6;

export class Overview {
  constructor() {
    this.canvas = /** @type {HTMLCanvasElement} */ (by("overview"));
    time.listeners.push(() => this.frameVisible());
    filter.listeners.push(() => this.draw());
    new ResizeObserver(() => this.draw()).observe(this.canvas);
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.draw());
    this.canvas.addEventListener("pointerdown", (event) => this.drag(event));
    this.canvas.addEventListener("keydown", (event) => {
      const part = { ArrowLeft: -0.25, ArrowRight: 0.25 }[event.key];
      if (part) time.pan(part);
    });
  }

  /** Frames the visible part. The strip itself stays as it is. */
  frameVisible() {
    const part = (/** @type {number} */ us) => (100 * (us - time.first)) / (time.last - time.first);
    by("visible").style.left = `${part(time.start)}%`;
    by("visible").style.width = `${part(time.end) - part(time.start)}%`;
  }

  /** @param {number} us */
  x(us) {
    return ((us - time.first) / (time.last - time.first)) * this.canvas.clientWidth;
  }

  draw() {
    const { canvas } = this;
    const c = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
    const ratio = devicePixelRatio || 1;
    const [width, height] = [canvas.clientWidth, canvas.clientHeight];
    [canvas.width, canvas.height] = [Math.round(width * ratio), Math.round(height * ratio)];
    c.setTransform(ratio, 0, 0, ratio, 0, 0);
    const colour = colours();
    c.fillStyle = colour.fault;
    c.beginPath();
    for (const { start, end } of report.faults)
      c.rect(this.x(start), 0, Math.max(this.x(end ?? time.last) - this.x(start), 1), height);
    c.fill();
    const { bucket, rate, latency } = report.charts;
    const sums = Array.from({ length: rate[0]?.per_s.length ?? 0 }, (_, k) =>
      rate.reduce((sum, line) => sum + line.per_s[k], 0),
    );
    const most = Math.max(...sums, 1);
    c.fillStyle = colour.line;
    sums.forEach((sum, k) => {
      const [from, to] = [this.x(k * bucket), this.x((k + 1) * bucket)];
      c.fillRect(from, height * (1 - sum / most), to - from - 0.5, height);
    });
    const median = latency.filter(({ quantile }) => quantile === 0.5);
    const longest = Math.max(...median.flatMap(({ points }) => points.map(([, us]) => us)), 1);
    c.strokeStyle = colour.accent;
    for (const { points } of median) {
      c.beginPath();
      for (const [k, us] of points) c.lineTo(this.x((k + 0.5) * bucket), height * (0.95 - (0.85 * us) / longest));
      c.stroke();
    }
    c.fillStyle = colour.fail;
    for (const operation of report.operations)
      if (operation.outcome !== "ok") c.fillRect(this.x(endOf(operation)), height - 5, 1, 5);
    c.fillStyle = colour.lost;
    for (const { time: at } of numberedSteps()) c.fillRect(this.x(at) - 1, 0, 2, height);
  }

  /**
   * Moves the visible part or one of its edges, or begins a new one.
   * @param {PointerEvent} event
   */
  drag(event) {
    const { canvas } = this;
    canvas.setPointerCapture(event.pointerId);
    const us = (/** @type {PointerEvent} */ { clientX }) =>
      time.first + ((clientX - canvas.getBoundingClientRect().left) / canvas.clientWidth) * (time.last - time.first);
    const near = ((time.last - time.first) / canvas.clientWidth) * EDGE;
    const [at, { start, end }] = [us(event), time];
    const fixed = Math.abs(at - start) < near ? end : Math.abs(at - end) < near ? start : at;
    const isInside = fixed === at && at > start && at < end && end - start < (time.last - time.first) * 0.98;
    const move = (/** @type {PointerEvent} */ next) => {
      const to = us(next);
      if (isInside) time.show(start + to - at, end + to - at);
      else if (Math.abs(to - fixed) > near / 2) time.show(Math.min(fixed, to), Math.max(fixed, to));
    };
    canvas.addEventListener("pointermove", move);
    canvas.addEventListener("pointerup", () => canvas.removeEventListener("pointermove", move), { once: true });
  }
}
