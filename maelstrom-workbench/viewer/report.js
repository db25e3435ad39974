// The report's data, and lookups in its operations.

import { by } from "./dom.js";
import { axis, plain, withoutEscapes } from "./format.js";

/** @import { Fault, Operation, Report } from "./types.js" */

/** @type {Report} */
export let report;
/** @type {Map<number, Operation>} */
let operationsByIndex;

/** Reads the data, which is compressed JSON as base64. */
export async function load() {
  const text = atob((by("data").textContent ?? "").trim());
  const bytes = Uint8Array.from(text, (letter) => letter.charCodeAt(0));
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate-raw"));
  report = JSON.parse(await new Response(stream).text());
  for (const log of report.logs) log.text = withoutEscapes(log.text);
  axis.unit = report.file?.unit ?? null;
  operationsByIndex = new Map(report.operations.map((operation) => [operation.index, operation]));
}

/** @param {number} index */
export const operationAt = (index) => operationsByIndex.get(index);

/**
 * Returns the node that was asked. A history alone does not say.
 * @param {Operation} operation
 */
export const nodeOf = (operation) => report.nodes[operation.node] ?? "";

/** @param {Operation} operation */
export const endOf = (operation) => operation.completed ?? report.end;

/**
 * Returns the name of a client, as in explanations.
 * @param {Operation} operation
 */
export const clientOf = (operation) => report.client_names[operation.process] ?? `process ${operation.process}`;

/**
 * Describes an operation with its node, or else with its client: `n1: broadcast 7 → ok`.
 * @param {Operation} operation
 */
export const describeAt = (operation) => `${nodeOf(operation) || clientOf(operation)}: ${describe(operation)}`;

/**
 * Returns how a fault is drawn, and its short name. A page that was made of data alone has only descriptions.
 * @param {Fault} fault
 */
export const labelOf = ({ what }) => report.labels.faults[what] ?? { kind: "window", label: what };

/** The code of "receiver down" in the column `end` of messages. */
const RECEIVER_DOWN = 3;

/** @param {Fault} fault */
export const isKill = (fault) => fault.stops?.end === RECEIVER_DOWN;

/**
 * Returns the times in which a node was killed.
 * @param {string} name
 */
export const killsOf = (name) => report.faults.filter((fault) => fault.node === name && isKill(fault));

/**
 * Whether a node is down at a time.
 * @param {string} name
 * @param {number} at
 */
export const isDown = (name, at) => killsOf(name).some(({ start, end }) => start <= at && at < (end ?? Infinity));

/**
 * Describes an operation: `broadcast 7 → ok`.
 * @param {Operation} operation
 * @param {string} [answer] what to say instead of its outcome
 */
export function describe({ f, value, outcome, result, error, completed }, answer) {
  // A request of that name ends with a reply or an error.
  if (f === "crash" && outcome === "info" && completed != null && !error) return "the client is replaced";
  const asked = value === "null" ? f : `${f} ${value}`;
  const why = error ? `: ${plain(error)}` : "";
  const got = { ok: result ?? "ok", fail: `failed${why}`, info: error ? `unknown${why}` : "no reply" }[outcome];
  return `${asked} → ${answer ?? got}`;
}

/**
 * Returns the first index in a sorted list whose key is not less than a value.
 * @param {number} count
 * @param {(index: number) => number} key
 * @param {number} value
 */
export function lowerBound(count, key, value) {
  let [low, high] = [0, count];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (key(middle) < value) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Returns the position of the last item until a time, or -1.
 * @template T
 * @param {T[]} items in order of time
 * @param {(item: T) => number} timeOf in whole µs
 * @param {number} at
 */
export const lastUntil = (items, timeOf, at) =>
  lowerBound(items.length, (k) => timeOf(items[k]), Math.floor(at) + 1) - 1;
