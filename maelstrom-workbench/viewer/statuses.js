// What nodes say they are, such as "leader, term 3": a coloured band on each lane.

import { make } from "./dom.js";
import { TINTS } from "./drawing.js";
import { cut } from "./format.js";
import { BAND } from "./lanes.js";
import { isDown, killsOf, lastUntil, report } from "./report.js";
import { time } from "./time.js";

/** @import { Plot } from "./plot.js" */
/** @import { Point, StatusChange } from "./types.js" */

/** The length of a status in a table. */
const MAX_STATUS = 64;

/**
 * Returns the first word of a status, which decides its colour.
 * @param {string} status
 */
const kindOf = (status) => /^[\p{L}\p{N}_-]*/u.exec(status)?.[0] ?? "";

export const statuses = {
  /** @type {Map<string, StatusChange[]>} */
  byNode: new Map(),
  /** @type {{ name: string, tint: string }[]} The kinds that have a colour of their own. */
  kinds: [],
  /** @type {Map<string, string>} */
  tints: new Map(),

  read() {
    for (const change of report.statuses) {
      if (!this.byNode.has(change.node)) this.byNode.set(change.node, []);
      this.byNode.get(change.node)?.push(change);
    }

    // What most nodes are at first is the least interesting, and gets grey.
    const firsts = [...this.byNode.values()].map(([{ status }]) => kindOf(status));
    const count = (/** @type {string} */ name) => firsts.filter((first) => first === name).length;
    const names = [...new Set(report.statuses.map(({ status }) => kindOf(status)))].sort((a, b) => count(b) - count(a));

    const tintOf = (/** @type {number} */ k) => `tint-${k && 1 + ((k - 1) % (TINTS - 1))}`;
    this.tints = new Map(names.map((name, k) => [name, tintOf(k)]));
    this.kinds = names.slice(0, TINTS).map((name, k) => ({ name, tint: tintOf(k) }));
  },

  /**
   * Returns the name of the colour of a status.
   * @param {string} status
   */
  tint(status) {
    return this.tints.get(kindOf(status)) ?? "tint-0";
  },

  /**
   * Returns the status of a node at a time, if it has one.
   * @param {string} node
   * @param {number} at
   */
  at(node, at) {
    const changes = this.byNode.get(node) ?? [];
    return isDown(node, at) ? undefined : changes[lastChange(changes, at)]?.status;
  },
};

/**
 * Creates the label of a status for a table, in its colour.
 * @param {string} status
 */
export const statusLabel = (status) =>
  make("span", { className: "status", style: `background: var(--${statuses.tint(status)})` }, cut(status, MAX_STATUS));

/**
 * Returns the position of the last change until a time, or -1.
 * @param {StatusChange[]} changes
 * @param {number} at
 */
const lastChange = (changes, at) => lastUntil(changes, (change) => change.time, at);

/**
 * Draws the band of a node around a height.
 * @param {Plot} plot
 * @param {string} node
 * @param {number} y
 */
export function drawBand(plot, node, y) {
  const changes = statuses.byNode.get(node) ?? [];
  const ends = killsOf(node).map(({ start }) => start);
  const last = lastChange(changes, time.end);
  let drawnUntil = 0;

  for (let k = Math.max(lastChange(changes, time.start), 0); k <= last; k += 1) {
    const { time: start, status } = changes[k];
    const killed = ends.find((end) => end > start) ?? Infinity;
    const [from, to] = plot.edges(start, Math.min(changes[k + 1]?.time ?? time.last, killed));
    if (to <= Math.max(from, drawnUntil + 1)) continue;

    // The gap tells two statuses of one colour apart.
    plot.context.fillStyle = plot.colours[statuses.tint(status)];
    plot.context.fillRect(from, y - BAND / 2, Math.max(to - from - 1, 1), BAND);
    name(plot, status, [from, to], y);
    drawnUntil = to;
  }
}

/**
 * Writes a status into its part of the band, or its first word if only that fits.
 * @param {Plot} plot
 * @param {string} status
 * @param {number[]} edges
 * @param {number} y
 */
function name(plot, status, [from, to], y) {
  if (to - from < 20) return;

  const style = { isOnShape: true, area: { ...plot.area, left: from, right: to - 2 } };
  /** @type {Point[]} */
  const places = Array.from({ length: Math.ceil((to - from) / 20) }, (_, k) => [from + 4 + 20 * k, y + 4]);
  [status, kindOf(status)].some((text) => plot.labels.write(text, places, style));
}
