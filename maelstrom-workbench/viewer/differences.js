// What differs between two values in Rust's `Debug` format, down to the field or the entry.

import { entryOf, fieldsOf, MAX_DEPTH, partsOf, shapeOf } from "./debug_text.js";
import { MAX_VALUE, MAX_WHOLE, shownKey } from "./shown_values.js";

/** @import { Parts } from "./debug_text.js" */

/** The name for a state as a whole. No field can have it. */
export const WHOLE_STATE = "(state)";

/**
 * A value that was added lacks `before`, and one that was removed lacks `after`.
 * @typedef {{ path: string, before?: string, after?: string }} Difference
 */

/**
 * Returns the field in which a difference is: of `raft.log[3].term` it is `raft.log`.
 * @param {Difference} difference
 */
export const fieldOf = ({ path }) => path.split("[", 1)[0] || WHOLE_STATE;

/**
 * @param {string | undefined} before
 * @param {string | undefined} after
 * @returns {Difference[]}
 */
export function differences(before, after, path = "", depth = 0) {
  if (before === after) return [];

  const whole = [{ path, before, after }];
  if (before === undefined || after === undefined || depth === MAX_DEPTH) return whole;

  const [old, now] = [shapeOf(before), shapeOf(after)];
  if (old.kind === "atom" || old.kind !== now.kind) return whole;
  if (old.name !== now.name) {
    // A node may be an enum, and its versions have different names.
    const ofName = { path, before: old.name, after: now.name };
    return depth === 0 && old.kind === "struct" ? [ofName, ...within([old, now], path, depth)] : whole;
  }

  if (old.kind === "tuple" && old.name && old.items.length === 1 && now.items.length === 1) {
    const isPlain = partsOf(old.items[0]).kind === "atom";
    return isPlain ? whole : differences(old.items[0], now.items[0], path, depth + 1);
  }

  const found = within([old, now], path, depth);
  const isShort = Math.max(before.length, after.length) <= MAX_WHOLE;
  return isShort && found.length && old.kind !== "struct" && !isMap(old) && !isMap(now) ? whole : found;
}

/**
 * @param {Parts[]} both of one kind
 * @param {string} path
 * @param {number} depth
 */
function within(both, path, depth) {
  if (both[0].kind === "struct") {
    const below = (/** @type {string} */ name) => (path ? `${path}.${name}` : name);
    return byKeys(both, both.map(fieldsOf), below, depth);
  }
  if (both.some(isMap) && both.every((it) => isMap(it) || !it.items.length)) {
    const entries = both.map(({ items }) => items.map(entryOf));
    return byKeys(both, entries, (key) => `${path}[${shownKey(key)}]`, depth);
  }
  return both[0].kind === "set" ? ofSets(both, path) : ofLists(both, path, depth);
}

/** @param {Parts} parts */
const isMap = ({ kind, items }) =>
  kind === "set" && items.length > 0 && items.every((item) => item.endsWith("…") || entryOf(item)[1] !== undefined);

/**
 * Whether the report lacks the end of a value. Then an item that is missing may only be out of sight.
 * @param {Parts} parts
 */
const isCutOff = ({ items }) => items.at(-1)?.endsWith("…") ?? false;

/**
 * @param {Parts[]} both
 * @param {[string, string | undefined][][]} entries of each
 * @param {(key: string) => string} pathOf
 * @param {number} depth
 */
function byKeys(both, entries, pathOf, depth) {
  const maps = entries.map((it) => new Map(it));
  const isKnown = (/** @type {string} */ key) => maps.every((map, k) => map.has(key) || !isCutOff(both[k]));

  const keys = [...new Set(maps.flatMap((map) => [...map.keys()]))].filter(isKnown);
  return keys.flatMap((key) => differences(maps[0].get(key), maps[1].get(key), pathOf(key), depth + 1));
}

/**
 * @param {Parts[]} both
 * @param {string} path
 * @returns {Difference[]}
 */
function ofSets([old, now], path) {
  const onlyIn = (/** @type {Parts} */ one, /** @type {Parts} */ other) => {
    const others = new Set(other.items);
    const own = isCutOff(other) ? [] : one.items.filter((item) => !others.has(item));

    // Items share a line only if none is cut there.
    return own.length && own.join(", ").length <= MAX_VALUE ? [own.join(", ")] : own;
  };

  return [
    ...onlyIn(old, now).map((before) => ({ path, before })),
    ...onlyIn(now, old).map((after) => ({ path, after })),
  ];
}

/**
 * Items that have only moved, since others were added or removed before them, are no difference.
 * @param {Parts[]} both
 * @param {string} path
 * @param {number} depth
 * @returns {Difference[]}
 */
function ofLists(both, path, depth) {
  const [{ items: old }, { items: now }] = both;
  const { positions } = both[old.length > now.length ? 0 : 1];
  const pathOf = (/** @type {number} */ k) => `${path}[${positions[k]}]`;
  const shortest = Math.min(old.length, now.length);

  let start = 0;
  while (start < shortest && old[start] === now[start]) start += 1;
  let sharedEnd = 0;
  while (start + sharedEnd < shortest && old.at(-1 - sharedEnd) === now.at(-1 - sharedEnd)) sharedEnd += 1;

  const [removed, added] = [old, now].map((items) => items.slice(start, items.length - sharedEnd));
  const offsets = [...(removed.length > added.length ? removed : added).keys()];
  const inPlace = offsets.flatMap((k) => differences(removed[k], added[k], pathOf(start + k), depth + 1));

  const moved = ofQueues(old, now, pathOf);
  return moved && moved.length < inPlace.length ? moved : inPlace;
}

/**
 * Returns the items that a queue has lost at its front and gained at its end, if nothing else has changed.
 * @param {string[]} old
 * @param {string[]} now
 * @param {(item: number) => string} pathOf
 * @returns {Difference[] | undefined}
 */
function ofQueues(old, now, pathOf) {
  const popped = old.indexOf(now[0], 1);
  const kept = old.slice(popped);
  if (popped < 0 || kept.some((item, k) => item !== now[k])) return undefined;

  return [
    ...old.slice(0, popped).map((before, k) => ({ path: pathOf(k), before })),
    ...now.slice(kept.length).map((after, k) => ({ path: pathOf(kept.length + k), after })),
  ];
}
