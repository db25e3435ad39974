// The tabs with tables: operations, messages, logs and results. They list what the visible time has.

import { visibleOperations } from "./charts.js";
import { by, make, section, table } from "./dom.js";
import { clock, cut, duration, plain, plural } from "./format.js";
import { linkTo } from "./inspector.js";
import { messages } from "./messages.js";
import { clientOf, nodeOf, report } from "./report.js";
import { link, selection } from "./selection.js";
import { time } from "./time.js";

/** The number of rows. */
const MAX_ROWS = 500;

/**
 * @template T
 * @param {string} noun
 * @param {string[]} heads
 * @param {T[]} items
 * @param {(item: T) => (Node | string | number)[]} row
 */
function listing(noun, heads, items, row) {
  const shown = items.length > MAX_ROWS ? `, of which ${MAX_ROWS} are listed: choose a shorter time` : "";
  return [
    make("p", { className: "hint" }, `${plural(items.length, noun)} in this time${shown}`),
    table(heads, items.slice(0, MAX_ROWS).map(row)),
  ];
}

function operationRows() {
  const heads = ["operation", "begun", "took", "client", "node", "asked", "outcome", "result"];
  return listing("operation", heads, visibleOperations(), (operation) => [
    link(`${operation.index} ${operation.f}`, { kind: "operation", id: operation.index }),
    clock(operation.invoked),
    operation.completed == null ? "" : duration(operation.completed - operation.invoked),
    clientOf(operation),
    nodeOf(operation),
    operation.value === "null" ? "" : cut(operation.value, 100),
    operation.completed == null ? "still open" : operation.outcome,
    cut(operation.result ?? plain(operation.error ?? ""), 100),
  ]);
}

/** Returns the visible time. A view from the beginning of the axis also has the set-up, which comes before that beginning. */
const listedTime = () => ({ start: time.start <= time.first ? -Infinity : time.start, end: time.end });

function messageRows() {
  return listing("message", ["sent", "message", "outcome"], messages.within(listedTime()), (k) => [
    clock(messages.all.sent[k]),
    linkTo(k),
    messages.outcome(k),
  ]);
}

/** Counts messages by type and outcome, and by sender and receiver. */
function messageCounts() {
  const { pairs } = report.messages;
  const names = [...new Set(pairs.flatMap((pair) => pair.slice(0, 2).map(String)))].sort((a, b) =>
    a.localeCompare(b, "en", { numeric: true }),
  );
  const counts = new Map(pairs.map(([src, dest, count]) => [`${src} ${dest}`, count]));
  const shown = [make("p", {}, report.totals.messages), typeCounts(), ...byteCounts()];
  if (names.length > 40) return shown;
  const byPair = names.map((src) => [src, ...names.map((dest) => counts.get(`${src} ${dest}`) ?? "")]);
  return [...shown, table(["from ↓ to →", ...names], byPair)];
}

/** Counts by type, so that what was sent and its copies are as many as the outcomes. */
function typeCounts() {
  const rows = report.messages.types.map((it) => [it.kind, it.sent, it.by_timers, ...it.ends, it.in_flight, it.copies]);
  const heads = [
    "type",
    "sent",
    "by timers",
    "received",
    "lost",
    "partitioned",
    "receiver down",
    "in flight",
    "copies",
  ];
  return table(heads, rows);
}

/** Lists the bytes between nodes by type. Traces, and runs that were stored without them, have none. */
function byteCounts() {
  if (!report.bytes?.total) return [];
  const { total, types, "per-op": perOperation } = report.bytes;
  const rows = types.map(({ type, messages, bytes }) => [
    type,
    messages,
    bytes,
    perOperation == null ? "" : Math.round((perOperation * bytes) / total),
  ]);
  return [
    make("p", {}, report.totals.bytes ?? ""),
    table(["type", "sent between nodes", "bytes", "bytes for each operation"], rows),
  ];
}

function logRows() {
  if (!report.logs.length) return [];

  const { start, end } = listedTime();
  const logs = report.logs.filter((log) => log.time >= start && log.time <= end);
  const open = (/** @type {typeof logs[number]} */ log) =>
    link(clock(log.time), { kind: "node", id: log.node, time: log.time });
  return listing("log line", ["time", "node", "text"], logs, (log) => [open(log), log.node, log.text]);
}

function results() {
  const options = Object.entries(report.info.options ?? {}).map(([name, value]) => [name, JSON.stringify(value)]);
  return [
    ...section("Verdict", report.explanations),
    ...section("Errors", report.errors),
    ...section("Warnings", report.warnings),
    ...section("Maelstrom would", report.maelstrom_would),
    ...section("Not in this report", report.left_out),
    ...(report.file ? [] : run(options)),
  ];
}

/** @param {string[][]} options */
function run(options) {
  return [
    make("h2", {}, "Run"),
    table(["option", "value"], [["seed", report.seed], ["version", report.version], ...options]),
    table(
      ["fault", "from", "to"],
      report.faults.map(({ what, start, end }) => [plain(what), clock(start), end == null ? "" : clock(end)]),
    ),
  ];
}

/** @type {Record<string, () => Node[]>} */
const TABS = {
  operations: operationRows,
  messages: () => [...messageRows(), ...messageCounts()],
  logs: logRows,
  results,
};

/** Fills the table of the open tab, if it has one. */
export function fillTable() {
  if (time.isMoving || !Object.hasOwn(TABS, selection.tab)) return;

  // The files of logs stay as they are, open or closed.
  by(selection.tab === "logs" ? "log-lines" : `tab-${selection.tab}`).replaceChildren(...TABS[selection.tab]());
}
