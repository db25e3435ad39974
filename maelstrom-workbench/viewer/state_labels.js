// The labels in the table of states. They leave out what nodes share, and keep what differs.

import { entryOf, firstAtom, partsOf, simplified } from "./debug_text.js";
import { cut } from "./format.js";
import { compact } from "./shown_values.js";

/** The length of a label for a value, for an item of a set or a key of a map, and for an entry that has no conflict. */
const MAX_VALUE = 22;
const MAX_KEY = 12;
const MAX_SUMMARY = 8;
/** The length up to which an entry is shown whole, if there is room. */
const MAX_WHOLE = 40;
/** The number of equal characters that are shown before a difference. */
const CONTEXT = 6;
/** The depth up to which a difference is searched in fields and items. */
const MAX_DEPTH = 20;
/** Strings, and the names of structs and fields. */
const NAME = /("(?:[^"\\]|\\.)*")|\b\w+ (?=\{)|\b\w+: /g;

/**
 * Returns the first plain value in an entry, such as its term.
 * @param {string} text
 */
export const summaryOf = (text) => cut(simplified(firstAtom(text)), MAX_SUMMARY);

/**
 * Returns the label of a key, or of an item of a set: `Id { node: "n0", number: 1 }` is `{"n0", 1}`.
 * @param {string} text
 */
export const keyLabel = (text) =>
  cut(simplified(text).replace(NAME, "$1").replaceAll("{ ", "{").replaceAll(" }", "}"), MAX_KEY);

/**
 * Returns a label for each of some values. If the beginnings of two are equal, it skips to where they differ.
 * @param {string[]} texts distinct
 */
export function valueLabels(texts) {
  const plain = texts.map(simplified);

  return plain.map((text) => {
    const label = cut(text, MAX_VALUE);
    const alike = plain.filter((other) => other !== text && cut(other, MAX_VALUE) === label);
    if (!alike.length) return label;

    const shared = Math.min(...alike.map((other) => sharedLength(text, other)));

    // The name of a variant, such as `Leader`, tells it from the values of the other nodes.
    const { name } = partsOf(text);
    return cut(`${name}…${text.slice(shared - CONTEXT)}`, MAX_VALUE + Math.max(name.length - MAX_SUMMARY, 0));
  });
}

/**
 * Returns a label for each of the entries that nodes have at one position or key: all of it if there is room, or else
 * its summary if that tells them apart.
 * @param {string[]} texts distinct
 * @param {boolean} hasRoom
 */
export function entryLabels(texts, hasRoom) {
  const areVariants = new Set(texts.map((text) => partsOf(text).name)).size > 1;
  const wholes = texts.map((text) => (areVariants ? compact(text) : compact(text).replace(/^\w+ (?=\{)/, "")));
  if (hasRoom && areDistinct(wholes) && wholes.every((text) => text.length <= MAX_WHOLE)) return wholes;

  return !areVariants && areDistinct(texts.map(summaryOf)) ? texts.map(markedSummary) : differenceLabels(texts);
}

/**
 * Returns the summary of an entry, with `…` if that entry has further values.
 * @param {string} text
 */
function markedSummary(text) {
  const summary = summaryOf(text);
  const isWhole = !text.includes(", ") || !partsOf(text).items.length || summary.endsWith("…");
  return isWhole ? summary : `${summary}…`;
}

/**
 * Returns the innermost field or item in which values differ: `Entry { term: 2, value: 7 }` may be `value: 7`.
 * @param {string[]} texts distinct, at least two
 * @returns {string[]}
 */
function differenceLabels(texts, depth = 0) {
  const parts = texts.map(partsOf);
  const [{ kind, name, items }] = parts;
  const isAlike = parts.every((it) => it.kind === kind && it.name === name && it.items.length === items.length);
  if (!isAlike || depth === MAX_DEPTH) return valueLabels(texts);

  const itemsAt = (/** @type {number} */ k) => parts.map((it) => it.items[k]);
  const position = items.findIndex((_, k) => areDistinct(itemsAt(k)));
  const isShort = texts.every((text) => text.length <= MAX_VALUE);
  if (position < 0 || isShort) return valueLabels(texts);

  const fields = itemsAt(position);
  const entries = fields.map(entryOf);
  const isLong = fields.some((field) => field.length > MAX_VALUE);
  const isOneField = entries.every(([key, value]) => value !== undefined && key === entries[0][0]);
  const values = entries.map(([, value = ""]) => value);
  return differenceLabels(isLong && isOneField ? values : fields, depth + 1);
}

/** @param {string[]} texts */
const areDistinct = (texts) => new Set(texts).size === texts.length;

/**
 * Returns the length of the beginning that two texts share.
 * @param {string} first
 * @param {string} second
 */
function sharedLength(first, second) {
  let length = 0;
  while (length < first.length && first[length] === second[length]) length += 1;
  return length;
}
