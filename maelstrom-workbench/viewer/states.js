// States of nodes: text in Rust's `Debug` format, split into fields, with the changes marked.

import { make } from "./dom.js";
import { report } from "./report.js";

/** @import { Fault } from "./types.js" */

/** The number of equal characters that are shown beside a change. */
const CONTEXT = 60;
/** The length of a value up to which it is one field. */
const MAX_VALUE = 100;

/**
 * Splits `Name { a: 1, b: [2, 3] }` into its fields.
 * @param {string} text
 * @returns {[string, string][]}
 */
function fieldsOf(text) {
  const open = /^[\w:<>, ]*? ?\{ /.exec(text);
  if (!open || !text.endsWith("}")) return [["", text]];
  const inner = text.slice(open[0].length, -2);
  const parts = [];
  let [depth, start, isText] = [0, 0, false];
  for (let at = 0; at < inner.length; at += 1) {
    const sign = inner[at];
    if (sign === "\\") at += 1;
    else if (sign === '"') isText = !isText;
    else if (isText) continue;
    else if ("([{".includes(sign)) depth += 1;
    else if (")]}".includes(sign)) depth -= 1;
    else if (sign === "," && !depth) {
      parts.push(inner.slice(start, at));
      start = at + 2;
    }
  }
  parts.push(inner.slice(start));
  /** @param {string} part @returns {[string, string][]} */
  const fields = (part) => {
    const [name, value] = [part.slice(0, part.indexOf(": ")), unwrapped(part.slice(part.indexOf(": ") + 2))];
    // The fields of a long struct are easier to read one by one.
    if (value.length <= MAX_VALUE) return [[name, value]];
    return fieldsOf(value).map(([field, text]) => [field ? `${name}.${field}` : name, text]);
  };
  return parts.flatMap(fields);
}

/**
 * Removes the cells around a value: `RefCell { value: 1 }` is `1`.
 * @param {string} text
 * @returns {string}
 */
function unwrapped(text) {
  const cell = /^(?:Ref)?Cell \{ value: (.*) \}$/s.exec(text);
  return cell ? unwrapped(cell[1]) : text;
}

/**
 * Returns the last step of a node until a time, between the ones before and after it. Each is a position, or -1.
 * @param {string} name
 * @param {number} at
 */
export function stepsAt(name, at) {
  const node = report.nodes.indexOf(name);
  const { steps } = report.states;
  const own = [...steps.keys()].filter((k) => steps[k][1] === node);
  let last = own.findLastIndex((k) => steps[k][0] <= at);
  const isDown = (/** @type {Fault} */ { node, stops, start }) =>
    node === name && stops?.end === 3 && start <= at && start >= (steps[own[last]]?.[0] ?? 0);
  // What a node had before it was killed is not its state any more.
  if (last + 1 < own.length && report.faults.some(isDown)) last += 1;
  return [last - 1, last, last + 1].map((k) => own[k] ?? -1);
}

/**
 * Shows the state after a step, with its changes.
 * @param {number} last the position of the step
 * @param {number} previous that of the node's step before, or -1
 */
export function stateTable(last, previous) {
  const { steps, texts } = report.states;
  const after = fieldsOf(texts[steps[last][3]]);
  const before = new Map(previous < 0 ? after : fieldsOf(texts[steps[previous][3]]));
  const rows = after.map(([name, value]) => {
    const old = before.get(name) ?? "";
    const content = old === value ? [value.length > 400 ? `${value.slice(0, 400)}…` : value] : change(old, value);
    return make("div", { className: old === value ? "" : "changed" }, make("dt", {}, name), make("dd", {}, ...content));
  });
  return make("dl", { className: "state" }, ...rows);
}

/**
 * Marks the part in which two texts differ.
 * @param {string} before
 * @param {string} after
 */
function change(before, after) {
  let start = 0;
  while (start < before.length && before[start] === after[start]) start += 1;
  let end = 0;
  const most = Math.min(before.length, after.length) - start;
  while (end < most && before.at(-1 - end) === after.at(-1 - end)) end += 1;
  const head = after.slice(0, start);
  const tail = end ? after.slice(-end) : "";
  const [removed, added] = [before, after].map((text) => text.slice(start, text.length - end));
  return [
    head.length > CONTEXT ? `…${head.slice(-CONTEXT)}` : head,
    ...(removed ? [make("del", {}, removed)] : []),
    ...(added ? [make("ins", {}, added)] : []),
    tail.length > CONTEXT ? `${tail.slice(0, CONTEXT)}…` : tail,
  ];
}
