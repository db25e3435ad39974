// Messages from afar: for each node, a band whose height is its traffic, and ticks for messages of rare types.

import { filter } from "./filter.js";
import { BAND, lanes } from "./lanes.js";
import { hueOf } from "./legend.js";
import { messages } from "./messages.js";
import { LEFT } from "./plot.js";
import { strokeLine } from "./shapes.js";
import { statuses } from "./statuses.js";

/** @import { Plot } from "./plot.js" */
/** @import { Line } from "./types.js" */

/** The width in which messages are counted together, and the greatest height of a band, in pixels. */
const BUCKET = 7;
const MAX_HEIGHT = 34;
const TICK = 6;

/**
 * Draws what each node and service sends and receives. The part that was not delivered is red.
 * @param {Plot} plot
 * @param {number[]} shown
 */
export function drawActivity(plot, shown) {
  // Buckets keep their times while the view pans, or the bands would flicker.
  const left = LEFT - ((((plot.from * plot.scale) % BUCKET) + BUCKET) % BUCKET);
  const buckets = Math.ceil(plot.inner / BUCKET) + 1;
  const [all, stopped] = [0, 1].map(() => lanes.names.map(() => new Float32Array(buckets)));

  // A typed array ignores what is added outside of it.
  const bucketOf = (/** @type {number} */ us) => Math.floor((plot.x(us) - left) / BUCKET);
  const { from, to } = lanes;
  const { sent } = messages.all;
  for (let at = 0; at < shown.length; at += 1) {
    const k = shown[at];
    const bucket = bucketOf(sent[k]);
    all[from[k]][bucket] += 1;
    if (messages.isStopped(k)) stopped[from[k]][bucket] += 1;
    else all[to[k]][bucketOf(messages.arrivals[k])] += 1;
  }

  const [levels, stoppedLevels] = [all, stopped].map((counts) => counts.map(smoothed));
  const most = Math.max(...levels.slice(lanes.firstNode).map((level) => Math.max(...level)), 1);

  for (let lane = lanes.firstNode; lane < lanes.names.length; lane += 1) {
    const base = lanes.y(lane) - (statuses.byNode.has(lanes.names[lane]) ? BAND / 2 + 1 : 0);
    const room = Math.min(lanes.height(lane) * 0.8 - 2 * (lanes.y(lane) - base), MAX_HEIGHT);
    const heights = (/** @type {Float32Array} */ level) => level.map((count) => base - (room * count) / most);
    if (room < 1) continue;

    fillBand(plot, "dim", { left, base }, heights(levels[lane]));
    if (stopped[lane].some(Boolean)) fillBand(plot, "lost", { left, base }, heights(stoppedLevels[lane]));
  }
}

/**
 * Returns the tick of a message, below its sender's lane.
 * @param {Plot} plot
 * @param {number} k
 * @returns {Line}
 */
export function tickOf(plot, k) {
  const lane = lanes.from[k];
  const x = plot.x(messages.all.sent[k]);
  const top = lanes.y(lane) + (statuses.byNode.has(lanes.names[lane]) ? BAND / 2 : 0) + 1;

  return [
    [x, top],
    [x, top + Math.min(TICK, lanes.height(lane) / 5)],
  ];
}

/**
 * @param {Plot} plot
 * @param {number[]} ticks
 */
export function drawTicks(plot, ticks) {
  for (const k of ticks) {
    plot.context.strokeStyle = plot.colours[hueOf(filter.typeOf[k])];
    strokeLine(plot.context, tickOf(plot, k));
  }
}

/** @param {Float32Array} counts */
const smoothed = (counts) =>
  counts.map((count, k) => ((counts[k - 1] ?? count) + 2 * count + (counts[k + 1] ?? count)) / 4);

/**
 * @param {Plot} plot
 * @param {string} colour
 * @param {{ left: number, base: number }} corner
 * @param {Float32Array} tops
 */
function fillBand({ context: c, colours }, colour, { left, base }, tops) {
  c.fillStyle = colours[colour];
  c.globalAlpha = colour === "lost" ? 0.55 : 0.3;

  c.beginPath();
  c.moveTo(left, base);
  for (let k = 0; k < tops.length; k += 1) c.lineTo(left + (k + 0.5) * BUCKET, tops[k]);
  c.lineTo(left + tops.length * BUCKET, base);
  c.fill();
  c.globalAlpha = 1;
}
