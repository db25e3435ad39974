// Values in Rust's `Debug` format, shortened for a reader. Values that differ are never shortened to the same text.

import { entryOf, MAX_DEPTH, partsOf, shapeOf, simplified } from "./debug_text.js";
import { cut } from "./format.js";

/** @import { Parts } from "./debug_text.js" */
/** @import { Difference } from "./differences.js" */

/** The length up to which a list, a set or a tuple is shown whole, and not by its items. */
export const MAX_WHOLE = 28;
/** The length of a value that is shown, and the number of equal characters before a difference in a longer one. */
export const MAX_VALUE = 90;
const CONTEXT = 12;
/** The number of fields up to which a struct or a tuple keeps all, since any of them may have a variant. */
const MAX_FIELDS = 8;

/** Strings, the spaces inside braces, and the last digits of durations. */
const NOISE = /("(?:[^"\\]|\\.)*")|(\{) | (\})|(\.\d{3})\d+(?=[mµ]?s\b)/g;
/** Strings, and the names of fields. */
const FIELD = /"((?:[^"\\]|\\.)*)"|\b[a-z_]\w*: /g;

/**
 * Returns a value without wrappers: `Some([Entry { term: 2 }])` is `[Entry {term: 2}]`. All names stay, since `Debug` does
 * not tell a struct from a variant.
 * @param {string} text
 */
export const compact = (text) =>
  simplified(text)
    .replace(/^Some\((.*)\)$/s, "$1")
    .replace(NOISE, "$1$2$3$4");

/**
 * Returns the key of a map for the path of a difference.
 * @param {string} key
 */
export const shownKey = (key) => cut(compact(key).replace(FIELD, "$1"), MAX_VALUE);

/**
 * Returns both values of a difference.
 * @param {Difference} difference
 */
export function shownValues({ before, after }) {
  const both = [before, after].filter((text) => text !== undefined);
  const [first, second] = [before, after].map((text) => text && abridged(text, both, MAX_VALUE));

  // What a variant held is in an earlier row.
  const [old, now] = [partsOf(first ?? ""), partsOf(second ?? "")];
  const isReplaced = first && second && old.name && old.name !== now.name && first.length > MAX_WHOLE;
  return [isReplaced ? `${old.name} …` : first, second];
}

/**
 * @param {string} one
 * @param {string} other
 */
function sharedLength(one, other) {
  let shared = 0;
  while (shared < one.length && one[shared] === other[shared]) shared += 1;
  return shared;
}

/**
 * Returns the part of a text that begins shortly before a position.
 * @param {string} text
 * @param {number} position
 * @param {number} most
 */
function around(text, position, most) {
  const start = Math.max(position - CONTEXT, 0);
  return cut((start ? "…" : "") + text.slice(start), most);
}

/**
 * Returns a value of about this length, with its first difference from each of the other values.
 * @param {string} text
 * @param {string[]} others
 * @param {number} most
 * @returns {string}
 */
export function abridged(text, others, most, depth = 0) {
  const whole = compact(text);
  const hidesDifference = others.some((other) => other !== text && compact(other) === whole);
  if (hidesDifference && text.length <= most) return text;
  if ((whole.length <= most && !hidesDifference) || /^\w+$/.test(text)) return whole;

  const parts = shapeOf(text);
  const theirs = others.filter((other) => other !== text).map(shapeOf);
  if (parts.kind === "atom" || depth === MAX_DEPTH) {
    const shown = hidesDifference ? String : compact;
    const shared = others.filter((other) => other !== text).map((other) => sharedLength(shown(text), shown(other)));
    return around(shown(text), shared.length ? Math.min(...shared) : 0, most);
  }

  const items = itemsOf(parts);
  const rivals = theirs.map(itemsOf);
  const shownItem = (/** @type {string} */ key) => {
    const conflicts = rivals.flatMap((rival) => rival.get(key) ?? []);
    const value = abridged(items.get(key) ?? "", conflicts, Math.max(most / 2, 3 * CONTEXT), depth + 1);
    return parts.kind === "list" || parts.kind === "tuple" || key === items.get(key)
      ? value
      : `${compact(key)}: ${value}`;
  };

  if (parts.kind === "tuple" && items.size === 1) {
    const inner = abridged(
      parts.items[0],
      theirs.flatMap((other) => other.items.slice(0, 1)),
      most,
      depth + 1,
    );
    return parts.name === "Some" ? inner : `${parts.name}(${inner})`;
  }

  const isRecord = (parts.kind === "struct" || parts.kind === "tuple") && items.size <= MAX_FIELDS;
  const kept = keptKeys(items, rivals, (key) => compact(items.get(key) ?? "").length, isRecord ? Infinity : most);
  const gap = (/** @type {number} */ count) => (count > 0 ? [`… ${count} more`] : []);

  // In a list, a gap stands where its items are.
  const places = kept.map((key, k) => (parts.kind === "list" ? Number(key) : k));
  const shown = kept.flatMap((key, k) => [...gap(places[k] - (places[k - 1] ?? -1) - 1), shownItem(key)]);
  const inside = [...shown, ...gap(parts.count - (places.at(-1) ?? -1) - 1)].join(", ");

  if (parts.kind === "list") return `[${inside}]`;
  return parts.kind === "tuple" ? `${parts.name}(${inside})` : `${parts.name} {${inside}}`.trimStart();
}

/**
 * Returns the items of a value by what they are compared by: their positions, their keys, or themselves.
 * @param {Parts} parts
 * @returns {Map<string, string>}
 */
function itemsOf({ kind, items, positions }) {
  if (kind === "list" || kind === "tuple") return new Map(items.map((item, k) => [String(positions[k]), item]));
  return new Map(items.map(entryOf).map(([key, value]) => [key, value ?? key]));
}

/**
 * Chooses the items that fit, in their own order. A conflict says more than an item that another value merely lacks.
 * @param {Map<string, string>} items
 * @param {Map<string, string>[]} rivals the items of the other values
 * @param {(key: string) => number} lengthOf
 * @param {number} most
 */
function keptKeys(items, rivals, lengthOf, most) {
  const keys = [...items.keys()];
  const conflicts = rivals.map((rival) => keys.filter((key) => rival.has(key) && rival.get(key) !== items.get(key)));
  const lacks = rivals.map((rival) => keys.filter((key) => !rival.has(key)));

  const needed = new Set(rivals.flatMap((_, k) => conflicts[k][0] ?? lacks[k][0] ?? []));
  const wanted = [...new Set([...needed, ...conflicts.flat(), ...lacks.flat(), ...keys.toReversed()])];

  let room = most;
  const kept = new Set(
    wanted.filter((key) => {
      room -= lengthOf(key) + 2;
      return needed.has(key) || key === wanted[0] || room >= 0;
    }),
  );
  return keys.filter((key) => kept.has(key));
}
