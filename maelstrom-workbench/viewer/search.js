// The search over types, fields, values, statuses, nodes, operations and log lines.

import { by, heading, inputOf, make, section } from "./dom.js";
import { clock, cut, plural } from "./format.js";
import { messageList } from "./inspector.js";
import { linesOfFiles } from "./logs.js";
import { messages } from "./messages.js";
import { describeAt, report } from "./report.js";
import { link, selection } from "./selection.js";
import { time } from "./time.js";

/** @import { Changes } from "./changes.js" */

/** The number of steps, of operations, and of log lines that are listed. */
const MAX_FOUND = 40;

/**
 * Highlights the messages and the steps that have the text, and lists everything that has it.
 * @param {Changes | null} changes
 */
export function search(changes) {
  const text = inputOf("search").value.trim().toLowerCase();
  selection.set(null);
  const steps = changes?.find(text) ?? [];
  if (!text) return;
  const has = (/** @type {string} */ it) => it.toLowerCase().includes(text);
  const words = new Set(messages.all.words.flatMap((word, k) => (has(word) ? [k] : [])));
  const columns = [messages.all.kind, messages.all.text, messages.all.src, messages.all.dest];
  const found = messages.where((k) => columns.some((column) => words.has(column[k])));
  const operations = report.operations.filter((operation) => has(describeAt(operation)));
  const logs = report.logs.filter((log) => has(log.text));
  // Where there are lines with times, the files have the same.
  const lines = report.logs.length ? [] : linesOfFiles().filter((line) => has(line.text));
  selection.related = new Set(found);
  time.changed();
  const operationLinks = operations
    .slice(0, MAX_FOUND)
    .map((operation) => link(cut(describeAt(operation), 84), { kind: "operation", id: operation.index }));
  const logLinks = logs
    .slice(0, MAX_FOUND)
    .map((log) => link(`${log.node}: ${cut(log.text, 80)}`, { kind: "node", id: log.node, time: log.time }));
  const lineTexts = lines.slice(-MAX_FOUND).map(({ node, text }) => make("span", {}, `${node}: ${cut(text, 200)}`));
  const stepLinks = steps.slice(-MAX_FOUND).map(({ event, line }) => {
    const onclick = () => {
      if (selection.tab !== "changes") selection.open("changes");
      search(changes);
      changes?.reveal(event);
    };
    return make(
      "button",
      { type: "button", className: "link", onclick },
      `${clock(event.time)} ${event.node}: ${line}`,
    );
  });
  const earlier = steps.length > MAX_FOUND ? [`${steps.length - MAX_FOUND} earlier`] : [];
  const inStates = changes?.lastStatesWith(text) ?? [];
  const counts = [
    plural(found.length, "message"),
    plural(operations.length, "operation"),
    plural(logs.length + lines.length, "log line"),
  ];
  by("inspector").replaceChildren(
    heading(`“${text}”`),
    ...section(plural(steps.length, "step"), [...earlier, ...stepLinks]),
    ...section("In the last state of", inStates),
    make("p", {}, counts.join(", ")),
    ...section("Operations", operationLinks),
    ...messageList("Messages", found),
    ...section("Log lines", [...logLinks, ...lineTexts]),
  );
}
