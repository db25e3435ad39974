// The states of several nodes as columns of cells, with what differs between them.

import { entryOf, fieldsOf, partsOf, unwrapped } from "./debug_text.js";
import { entryLabels, keyLabel, summaryOf, valueLabels } from "./state_labels.js";

/** @import { Parts } from "./debug_text.js" */

/** The depth of structs up to which their fields are columns. */
const MAX_DEPTH = 4;
/** The number of cells in a row of a list or a set. */
const MAX_CELLS = 10;
/** The number of cells up to which they have room for whole entries. */
const FEW_CELLS = 2;
/** The number of shared entries that are shown before the first difference, if there is room. */
const SHARED_CELLS = 2;
const KEY_ORDER = new Intl.Collator("en", { numeric: true });

/**
 * @typedef {object} Cell
 * @property {string} label what it shows
 * @property {string} text all of its value
 * @property {boolean} differs whether most nodes have something else
 * @property {string} [tint] cells in which this is equal have one colour
 */

/**
 * One field of all nodes.
 * @typedef {object} Column
 * @property {string} name
 * @property {string} path with the names of the structs around it
 * @property {"value" | "list" | "set"} kind
 * @property {{ omitted: number, cells: (Cell | null)[] }[]} rows for each node; a cell is `null` where it has nothing
 * @property {number[]} gaps the cells before which entries are left out
 */

/** @typedef {(string | undefined)[]} Values one for each node, unless it has none */

/**
 * Returns the columns of values.
 * @param {Values} values
 * @param {string[]} names of the fields that lead to them
 * @returns {Column[]}
 */
export function columnsOf(values, names = [], depth = 0) {
  const parts = values.map((value) => (value === undefined ? undefined : partsOf(unwrapped(value))));
  const [first, ...others] = parts.filter((it) => it !== undefined);
  const isAlike =
    first && depth < MAX_DEPTH * 2 && others.every((it) => it.kind === first.kind && it.name === first.name);
  const column = { name: names.at(-1) ?? "state", path: names.join(".") };

  if (isAlike && first.kind === "tuple" && first.name && [first, ...others].every((it) => it.items.length === 1)) {
    const inner = parts.map((it) => it?.items[0]);
    return columnsOf(inner, names, depth + 1);
  }

  if (isAlike && first.kind === "struct" && names.length < MAX_DEPTH && fieldsOf(first).length) {
    const fields = parts.map((it) => new Map(it && fieldsOf(it)));
    const all = [...new Set(fields.flatMap((it) => [...it.keys()]))];

    // A struct of one field, such as `Log { entries }`, is known by the name that it has outside.
    return all.flatMap((name) => {
      const inner = fields.map((it) => it.get(name));
      return columnsOf(inner, all.length === 1 && names.length ? names : [...names, name], depth + 1);
    });
  }

  if (isAlike && first.kind === "list") return [{ ...column, kind: "list", ...listCells(parts) }];
  if (isAlike && first.kind === "set") return [{ ...column, kind: "set", ...setCells(parts) }];

  const rows = cellsOf(values, values, valueLabels).map((cell) => ({ omitted: 0, cells: [cell] }));
  return [{ ...column, kind: "value", rows, gaps: [] }];
}

/**
 * Returns a cell for each value. It differs unless more nodes have it than any other.
 * @param {Values} values
 * @param {unknown[]} owners for each, `undefined` if its node is not compared
 * @param {(texts: string[]) => string[]} labelsOf labels the distinct values
 * @returns {(Cell | null)[]}
 */
function cellsOf(values, owners, labelsOf) {
  /** @type {Map<string | undefined, number>} */
  const counts = new Map();
  for (const value of values.filter((_, node) => owners[node] !== undefined))
    counts.set(value, (counts.get(value) ?? 0) + 1);

  const [most, next = 0] = [...counts.values()].sort((a, b) => b - a);
  const differs = (/** @type {string} */ text) => most === next || counts.get(text) !== most;

  const texts = distinct(values);
  const labels = labelsOf(texts);
  return values.map((text) =>
    text === undefined ? null : { label: labels[texts.indexOf(text)], text, differs: differs(text) },
  );
}

/**
 * Aligns lists by their positions.
 * @param {(Parts | undefined)[]} lists
 */
function listCells(lists) {
  // The report has the same positions of all lists.
  const positions = lists.map((list) => list?.positions ?? []).reduce((a, b) => (b.length > a.length ? b : a));
  const { length } = positions;
  const entries = positions.map((_, k) => lists.map((list) => list?.items[k]));
  const shown = shownPositions(entries, lists);

  const columns = shown.map((position) =>
    cellsOf(entries[position], lists, (texts) => entryLabels(texts, length <= FEW_CELLS)).map(
      (cell) => cell && { ...cell, text: `[${positions[position]}] ${cell.text}`, tint: tintKey(cell.text) },
    ),
  );

  // Unlike the entries of a map, those of a list have no key that would show a gap.
  const gaps = [...shown.keys()].filter((k) => k > 0 && positions[shown[k]] > positions[shown[k - 1]] + 1);
  return { rows: rowsOf(lists, columns), gaps };
}

/**
 * Aligns maps by their keys, and sets by their items.
 * @param {(Parts | undefined)[]} lists
 */
function setCells(lists) {
  const maps = lists.map((list) => new Map(list?.items.map((item) => [entryOf(item)[0], item])));
  const keys = [...new Set(maps.flatMap((map) => [...map.keys()]))].sort(KEY_ORDER.compare);
  const entries = keys.map((key) => maps.map((map) => map.get(key)));

  const columns = shownPositions(entries, lists).map((position) =>
    cellsOf(entries[position], lists, (items) => itemLabels(items, keys.length <= FEW_CELLS)).map(
      (cell) => cell && { ...cell, tint: tintKey(entryOf(cell.text)[1] ?? "") },
    ),
  );
  return { rows: rowsOf(lists, columns), gaps: [] };
}

/**
 * Labels the items that maps or sets have for one key.
 * @param {string[]} items distinct
 * @param {boolean} hasRoom
 */
function itemLabels(items, hasRoom) {
  const entries = items.map(entryOf);
  const labels = entryLabels(
    entries.map(([, value = ""]) => value),
    hasRoom,
  );
  return entries.map(([key], k) => (labels[k] ? `${keyLabel(key)}: ${labels[k]}` : keyLabel(key)));
}

/**
 * Chooses the entries that get a cell: first those in which nodes conflict, then those that some lack, then shared ones.
 * @param {Values[]} entries what the nodes have, for each position
 * @param {unknown[]} owners for each node, `undefined` if it is not compared
 * @returns {number[]} their positions, in order
 */
function shownPositions(entries, owners) {
  const positions = [...entries.keys()];
  if (positions.length <= MAX_CELLS) return positions;

  const isLacked = (/** @type {Values} */ values) => values.some((it, node) => it === undefined && owners[node]);
  const conflicts = positions.filter((k) => distinct(entries[k]).length > 1);
  const lacked = positions.filter((k) => isLacked(entries[k]));
  if (!conflicts.length && !lacked.length) return positions.slice(-MAX_CELLS);

  // The first conflict is where logs diverge. Otherwise the latest entries matter most: a node that is far behind lacks many.
  const differing = [...conflicts.slice(0, 1), ...conflicts.toReversed(), ...lacked.toReversed()];
  const first = Math.min(conflicts[0] ?? Infinity, lacked[0] ?? Infinity);
  const shared = positions.slice(0, first).slice(-SHARED_CELLS).reverse();

  const chosen = [...new Set([...differing, ...shared])].slice(0, MAX_CELLS);
  return chosen.sort((a, b) => a - b);
}

/** @param {Values} values */
const distinct = (values) => [...new Set(values)].filter((value) => value !== undefined);

/**
 * Returns what decides the colour of an entry, if it has parts.
 * @param {string} text
 */
const tintKey = (text) => (partsOf(text).items.length ? summaryOf(text) : undefined);

/**
 * @param {(Parts | undefined)[]} lists
 * @param {(Cell | null)[][]} columns the cells of all nodes, for each position
 */
const rowsOf = (lists, columns) =>
  lists.map((list, node) => {
    const cells = list ? columns.map((column) => column[node]) : [];
    return { omitted: (list?.count ?? 0) - cells.filter(Boolean).length, cells };
  });
