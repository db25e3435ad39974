// The search over types, fields, values, statuses, nodes, operations and log lines. It leaves out what the reader has hidden.

import { by, heading, inputOf, make, section } from "./dom.js";
import { filter } from "./filter.js";
import { clock, plural } from "./format.js";
import { inspect, messageList } from "./inspector.js";
import { linesOfFiles } from "./logs.js";
import { messages } from "./messages.js";
import { excerpt, matches, queryOf } from "./query.js";
import { describeAt, nodeOf, report } from "./report.js";
import { link, selection } from "./selection.js";
import { time } from "./time.js";

/** @import { Changes } from "./changes.js" */

/** The number of steps, of operations, and of log lines that are listed. */
const MAX_FOUND = 40;

/**
 * Fills the side panel whenever the view changes: with the results while there is a search and nothing is selected.
 * @param {Changes | null} changes
 */
export function followSearch(changes) {
  const input = inputOf("search");
  const update = () => {
    if (input.value !== selection.searched) input.value = selection.searched;

    const query = queryOf(selection.searched);
    changes?.find(query);
    if (query && !selection.item) showResults(query, changes);
    else inspect();
  };

  input.addEventListener("input", () => selection.search(input.value));
  selection.listeners.push(update);
  filter.listeners.push(() => {
    if (!selection.searched) return;
    update();
    time.changed();
  });
}

/**
 * Returns the messages whose type, fields, sender or receiver match. The page shows no addresses of clients.
 * @param {RegExp} query
 */
function foundMessages(query) {
  const { words, kind, text, src, dest } = messages.all;
  const isFound = words.map((word, k) => !messages.isClient[k] && matches(word, query));

  const found = messages.where((k) => [kind, text, src, dest].some((column) => isFound[column[k]]));
  return filter.shown(found).filter((k) => !filter.hiddenNodes.has(messages.word("dest", k)));
}

/**
 * Highlights the messages that match, and lists everything that does.
 * @param {RegExp} query
 * @param {Changes | null} changes
 */
function showResults(query, changes) {
  const isFound = (/** @type {{ node: string, text: string }} */ { node, text }) =>
    !filter.hiddenNodes.has(node) && matches(text, query);

  const found = foundMessages(query);
  const operations = report.operations.filter((it) => isFound({ node: nodeOf(it), text: describeAt(it) }));
  const logs = report.logs.filter(isFound);
  // Where there are lines with times, the files have the same.
  const lines = report.logs.length ? [] : linesOfFiles().filter(isFound);
  selection.related = new Set(found);

  const operationLinks = operations
    .slice(0, MAX_FOUND)
    .map((it) => link(excerpt(describeAt(it), query, 84), { kind: "operation", id: it.index }));
  const logLinks = logs
    .slice(0, MAX_FOUND)
    .map(({ node, text, time }) => link(`${node}: ${excerpt(text, query, 80)}`, { kind: "node", id: node, time }));
  const lineTexts = lines
    .slice(-MAX_FOUND)
    .map(({ node, text }) => make("span", {}, `${node}: ${excerpt(text, query, 200)}`));
  const counts = [
    plural(found.length, "message"),
    plural(operations.length, "operation"),
    plural(logs.length + lines.length, "log line"),
  ];

  by("inspector").replaceChildren(
    heading(`“${selection.searched.trim()}”`),
    ...(changes ? resultsInTable(query, changes) : []),
    make("p", {}, counts.join(", ")),
    ...section("Operations", operationLinks),
    ...messageList("Messages", found),
    ...section("Log lines", [...logLinks, ...lineTexts]),
  );
}

/**
 * Lists the steps and the last states that match.
 * @param {RegExp} query
 * @param {Changes} changes
 */
function resultsInTable(query, changes) {
  const { steps } = changes.found;
  const links = steps.slice(-MAX_FOUND).map(({ event, line }) => {
    const onclick = () => {
      selection.open("changes");
      changes.reveal(event);
    };
    const text = `${clock(event.time)} ${event.node}: ${line}`;
    return make("button", { type: "button", className: "link", onclick }, text);
  });

  const earlier = steps.length > MAX_FOUND ? [`${steps.length - MAX_FOUND} earlier`] : [];
  return [
    ...section(plural(steps.length, "step"), [...earlier, ...links]),
    ...section("In the last state of", changes.lastStatesWith(query)),
  ];
}
