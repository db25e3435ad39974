// The faults of single nodes and messages, on their lanes.

import { plain } from "./format.js";
import { BAND, lanes } from "./lanes.js";
import { isKill, labelOf, report } from "./report.js";
import { fillCircle, strokeCross } from "./shapes.js";

/** @import { Plot } from "./plot.js" */
/** @import { Fault, Point } from "./types.js" */

/** The number of faults without a length in view up to which they are named. */
const MAX_NAMED = 6;

/**
 * Returns the lanes of the smaller side of a partition, or `null` for a fault of all links.
 * @param {Fault} fault
 */
export function reachOf({ stops }) {
  const [fewer] = stops?.links[0] ?? [];
  return fewer?.length ? fewer.map((node) => lanes.extent(lanes.ofNode(node))) : null;
}

/**
 * Returns the visible faults that have a lane, with that and their edges.
 * @param {Plot} plot
 */
function visibleFaults(plot) {
  return report.faults.flatMap((fault) => {
    const [from, to] = plot.edges(fault.start, fault.end);
    const lane = fault.node == null || to < from ? -1 : lanes.ofNode(fault.node);
    return lane < 0 ? [] : [{ fault, lane, from, to }];
  });
}

/**
 * Shades the lanes of nodes while they have a fault, but are up.
 * @param {Plot} plot
 */
export function shadeFaults(plot) {
  const c = plot.context;
  c.fillStyle = plot.colours.fault;

  // A single path, so that overlapping faults are not darker than one.
  c.beginPath();
  for (const { fault, lane, from, to } of visibleFaults(plot)) {
    const [top, bottom] = lanes.extent(lane);
    if (!isKill(fault) && fault.start !== fault.end) c.rect(from, top, Math.max(to - from, 2), bottom - top);
  }
  c.fill();
}

/**
 * Marks kills and instant faults, and names all faults.
 * @param {Plot} plot
 */
export function markFaults(plot) {
  const { context: c, colours } = plot;
  const faults = visibleFaults(plot);
  const instants = faults.filter(({ fault }) => fault.start === fault.end);

  for (const { fault, lane, from, to } of faults) {
    const y = lanes.y(lane);
    const height = Math.min(BAND, lanes.height(lane) - 2);
    c.strokeStyle = colours.lost;

    if (isKill(fault)) {
      c.fillStyle = colours.back;
      c.fillRect(from, y - height / 2, to - from, height);
      c.setLineDash([3, 3]);
      c.strokeRect(from, y - height / 2, to - from, height);
      c.setLineDash([]);
      c.lineWidth = 2;
      strokeCross(c, [from, y], 4);
      c.lineWidth = 1;
    } else if (fault.start === fault.end) {
      c.fillStyle = colours.lost;
      fillCircle(c, [from, y], 3);
    }

    if (fault.start !== fault.end || instants.length <= MAX_NAMED) name(plot, fault, [from, to], y);
  }
}

/**
 * @param {Plot} plot
 * @param {Fault} fault
 * @param {number[]} edges
 * @param {number} y
 */
function name(plot, fault, [from, to], y) {
  const { labels, area } = plot;
  /** @type {Point[]} */
  const beside = [
    [from + 4, y + BAND / 2 + (lanes.nodeHeight > 60 ? 18 : 11)],
    [from + 4, y - BAND / 2 - 4],
  ];

  if (isKill(fault)) {
    /** @type {Point[]} */
    const inside = [9, 28].map((margin) => [from + margin, y + 4]);
    const isInside = labels.write("down", inside, { colour: "lost", isOnShape: true, area: { ...area, right: to } });
    if (!isInside) labels.write(labelOf(fault).label, beside, { colour: "lost", area });
    return;
  }

  // The arrow of a copy has its own name.
  const { kind, label } = labelOf(fault);
  if (kind === "copy") return;
  const text = plain(label);
  labels.write(labels.fitted(text, fault.start === fault.end ? 300 : to - from - 8), beside, { colour: "lost", area });
}

/**
 * Returns the faults at a position on a lane.
 * @param {Plot} plot
 * @param {number} lane
 * @param {number} x
 */
export const faultsAt = (plot, lane, x) =>
  visibleFaults(plot)
    .filter((it) => it.lane === lane && x >= it.from - 4 && x <= it.to + 4)
    .map(({ fault }) => fault);
