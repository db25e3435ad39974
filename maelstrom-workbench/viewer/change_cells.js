// The content of the cells in the table of changes.

import { fieldsOf, shapeOf } from "./debug_text.js";
import { WHOLE_STATE } from "./differences.js";
import { make } from "./dom.js";
import { filter } from "./filter.js";
import { clock, cut, plural } from "./format.js";
import { messages } from "./messages.js";
import { excerpt, matches } from "./query.js";
import { abridged, compact, MAX_VALUE, shownValues } from "./shown_values.js";
import { statusLabel } from "./statuses.js";

/** @import { NodeEvent } from "./change_events.js" */
/** @import { Difference } from "./differences.js" */

/** The number of changes in a cell, of messages in a list, and of fields in a final state. */
const MAX_CHANGES = 8;
const MAX_LISTED = 3;
const MAX_FIELDS = 8;
/** The length of a message's fields, and of a field in a final state. */
const MAX_MESSAGE = 110;
const MAX_FIELD = 200;
/** The length of a final state up to which it also has the fields that never changed. */
const MAX_WHOLE_STATE = 60;
/** The depth of structs up to which their fields are listed one by one. */
const MAX_DEPTH = 4;

/**
 * @param {string} className
 * @param {(Node | string)[]} content
 */
const line = (className, ...content) => make("span", { className: `line ${className}` }, ...content);

/** @param {(Node | string)[]} content */
const dim = (...content) => make("span", { className: "dim" }, ...content);

/**
 * @param {NodeEvent} event
 * @param {number} rowTime
 */
export function linesOf(event, rowTime) {
  const { changes, status, states, k, isStopped, isFailing } = event;
  const when = clock(event.time) === clock(rowTime) ? [] : [dim(` at ${clock(event.time)}`)];
  if (isStopped) {
    const receiver = messages.word("dest", k) === event.node ? [] : [dim(` to ${messages.word("dest", k)}`)];
    return [line("", make("b", { className: "lost" }, `✕ ${messages.end(k)}: `), ...received(k), ...receiver, ...when)];
  }

  // A plain acknowledgement says nothing beside a change.
  const isTelling = (/** @type {number} */ reply) =>
    !changes.length || messages.word("text", reply) || messages.hasClient(reply);
  const replies = distinct(event.replies)
    .filter(isTelling)
    .map((reply) => line("", ...sent(reply, event)));

  const late = event.lateness ? [", ", make("span", { className: "lost" }, `sent ${event.lateness} earlier`)] : [];

  return [
    line("", ...causeOf(event), ...when, ...late),
    ...(states[0] === undefined && !event.start ? [line("dim", "its changes are not known")] : []),
    ...limited(changes.map(changeLine), isFailing ? 2 * MAX_CHANGES : MAX_CHANGES),
    ...(event.undone?.length ? [line("dim", `changed, and changed back: ${event.undone.join(", ")}`)] : []),
    ...(status === null ? [] : [line("", statusLabel(status))]),
    ...limited(replies, MAX_LISTED),
  ];
}

/** @param {NodeEvent} event */
function causeOf({ k, timer, start, repeats }) {
  if (repeats) return summaryOf(repeats);

  const handled = k >= 0 ? received(k) : timer ? [dim(timer)] : [];
  return start ? [...handled, handled.length ? ", then " : "", make("b", {}, start)] : handled;
}

/**
 * Keeps the first of messages with equal contents.
 * @param {number[]} all
 */
const distinct = (all) => [...Map.groupBy(all, (k) => messages.describe(k)).values()].map(([first]) => first);

/**
 * @param {HTMLElement[]} lines
 * @param {number} most
 */
const limited = (lines, most) =>
  lines.length <= most + 1 ? lines : [...lines.slice(0, most), line("dim", `and ${lines.length - most} more`)];

/** @param {number} k */
const fieldsText = (k) => cut(messages.word("text", k).replace(/"(\w+)":/g, "$1:"), MAX_MESSAGE);

/** @param {number} k */
const content = (k) => [make("b", {}, messages.word("kind", k)), ` ${fieldsText(k)}`];

/**
 * A reply means little without its request.
 * @param {number} request its position, or -1
 */
const askedBy = (request) =>
  request < 0 ? [] : [dim(` for ${messages.word("kind", request)} ${fieldsText(request)}`)];

/**
 * Describes a message at its receiver.
 * @param {number} k
 */
function received(k) {
  const asked = askedBy(messages.at(messages.all.answers[k]));
  return [dim(`${messages.hasClient(k) ? "client" : messages.word("src", k)} → `), ...content(k), ...asked];
}

/**
 * @param {number} k a reply
 * @param {NodeEvent} step
 */
function sent(k, step) {
  const request = messages.at(messages.all.answers[k]);
  const asked = request === step.k ? [] : askedBy(request);
  const receiver = request === step.k ? "" : `${messages.hasClient(k) ? "client" : messages.word("dest", k)}: `;

  return [dim(`↩ ${receiver}`), `${messages.word("kind", k)} ${fieldsText(k)}`, ...asked];
}

/** @param {NodeEvent[]} repeats */
function summaryOf(repeats) {
  const byCause = Map.groupBy(repeats, ({ k, timer }) => (k < 0 ? timer : messages.word("kind", k)));
  const counts = [...byCause].map(([cause, steps]) => `${steps.length} × ${cause}`);

  return [dim(`${counts.join(", ")}, since ${clock(repeats[0].time)}`)];
}

/** @param {Difference} change */
function changeLine(change) {
  const [before, after] = shownValues(change);
  const name = change.path ? `${change.path}: ` : "";

  if (before === undefined) return line("change", name, make("ins", {}, `+ ${after}`));
  if (after === undefined) return line("change", name, make("del", {}, `− ${before}`));
  return line("change", name, make("del", {}, before), " → ", make("ins", {}, after));
}

/**
 * Returns the first change, status or timer of a step that matches a search.
 *
 * A value matches in the form in which the page shows it. If a cell has no room for the part that matches, the line has that part.
 * @param {NodeEvent} event
 * @param {RegExp} query
 */
export function lineWith({ timer, changes, status }, query) {
  const isFound = (/** @type {string} */ text) => matches(text, query);

  for (const change of changes) {
    const named = (/** @type {(string | undefined)[]} */ values) =>
      values.flatMap((value) => (value === undefined ? [] : `${change.path}: ${value}`));
    const values = [change.before, change.after];
    const whole = named(values.map((value) => value && compact(value))).find(isFound);

    // Abridging takes time, and a value whose text does not match has no match when it is abridged.
    if (!whole && !named(values).some(isFound)) continue;
    if (named(shownValues(change)).some(isFound)) return changeLine(change).textContent;
    if (whole) return `${change.path}: ${excerpt(whole.slice(change.path.length + 2), query, MAX_VALUE)}`;
  }
  return [status ?? "", timer].find(isFound);
}

/**
 * Whether a field of a state that is not hidden matches a search.
 * @param {string} state
 * @param {RegExp} query
 */
export const hasFieldWith = (state, query) =>
  fieldsIn(state, []).some(
    ([name, value]) => !filter.hiddenFields.has(name) && matches(`${name}: ${compact(value)}`, query),
  );

/**
 * Lists the messages that were still on their way to a node, the oldest first.
 * @param {number[]} waiting
 */
export const waitingLines = (waiting) =>
  limited(
    distinct(waiting).map((k) => line("", ...received(k))),
    MAX_LISTED,
  );

/**
 * Returns the fields of a state by their paths, with those of the structs in it.
 * @param {string} text
 * @param {string[]} changed the fields that have changed in any step
 * @returns {[string, string][]}
 */
function fieldsIn(text, changed, path = "", depth = 0) {
  const parts = shapeOf(text);
  const hasHiddenPart = [...filter.hiddenFields].some((field) => field.startsWith(`${path}.`));
  const isSplit = parts.kind === "struct" && depth < MAX_DEPTH && (!depth || hasHiddenPart || text.length > MAX_FIELD);
  if (!isSplit || !fieldsOf(parts).length) return [[path || WHOLE_STATE, text]];

  const below = (/** @type {string} */ name) => (path ? `${path}.${name}` : name);
  const fields = fieldsOf(parts).flatMap(([name, value]) => fieldsIn(value, changed, below(name), depth + 1));

  // What has changed as a whole may be an enum, whose variant is a part of the state.
  return changed.includes(path || WHOLE_STATE) ? [[path || WHOLE_STATE, parts.name], ...fields] : fields;
}

/**
 * Shows the last states of the nodes. Of a long state, it shows the fields that have changed in any node, or that differ.
 * @param {(string | undefined)[]} states
 * @param {string[]} changed
 */
export function finalLines(states, changed) {
  const all = states.map((state) => new Map(state === undefined ? [] : fieldsIn(state, changed)));

  const othersOf = (/** @type {string} */ name) => all.flatMap((other) => other.get(name) ?? []);
  const isShared = (/** @type {[string, string]} */ [name, value]) => othersOf(name).every((it) => it === value);
  const hasChanged = (/** @type {string} */ name) =>
    changed.some((field) => `${field}.`.startsWith(`${name}.`) || name.startsWith(`${field}.`));

  return all.map((fields, node) => {
    const visible = [...fields].filter(([name]) => !filter.hiddenFields.has(name));
    const isWhole = (states[node] ?? "").length <= MAX_WHOLE_STATE || !visible.some(([name]) => hasChanged(name));
    const shown = visible.filter((field) => isWhole || hasChanged(field[0]) || !isShared(field));
    const kept = shown.length <= MAX_FIELDS ? shown : shown.filter((field) => !isShared(field) || states.length === 1);

    const lines = kept.map(([name, value]) =>
      line("change final", `${name}: `, make("b", {}, abridged(value, othersOf(name), MAX_FIELD))),
    );
    const rest = visible.length - kept.length;
    return rest ? [...lines, line("dim final", `and ${plural(rest, "other field")}`)] : lines;
  });
}
