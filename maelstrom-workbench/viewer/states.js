// The state of one node: its fields, with what its last step has changed.

import { fieldsOf, partsOf } from "./debug_text.js";
import { make } from "./dom.js";
import { killsOf, lastUntil, report } from "./report.js";

/** The number of equal characters that are shown beside a change. */
const CONTEXT = 60;
/** The length of a value up to which it is one field. */
const MAX_VALUE = 100;
/** The depth of structs up to which their fields are listed. */
const MAX_DEPTH = 10;

/**
 * Splits `Name { a: 1, b: [2, 3] }` into its fields. Those of a long struct in it are easier to read one by one.
 * @param {string} text
 * @returns {[string, string][]}
 */
function rowsOf(text, depth = 0) {
  const parts = partsOf(text);
  const fields = parts.kind === "struct" && depth < MAX_DEPTH ? fieldsOf(parts) : [];
  if (!fields.length) return [["", text]];

  return fields.flatMap(([name, value]) => {
    const rows = value.length <= MAX_VALUE ? [["", value]] : rowsOf(value, depth + 1);
    return rows.map(([field, text]) => /** @type {[string, string]} */ ([field ? `${name}.${field}` : name, text]));
  });
}

/** @type {number[][] | undefined} The positions of each node's steps. */
let stepsByNode;

/**
 * Returns the last step of a node until a time, between the ones before and after it. Each is a position, or -1.
 * @param {string} name
 * @param {number} at
 * @param {number} [step] the step itself, if it is known: a node can make several at one time
 */
export function stepsAt(name, at, step = -1) {
  const { steps } = report.states;
  stepsByNode ??= report.nodes.map((_, node) => [...steps.keys()].filter((k) => steps[k][1] === node));

  const own = stepsByNode[report.nodes.indexOf(name)];
  let last = lastUntil(own, (k) => steps[k][0], at);
  const wasKilled = killsOf(name).some(({ start }) => start <= at && start > (steps[own[last]]?.[0] ?? 0));
  // What a node had before it was killed is not its state any more.
  if (last + 1 < own.length && wasKilled) last += 1;
  if (step >= 0 && own.includes(step)) last = own.indexOf(step);
  return [last - 1, last, last + 1].map((k) => own[k] ?? -1);
}

/**
 * Shows the state after a step, with its changes.
 * @param {number} last the position of the step
 * @param {number} previous that of the node's step before, or -1
 */
export function changedState(last, previous) {
  const { steps, texts } = report.states;
  const after = rowsOf(texts[steps[last][3]]);
  const before = new Map(previous < 0 ? after : rowsOf(texts[steps[previous][3]]));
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
