// Text in Rust's `Debug` format, taken apart one level at a time. It may be cut off, or written by hand.

/** Strings, characters, brackets and commas. */
const TOKEN = /"(?:[^"\\]|\\.)*"?|'(?:[^'\\]|\\.)'|[()[\]{},]/g;
/** Strings, characters, brackets, and the colons after keys. */
const KEY_TOKEN = /"(?:[^"\\]|\\.)*"?|'(?:[^'\\]|\\.)'|[()[\]{}]|: /g;
/** Strings, and the innermost wrappers outside of them. */
const WRAPPER = /"(?:[^"\\]|\\.)*"|\b(?:Some|Number|String|Bool)\(("(?:[^"\\]|\\.)*"|[^()]*)\)/g;
const CELL = /^(?:(?:Ref)?Cell \{ value: (.*) \}|(?:Mutex|RwLock) \{ data: (.*), poisoned: false, \.\. \})$/s;

/** What stands for the items that `report/html/long_states.rs` has left out. */
const GAP = /^… (\d+) more$/;

/** No state is nested deeper, unless it is meant to stop this page. */
export const MAX_DEPTH = 20;

/**
 * The outermost level of a value. A map is a set of `key: value`.
 * @typedef {object} Parts
 * @property {"struct" | "tuple" | "list" | "set" | "atom"} kind
 * @property {string} name
 * @property {string[]} items those that the report has
 * @property {number[]} positions theirs among all items
 * @property {number} count the number of all items
 */

/**
 * Removes the cells and locks around a value: `RefCell { value: 1 }` is `1`.
 * @param {string} text
 * @returns {string}
 */
export function unwrapped(text) {
  const cell = CELL.exec(text);
  if (cell) return unwrapped(cell[1] ?? cell[2]);

  // One that is cut off has no end.
  return text.endsWith("…") ? text.replace(/^(?:(?:Ref)?Cell \{ value: )+/, "") : text;
}

/**
 * @param {string} text
 * @returns {Parts}
 */
export function partsOf(text) {
  const [opening, name, bracket] = /^([\w:<>, ]{0,200}?) ?([{[(])/.exec(text) ?? [];
  const isCut = text.endsWith("…");
  if (!opening || !(isCut || /[)\]}]$/.test(text)))
    return { kind: "atom", name: "", items: [], positions: [], count: 0 };

  const kind = bracket === "[" ? "list" : bracket === "(" ? "tuple" : name ? "struct" : "set";
  /** @type {Parts} */
  const parts = { kind, name, items: [], positions: [], count: 0 };

  for (const item of split(text.slice(opening.length, isCut ? undefined : -1))) {
    const gap = GAP.exec(item);
    if (!gap) {
      parts.items.push(item);
      parts.positions.push(parts.count);
    }
    parts.count += gap ? Number(gap[1]) : 1;
  }
  return parts;
}

/**
 * Like `partsOf`, without cells and locks. What only looks like a struct, such as `Raft { term=1 }`, is a set.
 * @param {string} text
 * @returns {Parts}
 */
export function shapeOf(text) {
  const parts = partsOf(unwrapped(text));
  const isField = (/** @type {string} */ item) => item.includes(": ") || item === ".." || item.endsWith("…");

  return parts.kind === "struct" && !parts.items.every(isField) ? { ...parts, kind: "set" } : parts;
}

/**
 * Splits a text at the commas that are not nested.
 * @param {string} text
 */
function split(text) {
  const items = [];
  let [depth, start] = [0, 0];

  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    if ("([{".includes(token)) depth += 1;
    else if (")]}".includes(token)) depth -= 1;
    else if (token === "," && !depth) {
      items.push(text.slice(start, index));
      start = index + 1;
    }
  }
  return [...items, text.slice(start)].map((item) => item.trim()).filter(Boolean);
}

/**
 * Splits an item of a map into its key and its value. An item of a set is a key without a value.
 * @param {string} item
 * @returns {[string, string | undefined]}
 */
export function entryOf(item) {
  let depth = 0;

  for (const { 0: token, index } of item.matchAll(KEY_TOKEN)) {
    if ("([{".includes(token)) depth += 1;
    else if (")]}".includes(token)) depth -= 1;
    else if (token === ": " && !depth) return [item.slice(0, index), item.slice(index + token.length)];
  }
  return [item, undefined];
}

/**
 * Returns the names and values of a struct's fields.
 * @param {Parts} parts
 * @returns {[string, string][]}
 */
export const fieldsOf = ({ items }) =>
  items.flatMap((item) => {
    const colon = item.indexOf(": ");
    return colon < 0 ? [] : [[item.slice(0, colon), unwrapped(item.slice(colon + 2))]];
  });

/**
 * Returns a value without the wrappers of options and of JSON: `Some(Number(2))` is `2`.
 * @param {string} text
 */
export function simplified(text) {
  const once = (/** @type {string} */ it) => it.replace(WRAPPER, (string, inner) => inner ?? string);
  return once(once(text));
}

/**
 * Returns the first plain value inside another: of `Entry { term: 2, … }` it is `2`.
 * @param {string} text
 */
export function firstAtom(text) {
  let value = text;

  for (let depth = 0; depth < MAX_DEPTH; depth += 1) {
    const parts = partsOf(value);
    const first = parts.kind === "struct" ? fieldsOf(parts)[0]?.[1] : parts.items[0];
    if (first === undefined) break;
    value = first;
  }
  return value;
}
