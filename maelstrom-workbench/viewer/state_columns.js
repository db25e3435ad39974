// The states of several nodes as columns of cells, with what differs between them.

import { fieldsOf, firstAtom, partsOf, simplified, unwrapped } from "./debug_text.js";

/** The depth of structs up to which their fields are columns. */
const MAX_DEPTH = 4;
/** The number of cells in a row of a list or a set. */
const MAX_CELLS = 10;

/**
 * @typedef {object} Cell
 * @property {string} label what it shows
 * @property {string} text all of its value
 * @property {boolean} differs whether most nodes have something else
 */

/**
 * One field of all nodes.
 * @typedef {object} Column
 * @property {string} name
 * @property {string} path with the names of the structs around it
 * @property {"value" | "list" | "set"} kind
 * @property {{ omitted: number, cells: (Cell | null)[] }[]} rows for each node; a cell is `null` where it has nothing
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

  const items = parts.map((it) => it?.items);
  if (isAlike && first.kind === "list") return [{ ...column, kind: "list", rows: listRows(items) }];
  if (isAlike && first.kind === "set") return [{ ...column, kind: "set", rows: setRows(items) }];

  const rows = cellsOf(values, values, simplified).map((cell) => ({ omitted: 0, cells: [cell] }));
  return [{ ...column, kind: "value", rows }];
}

/**
 * Returns a cell for each value. It differs unless more nodes have it than any other.
 * @param {Values} values
 * @param {unknown[]} owners for each, `undefined` if its node is not compared
 * @param {(text: string) => string} labelOf
 */
function cellsOf(values, owners, labelOf) {
  /** @type {Map<string | undefined, number>} */
  const counts = new Map();
  for (const value of values.filter((_, node) => owners[node] !== undefined))
    counts.set(value, (counts.get(value) ?? 0) + 1);

  const [most, next = 0] = [...counts.values()].sort((a, b) => b - a);
  const differs = (/** @type {string} */ text) => most === next || counts.get(text) !== most;
  return values.map((text) => (text === undefined ? null : { label: labelOf(text), text, differs: differs(text) }));
}

/**
 * Aligns lists by their positions. Of long ones it has the part in which they begin to differ, or else the end.
 * @param {(string[] | undefined)[]} lists
 */
function listRows(lists) {
  const known = lists.filter((list) => list !== undefined);
  const length = Math.max(...known.map((list) => list.length));
  const positions = [...Array(length).keys()];

  const firstDifference = positions.find((k) => known.some((list) => list[k] !== known[0][k])) ?? length;
  const start = Math.max(Math.min(firstDifference - 2, length - MAX_CELLS), 0);
  const shown = positions.slice(start, start + MAX_CELLS);

  const labelOf = (/** @type {string} */ text) => simplified(firstAtom(text));
  const byPosition = shown.map((k) =>
    cellsOf(
      lists.map((list) => list?.[k]),
      lists,
      labelOf,
    ),
  );
  return rowsOf(lists, byPosition);
}

/**
 * Aligns sets and maps by their items. Of large ones it has those that some node lacks.
 * @param {(string[] | undefined)[]} lists
 */
function setRows(lists) {
  const sets = lists.map((list) => list && new Set(list));
  const all = [...new Set(lists.flatMap((list) => list ?? []))];
  const differing = all.filter((item) => sets.some((set) => set && !set.has(item)));

  const shown = (all.length > MAX_CELLS && differing.length ? differing : all).slice(0, MAX_CELLS);
  const byItem = shown
    .sort((a, b) => a.localeCompare(b, "en", { numeric: true }))
    .map((item) =>
      cellsOf(
        sets.map((set) => (set?.has(item) ? item : undefined)),
        lists,
        simplified,
      ),
    );
  return rowsOf(lists, byItem);
}

/**
 * @param {(string[] | undefined)[]} lists
 * @param {(Cell | null)[][]} columns the cells of all nodes, for each position
 */
const rowsOf = (lists, columns) =>
  lists.map((list, node) => {
    const cells = list ? columns.map((column) => column[node]) : [];
    return { omitted: (list?.length ?? 0) - cells.filter(Boolean).length, cells };
  });
