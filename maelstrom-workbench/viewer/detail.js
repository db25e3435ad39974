// Detail follows zoom: which messages are arrows, and which of those are named.

import { filter } from "./filter.js";
import { messages } from "./messages.js";
import { report } from "./report.js";
import { selection } from "./selection.js";
import { time } from "./time.js";

/** The width that an arrow needs so that it can be told from others, and so that it can have a name, in pixels. */
const ARROW_WIDTH = 3;
const NAMED_WIDTH = 24;
/** A type is rare if it has at most this part of the messages in view. */
const RARE_PART = 0.08;

/**
 * @typedef {object} Detail
 * @property {number[]} shown all messages in view that are not hidden
 * @property {number[]} counted those that are drawn as activity: all from afar, and from near those in crowded folds
 * @property {boolean} isFar whether the view has too many for arrows
 * @property {number[]} ticks those of rare types, where they are too many for arrows
 * @property {number[]} path the arrows that belong to the selection, or else to the failure
 * @property {number[]} others the other arrows
 * @property {number[]} named the arrows that get a name where there is room, the most important first
 */

/** @type {Set<number> | undefined} */
let ofFailure;

/** Returns the messages that are steps to the failure, and those of operations that are. */
function failurePath() {
  const ids = (/** @type {string} */ kind) =>
    new Set(report.story.flatMap(({ target }) => (target.kind === kind && "id" in target ? target.id : [])));
  const [steps, operations] = [ids("message"), ids("operation")];

  return new Set(messages.where((k) => steps.has(messages.all.id[k]) || operations.has(messages.all.operation[k])));
}

/**
 * Returns how the visible messages are drawn in a width.
 * @param {number} width
 * @returns {Detail}
 */
export function detailOf(width) {
  const maxArrows = width / ARROW_WIDTH;
  const maxNamed = width / NAMED_WIDTH;

  const shown = filter.shown(messages.within(time));
  const [open, folded] = splitAtFolds(shown, maxArrows);
  // With long latencies, many messages only pass through any view, however short.
  const near = open.length <= maxArrows ? open : withEndInView(open, maxArrows);
  const isFar = near.length > maxArrows;

  ofFailure ??= failurePath();
  const related = selection.related ?? ofFailure;
  const onPath = related.size ? shown.filter((k) => related.has(k)) : [];
  const path = onPath.length <= maxArrows ? onPath : [];

  const unusual = isFar ? rare(shown, width) : [];
  const ticks = unusual.length > maxNamed ? unusual : [];
  const arrows = isFar ? unusual : near;
  const others = ticks.length ? [] : arrows.filter((k) => !path.length || !related.has(k));

  const namesAll = !isFar && !selection.related && near.length <= maxNamed;
  const named = [...(path.length <= maxNamed ? path : []), ...(namesAll ? others : [])];
  const counted = selection.related && !path.length && onPath.length ? onPath : shown;
  return { shown, counted: isFar ? counted : folded, isFar, ticks, path, others, named };
}

/**
 * Returns the messages that are in no fold with too little room for arrows, and those that are.
 * @param {number[]} shown
 * @param {number} maxArrows in the whole view
 */
function splitAtFolds(shown, maxArrows) {
  const folds = time.shownFolds;
  if (!folds.length) return [shown, []];

  /** @type {number[]} */
  const open = [];
  /** @type {number[][]} */
  const inFolds = folds.map(() => []);
  for (const k of shown) {
    const fold = time.foldOf(messages.all.sent[k], messages.arrival(k));
    (fold ? inFolds[folds.indexOf(fold)] : open).push(k);
  }

  const visible = time.place(time.end) - time.place(time.start);
  const isCrowded = (/** @type {number[]} */ inFold, /** @type {number} */ k) =>
    inFold.length > (maxArrows * folds[k].width) / visible;
  const sparse = inFolds.filter((inFold, k) => !isCrowded(inFold, k)).flat();
  return [[...open, ...sparse].sort((a, b) => a - b), inFolds.filter(isCrowded).flat()];
}

/**
 * Returns the messages that begin or end in view. It stops as soon as they are more than `most`.
 * @param {number[]} shown
 * @param {number} most
 */
function withEndInView(shown, most) {
  const found = [];
  for (const k of shown) {
    if (messages.all.sent[k] >= time.start || messages.arrival(k) <= time.end) found.push(k);
    if (found.length > most) break;
  }
  return found;
}

/**
 * Returns at most `most` messages between nodes whose types are rare, such as the votes among a leader's heartbeats.
 * @param {number[]} shown
 * @param {number} most
 */
function rare(shown, most) {
  const counts = filter.types.map(() => 0);
  const { typeOf } = filter;
  const { betweenNodes } = messages;
  // Loops over all messages in view run for every frame, and an index is faster there than an iterator.
  for (let at = 0; at < shown.length; at += 1) counts[typeOf[shown[at]]] += betweenNodes[shown[at]];

  const types = new Set();
  let left = most;
  for (const [type, count] of [...counts.entries()].sort(([, a], [, b]) => a - b)) {
    left -= count;
    if (left < 0 || count > shown.length * RARE_PART) break;
    if (count) types.add(type);
  }
  return types.size ? shown.filter((k) => betweenNodes[k] && types.has(typeOf[k])) : [];
}
