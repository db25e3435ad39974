// The space–time diagram: lanes with statuses and faults, operations, and messages in the detail that the zoom allows.

import { drawActivity, drawTicks, tickOf } from "./activity.js";
import { arrowOf, drawArrows, drawCopies, nameArrows } from "./arrows.js";
import { drawBars, operationNear } from "./bars.js";
import { detailOf } from "./detail.js";
import { nearest } from "./drawing.js";
import { faultsAt, markFaults, reachOf, shadeFaults } from "./faults.js";
import { clock, cut } from "./format.js";
import { BAND, lanes } from "./lanes.js";
import { messages } from "./messages.js";
import { LEFT, Plot, TOP } from "./plot.js";
import { describeAt, endOf, lowerBound, operationAt, report } from "./report.js";
import { selection, selectionOf } from "./selection.js";
import { distance, fillCircle, strokeLine } from "./shapes.js";
import { drawBand, statuses } from "./statuses.js";
import { numberedSteps } from "./story.js";
import { time } from "./time.js";

/** @import { Detail } from "./detail.js" */
/** @import { Found } from "./drawing.js" */
/** @import { Fault, Point, Step } from "./types.js" */

/** The radius of a numbered step, in pixels. */
const STEP_RADIUS = 8;
/** The number of visible changes of state and of log lines up to which they are marked, and of log lines that are written. */
const MAX_MARKED = 150;
const MAX_WRITTEN = 12;

export class Diagram {
  constructor() {
    /** @type {Detail} */
    this.detail = { shown: [], counted: [], isFar: false, ticks: [], path: [], others: [], named: [] };
    /** @type {{ step: Step, at: Point }[]} The numbered steps that are drawn. */
    this.steps = [];
    /** @type {(() => void)[]} Called when it was drawn. */
    this.listeners = [];
    this.plot = new Plot("diagram", this);
  }

  /** @param {Fault} fault */
  reach(fault) {
    lanes.fit(TOP, this.plot.bottom);
    return reachOf(fault);
  }

  /** The numbers of steps get their places before any other text. */
  prepare() {
    lanes.fit(TOP, this.plot.bottom);
    this.placeSteps();
  }

  /** What is drawn first has the first choice of room for its labels. */
  draw() {
    const { plot } = this;
    this.detail = detailOf(plot.inner);
    const { shown, counted, isFar, path, others } = this.detail;

    shadeFaults(plot);
    if (counted.length) drawActivity(plot, counted);
    drawTicks(plot, this.detail.ticks);
    this.drawLanes();
    markFaults(plot);
    drawBars(plot);
    drawArrows(plot, this.detail);
    drawCopies(plot, this.detail);
    nameArrows(plot, this.detail);
    if (!isFar) this.markStatesAndLogs();
    this.drawSteps();

    plot.canvas.dataset.arrows = String(path.length + others.length);
    for (const listener of this.listeners) listener();
    return shown.length;
  }

  drawLanes() {
    const { plot } = this;
    const { left, right } = plot.area;

    lanes.names.forEach((name, lane) => {
      const y = lanes.y(lane);
      const hasBand = lanes.isNode(lane) && statuses.byNode.has(name);

      plot.context.strokeStyle = lanes.isNode(lane) && !hasBand ? plot.colours.dim : plot.colours.line;
      strokeLine(plot.context, [
        [left, y],
        [right, y],
      ]);
      if (!hasBand) return;

      drawBand(plot, name, y);
      plot.labels.shapes.push({ left, right, top: y - BAND / 2, bottom: y + BAND / 2 });
    });
  }

  /** Marks when nodes changed their state, and their log lines. */
  markStatesAndLogs() {
    const { plot } = this;
    const c = plot.context;
    const { steps } = report.states;
    const isOpen = (/** @type {number} */ at) => at >= time.start && at <= time.end && !time.foldOf(at, at);
    const markOf = (/** @type {string} */ node) =>
      lanes.y(lanes.ofNode(node)) + (statuses.byNode.has(node) ? BAND / 2 : 0);

    /** @type {Map<number, number>} */
    const before = new Map();
    const changes = steps.filter(([at, node, , text]) => {
      const isChange = before.has(node) && before.get(node) !== text;
      before.set(node, text);
      // On a band, its own changes say more.
      return isChange && !statuses.byNode.has(report.nodes[node]) && isOpen(at);
    });
    c.fillStyle = plot.colours.accent;
    for (const [at, node] of changes.length <= MAX_MARKED ? changes : [])
      c.fillRect(plot.x(at) - 2, markOf(report.nodes[node]) - 2, 4, 4);

    const logs = report.logs.filter(({ time: at }) => isOpen(at));
    c.fillStyle = plot.colours.dim;
    for (const { time: at, node, text } of logs.length <= MAX_MARKED ? logs : []) {
      const [x, y] = [plot.x(at), markOf(node)];
      c.fillRect(x, y + 3, 1, 8);
      if (logs.length <= MAX_WRITTEN)
        plot.labels.write(`“${cut(text, 40)}”`, [[x + 3, y + 13]], { colour: "dim", area: plot.area });
    }
  }

  /** Finds places for the numbers of the steps that led to the failure. */
  placeSteps() {
    const { labels, area } = this.plot;
    const size = 2 * STEP_RADIUS + 1;
    this.steps = [];

    const numbered = numberedSteps();
    numbered.forEach((step, k) => {
      const [x, y] = this.placeOf(step);
      const isInView = step.time >= time.start && step.time <= time.end;
      if (!isInView && (x < area.left - size || x > area.right + size)) return;

      // Steps at one place stand side by side. Each of the others can be in the way of two places.
      const inside = Math.min(Math.max(x, area.left + STEP_RADIUS), area.right - STEP_RADIUS);
      const shifts = Array.from({ length: 2 * numbered.length }, (_, shift) => [shift, -shift]).flat();
      /** @type {Point[]} */
      const places = shifts.map((shift) => [inside + shift * size, y]);
      const isFree = (/** @type {Point} */ [x, y]) =>
        x >= area.left + STEP_RADIUS &&
        x <= area.right - STEP_RADIUS &&
        this.steps.every(({ at }) => Math.abs(at[0] - x) >= size - 0.5 || Math.abs(at[1] - y) >= size);
      const at = places.find(isFree);
      if (!at) return;

      this.steps.push({ step, at });
      labels.placed.push({
        text: String(k + 1),
        at: [at[0], y + 4],
        style: { colour: "back", align: "center", isOnShape: true },
      });
      labels.taken.push({ left: at[0] - size / 2, right: at[0] + size / 2, top: y - size / 2, bottom: y + size / 2 });
    });
  }

  /**
   * Returns the place of a step. One that has no lane, or whose target is not in the report, is above the lanes.
   * @param {Step} step
   * @returns {Point}
   */
  placeOf(step) {
    return this.placeOnLane(step) ?? [this.plot.x(step.time), TOP / 2];
  }

  /**
   * @param {Step} step
   * @returns {Point | null}
   */
  placeOnLane({ target, time: at }) {
    const { plot } = this;
    if (target.kind === "run") return null;

    if (target.kind === "node") {
      const lane = lanes.ofNode(target.id);
      return lane < 0 ? null : [plot.x(at), lanes.y(lane)];
    }

    if (target.kind === "operation") {
      const operation = operationAt(target.id);
      if (!operation) return null;
      // It is beside the bar, which may be narrower than it.
      const x = at > operation.invoked ? plot.x(endOf(operation)) + STEP_RADIUS : plot.x(at) - STEP_RADIUS;
      return [x, lanes.y(lanes.ofOperation(operation))];
    }

    const k = messages.at(target.id);
    if (k < 0) return null;
    const [, [x, y]] = arrowOf(plot, k);
    return [x + 14, y];
  }

  drawSteps() {
    this.plot.context.fillStyle = this.plot.colours.lost;
    for (const { at } of this.steps) fillCircle(this.plot.context, at, STEP_RADIUS);
  }

  labels() {
    const { item } = selection;

    lanes.names.forEach((name, lane) => {
      const colour = item?.kind === "node" && item.id === name ? "accent" : "text";
      this.plot.labels.write(cut(name, 13), [[LEFT - 6, lanes.y(lane) + 4]], { colour, align: "right" });
    });
  }

  /**
   * @param {number} x
   * @param {number} y
   * @returns {Found | null}
   */
  pick(x, y) {
    const { plot } = this;
    const marked = this.steps.find(({ at }) => Math.hypot(at[0] - x, at[1] - y) <= STEP_RADIUS);
    if (marked) return { item: selectionOf(marked.step), tip: marked.step.text };

    const lane = lanes.at(y);
    const isOnLane = lane >= 0 && Math.abs(y - lanes.y(lane)) <= BAND / 2 + 1;
    const operation = isOnLane && lane < lanes.firstNode && operationNear(plot, lane, [x, y]);
    if (operation) return { item: { kind: "operation", id: operation.index }, tip: describeAt(operation) };

    const isOnNode = lanes.isNode(lane) && (isOnLane || this.detail.isFar);
    const arrows = [...this.detail.others, ...this.detail.path];
    const k =
      nearest(arrows, (k) => distance([x, y], arrowOf(plot, k)), isOnNode ? 3 : 6) ??
      nearest(this.detail.ticks, (k) => distance([x, y], tickOf(plot, k)), 3);
    if (k != null) {
      const tip = `${messages.describe(k)}\n${messages.outcome(k)}`;
      return { item: { kind: "message", id: messages.all.id[k] }, tip };
    }
    if (!isOnNode) return null;

    const [name, at] = [lanes.names[lane], Math.round(plot.us(x))];
    const facts = [statuses.at(name, at) ?? [], faultsAt(plot, lane, x).map(({ what }) => what)].flat();
    return { item: { kind: "node", id: name, time: at }, tip: [`${name} at ${clock(at)}`, ...facts].join("\n") };
  }

  /**
   * Selects the next or the previous message, or operation if one is selected.
   * @param {number} by
   */
  step(by) {
    const { item } = selection;
    if (item?.kind === "operation") {
      const next = report.operations[report.operations.findIndex(({ index }) => index === item.id) + by];
      if (next) selection.select({ kind: "operation", id: next.index });
      return;
    }
    const at =
      item?.kind === "message"
        ? messages.at(item.id) + by
        : lowerBound(messages.count, (k) => messages.all.sent[k], time.start);
    if (at >= 0 && at < messages.count) selection.select({ kind: "message", id: messages.all.id[at] });
  }
}
