// Elements of the page. What nodes and clients wrote is only ever inserted as text, never as HTML.

import { CODE } from "./format.js";

/** @param {string} id */
export function by(id) {
  const element = document.getElementById(id);
  if (!element) throw new Error(`there is no element #${id}`);
  return element;
}

/** @param {string} id */
export const inputOf = (id) => /** @type {HTMLInputElement} */ (by(id));

/**
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag
 * @param {object} [properties]
 * @param {(Node | string | number)[]} children
 */
export function make(tag, properties = {}, ...children) {
  const element = document.createElement(tag);
  Object.assign(element, properties);
  element.append(...children.map((child) => (child instanceof Node ? child : String(child))));
  return element;
}

/**
 * Returns the parts of a sentence, with an element for the code that it has in backticks.
 * @param {string} text
 */
export function prose(text) {
  /** @type {(Node | string)[]} */
  const parts = [];
  let start = 0;

  for (const { 0: whole, 1: code, index } of text.matchAll(CODE)) {
    if (code === undefined) continue;
    parts.push(text.slice(start, index), make("code", {}, code));
    start = index + whole.length;
  }
  return [...parts, text.slice(start)];
}

/**
 * Creates a table. Cells that are strings are aligned to the left.
 * @param {string[]} heads
 * @param {(Node | string | number)[][]} rows
 */
export function table(heads, rows) {
  const cell = (/** @type {Node | string | number} */ content) =>
    make("td", { className: typeof content === "number" ? "number" : "" }, content);
  const head = make("tr", {}, ...heads.map((text) => make("th", { scope: "col" }, text)));
  const body = rows.map((row) => make("tr", {}, ...row.map(cell)));
  return make(
    "div",
    { className: "scroll", tabIndex: 0 },
    make("table", {}, make("thead", {}, head), make("tbody", {}, ...body)),
  );
}

/**
 * Marks the matches of a search in an element, in place of earlier marks. A match may span several elements.
 * @param {Element} element
 * @param {RegExp | null} query
 */
export function mark(element, query) {
  for (const old of element.querySelectorAll("mark")) old.replaceWith(...old.childNodes);
  const hits = query ? [...(element.textContent ?? "").matchAll(query)].reverse() : [];
  if (!hits.length) return;

  element.normalize();
  const walker = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
  const nodes = [];
  while (walker.nextNode()) nodes.push(/** @type {Text} */ (walker.currentNode));

  let offset = 0;
  for (const node of nodes) {
    const { length } = node;
    for (const { index: start, 0: text } of hits) {
      const [from, to] = [Math.max(start - offset, 0), Math.min(start + text.length - offset, length)];
      if (from >= to) continue;

      const found = node.splitText(from);
      found.splitText(to - from);
      found.replaceWith(make("mark", {}, found.data));
    }
    offset += length;
  }
}

/** @param {string} text */
export const heading = (text) => make("h2", {}, text);

/** @param {(Node | string)[]} items */
export const list = (items) =>
  make("ul", {}, ...items.map((item) => make("li", {}, ...(item instanceof Node ? [item] : prose(item)))));

/**
 * Creates a list with a heading, or nothing if it has no items.
 * @param {string} title
 * @param {(Node | string)[]} items
 */
export const section = (title, items) => (items.length ? [heading(title), list(items)] : []);
