// Values in Rust's `Debug` format, shortened for a reader. Values that differ are never shortened to the same text.

import { entryOf, MAX_DEPTH, partsOf, shapeOf, simplified } from "./debug_text.js";
import { cut } from "./format.js";

/** @import { Parts } from "./debug_text.js" */
/** @import { Difference } from "./differences.js" */

/** The length up to which a list, a set or a tuple is shown whole, and not by its items. */
export const MAX_WHOLE = 28;
/** The length of a value that is shown, and the number of equal characters before a difference in a longer one. */
const MAX_VALUE = 90;
const CONTEXT = 12;

/** Strings, the names of structs, the spaces inside their braces, and the last digits of durations. */
const NOISE = /("(?:[^"\\]|\\.)*")|\b([A-Z]\w*) \{ | (\})|(\.\d{3})\d+(?=[mµ]?s\b)/g;
/** The name of a struct, and its first field. */
const STRUCT = /\b([A-Z]\w*) \{ (\w+)/g;
/** Strings, and the names of fields. */
const FIELD = /"((?:[^"\\]|\\.)*)"|\b[a-z_]\w*: /g;

/**
 * Returns the names of the structs that begin with the same field as another one. They are probably variants of an enum.
 * @param {string[]} texts
 */
function variantsIn(texts) {
  const structs = texts.flatMap((text) => [...text.matchAll(STRUCT)]);
  const byField = [...Map.groupBy(structs, ([, , field]) => field).values()];

  const names = byField.map((same) => new Set(same.map(([, name]) => name)));
  return new Set(names.flatMap((same) => (same.size > 1 ? [...same] : [])));
}

/**
 * Returns a value without wrappers, and without the names of the structs in it: `Some([Entry { term: 2 }])` is `[{term: 2}]`.
 * @param {string} text
 * @param {Set<string>} [variants] the names to keep
 */
export function compact(text, variants = variantsIn([text])) {
  const plain = simplified(text).replace(/^Some\((.*)\)$/s, "$1");

  return plain.replace(NOISE, (_, string, name, brace, digits, offset) => {
    // The outermost name may be that of a variant too, such as `Leader`.
    if (name) return offset === 0 || variants.has(name) ? `${name} {` : "{";
    return string ?? brace ?? digits;
  });
}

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
  const variants = variantsIn([before ?? "", after ?? ""]);
  const compacted = [before, after].map((text) => text && compact(text, variants));
  const values = compacted[0] === compacted[1] ? [before, after] : compacted;
  const [first = "", second = ""] = values;

  // What a variant held is in an earlier row.
  const [old, now] = [partsOf(first), partsOf(second)];
  if (second && old.name && old.name !== now.name && first.length > MAX_WHOLE)
    return [`${old.name} …`, cut(second, MAX_VALUE)];

  const isLong = Math.max(first.length, second.length) > MAX_VALUE;
  return values.map((text) => (text && isLong ? around(text, sharedLength(first, second), MAX_VALUE) : text));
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
  const variants = variantsIn([text, ...others]);
  const whole = compact(text, variants);
  const hidesDifference = others.some((other) => other !== text && compact(other, variants) === whole);
  if (hidesDifference && text.length <= most) return text;
  if (whole.length <= most && !hidesDifference) return whole;

  const parts = shapeOf(text);
  const theirs = others.filter((other) => other !== text).map(shapeOf);
  if (parts.kind === "atom" || depth === MAX_DEPTH) {
    const shared = others.map((other) => sharedLength(whole, compact(other, variants)));
    const first = Math.min(...shared.filter((length) => length < whole.length));
    return around(whole, first === Infinity ? 0 : first, most);
  }

  const items = itemsOf(parts);
  const rivals = theirs.map(itemsOf);
  const shownItem = (/** @type {string} */ key) => {
    const conflicts = rivals.flatMap((rival) => rival.get(key) ?? []);
    const value = abridged(items.get(key) ?? "", conflicts, Math.max(most / 2, 3 * CONTEXT), depth + 1);
    return parts.kind === "list" || parts.kind === "tuple" || key === items.get(key)
      ? value
      : `${compact(key, variants)}: ${value}`;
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

  const shown = keptKeys(items, rivals, (key) => compact(items.get(key) ?? "", variants).length, most).map(shownItem);
  const rest = items.size > shown.length ? [`… ${items.size - shown.length} more`] : [];
  const inside = [...shown, ...rest].join(", ");

  if (parts.kind === "list") return `[${inside}]`;
  return parts.kind === "tuple" ? `${parts.name}(${inside})` : `${parts.name} {${inside}}`.trimStart();
}

/**
 * Returns the items of a value by what they are compared by: their positions, their keys, or themselves.
 * @param {Parts} parts
 * @returns {Map<string, string>}
 */
function itemsOf({ kind, items }) {
  if (kind === "list" || kind === "tuple") return new Map(items.map((item, k) => [String(k), item]));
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
