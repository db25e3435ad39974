// Messages as arrows between lanes, with their names.

import { filter } from "./filter.js";
import { cut, duration } from "./format.js";
import { BAND, lanes } from "./lanes.js";
import { hueOf } from "./legend.js";
import { messages } from "./messages.js";
import { selection } from "./selection.js";
import { along, fillHead, strokeBox, strokeCross, strokeLine } from "./shapes.js";
import { statuses } from "./statuses.js";
import { time } from "./time.js";

/** @import { Detail } from "./detail.js" */
/** @import { Plot } from "./plot.js" */
/** @import { Box, Line, Point } from "./types.js" */

/** The number of named arrows up to which names have the fields of their messages. */
const MAX_WITH_FIELDS = 12;
/** The number of arrows from which those outside the path are faint. */
const MIN_FAINT = 40;
/** The number of copies up to which each stands out. */
const MAX_PROMINENT = 8;
/** The distance of a message to its own sender from the node's band, and its least length, in pixels. */
const LOOP_HEIGHT = 14;
const MIN_LOOP_LENGTH = 10;
/** The parts of an arrow beside which its name can be. */
const NAME_PARTS = [0.5, 0.35, 0.65, 0.22, 0.78, 0.12, 0.88];

/**
 * Returns the arrow between two lanes and times. It ends at their bands and bars. A message to its own sender runs above its lane.
 * @param {Plot} plot
 * @param {number} k
 * @param {number} arrival
 * @returns {Line}
 */
function lineTo(plot, k, arrival) {
  const [from, to] = [lanes.from[k], lanes.to[k]];
  if (from === to) {
    const [end, y] = [plot.x(arrival), lanes.y(from) - BAND / 2 - LOOP_HEIGHT];
    return [
      [Math.min(plot.x(messages.all.sent[k]), end - MIN_LOOP_LENGTH), y],
      [end, y],
    ];
  }

  const edge = (/** @type {number} */ lane) =>
    (lane < lanes.firstNode || statuses.byNode.has(lanes.names[lane])) && lanes.height(lane) > 1.5 * BAND
      ? (Math.sign(to - from) * BAND) / 2
      : 0;

  return [
    [plot.x(messages.all.sent[k]), lanes.y(from) + edge(from)],
    [plot.x(arrival), lanes.y(to) - edge(to)],
  ];
}

/**
 * Returns the arrow of a message. That of one which did not arrive ends before its receiver.
 * @param {Plot} plot
 * @param {number} k
 * @returns {Line}
 */
export function arrowOf(plot, k) {
  const line = lineTo(plot, k, messages.arrival(k));
  if (messages.isReceived(k)) return line;

  const height = Math.abs(line[1][1] - line[0][1]);
  return [line[0], along(line, height ? 1 - Math.min((lanes.nodeHeight * 0.3) / height, 0.5) : 0.8)];
}

/**
 * @param {Plot} plot
 * @param {Detail} detail
 */
export function drawArrows(plot, { path, others }) {
  const c = plot.context;
  const isCrowded = others.length >= MIN_FAINT;

  c.globalAlpha = selection.related ? 0.2 : isCrowded ? 0.55 : 0.9;
  for (const k of others) drawArrow(plot, k, 1);

  c.globalAlpha = 1;
  for (const k of path) drawArrow(plot, k, isSelected(k) ? 3 : 1.6);
  c.lineWidth = 1;
}

/** @param {number} k */
const isSelected = (k) => selection.item?.kind === "message" && selection.item.id === messages.all.id[k];

/**
 * Returns the points of an arrow. That of a message to its own sender leaves the lane, and returns to it if the message arrives.
 * @param {number} k
 * @param {Line} line
 * @returns {Point[]}
 */
function pointsOf(k, line) {
  if (lanes.from[k] !== lanes.to[k]) return line;

  const below = (/** @type {Point} */ [x, y]) => /** @type {Point} */ ([x, y + LOOP_HEIGHT]);
  return [below(line[0]), ...line, ...(messages.isReceived(k) ? [below(line[1])] : [])];
}

/**
 * @param {Plot} plot
 * @param {number} k
 * @param {number} width
 */
function drawArrow(plot, k, width) {
  const c = plot.context;
  const line = arrowOf(plot, k);
  const points = pointsOf(k, line);

  c.strokeStyle = c.fillStyle = plot.colours[hueOf(filter.typeOf[k])];
  c.lineWidth = width;
  c.setLineDash(messages.isByTimer(k) ? [5, 3] : []);
  strokeLine(c, points);
  c.setLineDash([]);

  if (messages.isReceived(k)) return fillHead(c, [points[points.length - 2], points[points.length - 1]]);
  if (messages.isInFlight(k)) return strokeBox(c, line[1], 2 + width / 2);

  c.strokeStyle = plot.colours.lost;
  strokeCross(c, line[1], 2.5 + width / 2);
}

/**
 * Names arrows where that covers no other text, and few arrows. The selected one comes first, and its name may cross any arrows.
 * @param {Plot} plot
 * @param {Detail} detail
 */
export function nameArrows(plot, { path, others, named }) {
  const selected = path.filter(isSelected);
  if (!named.length && !selected.length) return;
  const lines = [...path, ...(selection.related ? [] : others)].map((k) => arrowOf(plot, k));
  const isWorse = (/** @type {number} */ k) => Number(!messages.isStopped(k));

  // What is sent again and again on one link is named once.
  const done = new Set();

  for (const k of new Set([...selected, ...named.toSorted((a, b) => isWorse(a) - isWorse(b))])) {
    const kind = cut(messages.word("kind", k), 30);
    const hasFields = (named.length <= MAX_WITH_FIELDS || isSelected(k)) && messages.word("text", k);
    const texts = hasFields ? [cut(messages.content(k), 40), kind] : [kind];

    const key = `${lanes.from[k]} ${lanes.to[k]} ${texts[0]}`;
    if (done.has(key) && !path.includes(k)) continue;

    const maxCrossings = isSelected(k) ? Infinity : path.includes(k) ? 2 : 1;
    const write = (/** @type {string} */ text) => {
      const places = placesBeside(plot, plot.labels.widthOf(text, { isBold: isSelected(k) }), arrowOf(plot, k), lines);
      const free = places.filter(({ crossings }) => crossings <= maxCrossings).map(({ at }) => at);
      return plot.labels.write(text, free, { area: plot.area, isBold: isSelected(k) });
    };
    if (texts.some(write)) done.add(key);
  }
}

/**
 * Returns the places of a text on both sides of an arrow, first those that the fewest lines cross.
 * @param {Plot} plot
 * @param {number} width the text's
 * @param {Line} arrow
 * @param {Line[]} lines
 */
function placesBeside({ labels }, width, arrow, lines) {
  // The name of a level arrow stands above it, if need be above the number of a step too.
  const lowerings = arrow[0][1] === arrow[1][1] ? [-5, -14] : [4];

  const places = NAME_PARTS.flatMap((part) => {
    const [x, y] = along(arrow, part);
    const points = lowerings.flatMap((down) =>
      [x + 6, x - 6 - width].map((left) => /** @type {Point} */ ([left, y + down])),
    );
    return points.map((at) => {
      const box = labels.boxOf(width, at);
      return { at, crossings: lines.filter((line) => crosses(line, box)).length };
    });
  });
  return places.sort((a, b) => a.crossings - b.crossings);
}

/**
 * @param {Line} line
 * @param {Box} box
 */
function crosses(line, box) {
  const [[, y0], [, y1]] = line;
  if (Math.max(y0, y1) < box.top || Math.min(y0, y1) > box.bottom) return false;

  const parts = y0 === y1 ? [0, 1] : [box.top, box.bottom].map((y) => (y - y0) / (y1 - y0));
  const xs = parts.map((part) => along(line, Math.max(0, Math.min(1, part)))[0]);
  return Math.min(...xs) < box.right && Math.max(...xs) > box.left;
}

/**
 * Draws the copies of messages that arrive in view, each from the sending of its original. A few stand out, however far.
 * @param {Plot} plot
 * @param {Detail} detail
 */
export function drawCopies(plot, { isFar }) {
  const c = plot.context;
  const all = messages.copies(time);
  const visible = new Set(filter.shown(all.map(({ k }) => k)));
  const copies = all.filter(({ k }) => visible.has(k));

  const isProminent = copies.length <= MAX_PROMINENT;
  if (!isProminent && (isFar || copies.length > plot.inner / 3)) return;

  copies.forEach(({ k, arrival }, number) => {
    const [start, end] = lineTo(plot, k, arrival);
    // Copies of one burst would lie on each other. Each runs level at a height of its own.
    const level = start[1] + ((end[1] - start[1]) * (number + 1)) / (copies.length + 1);
    const slant = Math.min(24, (end[0] - start[0]) / 2);
    /** @type {Point[]} */
    const bends = [
      [start[0] + slant, level],
      [end[0] - slant, level],
    ];
    const points = isProminent ? [start, ...bends, end] : [start, end];

    c.strokeStyle = c.fillStyle = plot.colours[isProminent ? "lost" : hueOf(filter.typeOf[k])];
    c.lineWidth = isProminent ? 2 : 1;
    c.setLineDash(isProminent ? [] : [2, 3]);
    strokeLine(c, points);
    fillHead(c, [points[points.length - 2], end]);

    if (isProminent) nameCopy(plot, k, arrival, bends[1]);
  });
  c.setLineDash([]);
  c.lineWidth = 1;
}

/**
 * @param {Plot} plot
 * @param {number} k
 * @param {number} arrival
 * @param {Point} bend where its level part ends
 */
function nameCopy(plot, k, arrival, [x, y]) {
  const text = `copy of ${cut(messages.word("kind", k), 40)}, ${duration(arrival - messages.arrival(k))} late`;
  const width = plot.labels.widthOf(text, { isBold: true });

  const lefts = [...[10, 60, 140, 260, 400].map((back) => x - back - width), x + 30];
  const places = lefts.flatMap((left) => [-5, 14].map((below) => /** @type {Point} */ ([left, y + below])));
  plot.labels.write(text, places, { colour: "lost", isBold: true, area: plot.area });
}
