// The operations of clients as bars on their lanes.

import { visibleOperations } from "./charts.js";
import { nearest } from "./drawing.js";
import { cut } from "./format.js";
import { BAND, lanes } from "./lanes.js";
import { describe, endOf, report } from "./report.js";
import { selection } from "./selection.js";
import { time } from "./time.js";

/** @import { Plot } from "./plot.js" */
/** @import { Box, Operation, Outcome, Point } from "./types.js" */

/** The width that an operation needs so that it can have a name, in pixels. */
const NAMED_WIDTH = 30;
/** @type {Outcome[]} The lane that clients share has a thin row for each. */
const OUTCOMES = ["ok", "fail", "info"];

/** @param {Operation} operation */
const hasOwnLane = ({ process }) => lanes.processes.includes(process);

const barHeight = () => Math.min(BAND - 2, lanes.clientHeight - 2);

/** @param {Plot} plot */
export function drawBars(plot) {
  const operations = visibleOperations();
  const ofSteps = report.story.flatMap(({ target }) => (target.kind === "operation" ? target.id : []));
  const evidence = new Set(report.evidence.length ? report.evidence : ofSteps);
  const isEvidence = (/** @type {Operation} */ it) => evidence.has(it.index);

  // On the lane that clients share, and in a fold, operations can't be told apart.
  const hasBar = (/** @type {Operation} */ it) =>
    hasOwnLane(it) && (isEvidence(it) || !time.foldOf(it.invoked, endOf(it)));
  const crowded = operations.filter((operation) => !hasBar(operation));
  for (let lane = 0; lane < lanes.firstNode; lane += 1) {
    const onLane = crowded.filter((operation) => lanes.ofOperation(operation) === lane);
    for (const outcome of OUTCOMES) drawRow(plot, onLane, lane, outcome);
  }

  // What shows the failure gets its name first.
  const own = operations.filter(hasBar).sort((a, b) => Number(isEvidence(b)) - Number(isEvidence(a)));
  for (const operation of own) drawBar(plot, operation, isEvidence(operation) || !report.evidence.length);
  for (const operation of own.length <= plot.inner / NAMED_WIDTH ? own : own.filter(isEvidence))
    name(plot, operation, isEvidence(operation) ? plot.area : plot.areaBetweenFolds(operation.invoked));
}

/**
 * Draws when any of the operations of a lane that have an outcome was in progress.
 * @param {Plot} plot
 * @param {Operation[]} operations
 * @param {number} lane
 * @param {Outcome} outcome
 */
function drawRow(plot, operations, lane, outcome) {
  const c = plot.context;
  const height = barHeight() / OUTCOMES.length;
  const top = lanes.y(lane) + (OUTCOMES.indexOf(outcome) - OUTCOMES.length / 2) * height;
  let drawnUntil = 0;

  c.fillStyle = plot.colours[outcome];
  c.globalAlpha = 0.6;
  c.beginPath();
  for (const operation of operations.filter((it) => it.outcome === outcome)) {
    const [from, to] = plot.edges(operation.invoked, endOf(operation));
    const [left, right] = [Math.max(Math.floor(from), drawnUntil), Math.max(Math.ceil(to), Math.floor(from) + 1)];
    if (right > left) c.rect(left, top, right - left, height - 0.5);
    drawnUntil = Math.max(drawnUntil, right);
  }
  c.fill();
  c.globalAlpha = 1;
}

/**
 * @param {Plot} plot
 * @param {Operation} operation
 * @param {boolean} isProminent
 */
function drawBar(plot, operation, isProminent) {
  const c = plot.context;
  const [from, to] = plot.edges(operation.invoked, endOf(operation));
  const [width, height] = [Math.max(to - from, 2), barHeight()];
  const top = lanes.y(lanes.ofOperation(operation)) - height / 2;

  c.globalAlpha = isProminent ? 0.9 : 0.45;
  c.fillStyle = plot.colours[operation.outcome];
  c.fillRect(from, top, width, height);
  plot.labels.shapes.push({ left: from, right: from + width, top, bottom: top + height });
  c.globalAlpha = 1;

  const { item } = selection;
  if (item?.kind !== "operation" || item.id !== operation.index) return;
  c.strokeStyle = plot.colours.text;
  c.lineWidth = 2;
  c.strokeRect(from - 1, top - 1, width + 2, height + 2);
  c.lineWidth = 1;
}

/**
 * @param {Plot} plot
 * @param {Operation} operation
 * @param {Box} area what the name has to be inside of
 */
function name(plot, operation, area) {
  const transaction = report.cycle?.transactions.find(({ index }) => index === operation.index);
  // Of an error, its name is enough here.
  const described = describe(operation, report.labels.errors[operation.index]);
  const text = (transaction ? `${transaction.name}: ` : "") + cut(described, 46);
  const width = plot.labels.widthOf(text);

  const [from, to] = plot.edges(operation.invoked, endOf(operation));
  const y = lanes.y(lanes.ofOperation(operation));
  const left = Math.min(from + 1, area.right - width);
  /** @type {Point[]} */
  const places = [
    [left, y - BAND / 2 - 4],
    [to + 12, y + 4],
    [from - 14 - width, y + 4],
  ];
  plot.labels.write(text, places, { area });
}

/**
 * Returns the operation at a position on a lane.
 * @param {Plot} plot
 * @param {number} lane
 * @param {Point} at
 */
export function operationNear(plot, lane, [x, y]) {
  const row = OUTCOMES[Math.floor(((y - lanes.y(lane)) / barHeight() + 0.5) * OUTCOMES.length)];
  const own = visibleOperations().filter(
    (it) => lanes.ofOperation(it) === lane && (hasOwnLane(it) || it.outcome === row),
  );

  return nearest(own, (it) => Math.max(plot.x(it.invoked) - x, x - plot.x(endOf(it)), 0), 4);
}
