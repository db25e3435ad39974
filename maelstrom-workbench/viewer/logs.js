// The files with the logs of nodes: their ends, which the page has, and links to them.

import { heading, make } from "./dom.js";
import { clock, plural, withoutEscapes } from "./format.js";
import { report } from "./report.js";

/** @import { LogFile } from "./types.js" */

/** The number of logs up to which all are open at first, and that of failed nodes whose logs are in the panel. */
const MAX_OPEN = 5;
const MAX_IN_PANEL = 2;

/** Returns all logs. They are closed where the page also has their lines with times. */
export function logFiles() {
  const isOpen = (/** @type {LogFile} */ file) =>
    hasFailed(file) || (!report.logs.length && report.log_files.length <= MAX_OPEN);
  const files = [...report.log_files].sort((a, b) => Number(hasFailed(b)) - Number(hasFailed(a)));

  return files.map((file) => {
    if (!file.bytes) return make("p", { className: "hint" }, `${file.node} has logged nothing`);

    const summary = make("summary", {}, make("b", {}, file.node), " ", ...whereIs(file));
    return make("details", { open: isOpen(file) }, summary, endOf(file));
  });
}

/** Returns the ends of the logs of nodes that have failed. */
export function logsOfFailed() {
  const files = report.labels.failed_nodes.flatMap((node) => fileOf(node) ?? []).slice(0, MAX_IN_PANEL);

  return files.flatMap((file) => [heading(`End of the log of ${file.node}`), endOf(file), ...whereIsLog(file.node)]);
}

/**
 * Says where the whole log of a node is, if it has one.
 * @param {string} node
 */
export function whereIsLog(node) {
  const file = fileOf(node);
  return file ? [make("p", { className: "hint" }, ...whereIs(file))] : [];
}

/** Returns the lines of the files that the page has. */
export const linesOfFiles = () =>
  report.log_files.flatMap(({ node, end }) =>
    withoutEscapes(end)
      .split("\n")
      .map((text) => ({ node, text })),
  );

/** @param {string} node */
const fileOf = (node) => report.log_files.find((file) => file.node === node && file.bytes);

/** @param {LogFile} file */
const hasFailed = ({ node }) => report.labels.failed_nodes.includes(node);

/** @param {LogFile} file */
function whereIs({ path, is_linked, bytes }) {
  // Encoded, no name can be taken for a scheme, a query or a host.
  const href = path.split("/").map(encodeURIComponent).join("/");
  const lead = report.log_lead ? `; its times are ${clock(report.log_lead)} ahead of this page's` : "";
  return [is_linked ? make("a", { href }, path) : path, `, ${plural(bytes, "byte")}${lead}`];
}

/** @param {LogFile} file */
function endOf({ end, is_cut }) {
  const text = make("span", {}, (is_cut ? "…\n" : "") + withoutEscapes(end).trimEnd());
  return make("pre", { className: "log", tabIndex: 0 }, text);
}
