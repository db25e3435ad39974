// The events of the table of changes, which `report/html/table.rs` lists: what each has changed, and which are shown or folded.

import { differences, fieldOf } from "./differences.js";
import { filter } from "./filter.js";
import { plain } from "./format.js";
import { messages } from "./messages.js";
import { isDown, report } from "./report.js";

/** @import { Difference } from "./differences.js" */
/** @import { TableEvent } from "./types.js" */

/** The number of events that changed nothing up to which all are shown, and the number of last ones that are shown of more. */
const MAX_QUIET = 24;
const LAST_QUIET = 8;
/** The number of events up to which nothing is folded, and the number of like steps from which they are repeats. */
const MAX_UNFOLDED = 20;
const MIN_REPEATS = 4;

/**
 * An event of the report with its changes, or several steps that are folded.
 * @typedef {TableEvent & Comparison} NodeEvent
 *
 * @typedef {object} Comparison
 * @property {number} key the position of its step, or a negative number for a stopped message
 * @property {number} k the position of its message, or -1
 * @property {boolean} isStopped
 * @property {(string | undefined)[]} states before and after
 * @property {Difference[]} changes
 * @property {NodeEvent[]} [repeats] the steps that it stands for
 * @property {string[]} [undone] the fields that those have changed, with no net change
 */

/**
 * Returns all events in the order of time.
 * @returns {NodeEvent[]}
 */
export const allEvents = () =>
  report.table.events.map((event) => {
    const k = event.message ?? -1;
    const states = event.texts.map((text) => report.states.texts[text ?? -1]);
    const changes = states[0] === undefined ? [] : differences(states[0], states[1]);

    const replies = event.replies.filter((reply) => !filter.setUp[reply]);
    const timer = plain(event.timer);
    return { ...event, key: event.step ?? -1 - k, k, isStopped: event.step === null, timer, states, changes, replies };
  });

/**
 * Returns the events that the table has, and those that are left out since they changed nothing.
 * @param {NodeEvent[]} all
 * @param {(event: NodeEvent) => boolean} mayFold
 */
export function shownEvents(all, mayFold) {
  const changed = all.map(withVisibleChanges);
  const quiet = changed.filter((event) => isVisible(event) && isQuiet(event));
  const kept = new Set(worthShowing(quiet));
  const events = changed.filter((event) => !isQuiet(event) || kept.has(event));
  const visible = events.filter(isVisible);

  // A node's first state is not the result of a known change.
  const leftOut = quiet.filter((event) => !kept.has(event) && (event.isStopped || event.states[0] !== undefined));
  return { events: visible.length > MAX_UNFOLDED ? folded(events, mayFold) : visible, leftOut };
}

/** @param {NodeEvent} event */
export const isVisible = (event) =>
  !filter.hiddenNodes.has(event.node) &&
  !isSetUp(event) &&
  (event.k < 0 || !filter.hidden.has(filter.types[filter.typeOf[event.k]].name));

/** @param {NodeEvent} event */
export const isSetUp = ({ k, isStopped }) => k >= 0 && !isStopped && filter.isFolded(k);

/** @param {NodeEvent} event */
export const withVisibleChanges = (event) => ({ ...event, changes: withoutHidden(event.changes) });

/** @param {Difference[]} changes */
const withoutHidden = (changes) => changes.filter((change) => !filter.hiddenFields.has(fieldOf(change)));

/** @param {NodeEvent} event */
const isQuiet = ({ changes, status, start, isFailing }) => !changes.length && status === null && !start && !isFailing;

/**
 * A step that changes nothing can still be the wrong decision: a stale reply, or a request that is ignored.
 * @param {NodeEvent[]} quiet
 */
function worthShowing(quiet) {
  const isTelling = (/** @type {NodeEvent} */ { k, replies, isStopped, lateness }) =>
    replies.length || isStopped || lateness || (k >= 0 && (messages.all.answers[k] < 0 || isFromService(k)));
  const isEvidence = (/** @type {NodeEvent} */ { k, replies }) =>
    [k, ...replies].some((it) => report.evidence.includes(messages.all.operation[it]));

  const contentOf = (/** @type {NodeEvent} */ event) => {
    const { node, time, k, replies, isStopped } = event;

    // A node that is down misses everything, so one message of each type says enough.
    if (isStopped && isDown(node, time) && !isEvidence(event)) return `${node} ${messages.word("kind", k)}`;
    return JSON.stringify([
      node,
      isStopped,
      [k, requestOf(k), ...replies].map((it) => it >= 0 && messages.describe(it)),
    ]);
  };

  const firsts = [...Map.groupBy(quiet.filter(isTelling), contentOf).values()].map(([first]) => first);
  if (firsts.length <= MAX_QUIET) return firsts;

  const failure = report.table.failure?.time ?? report.end;
  const late = firsts.filter(({ lateness }) => lateness).slice(-LAST_QUIET);
  const last = firsts.filter(({ time, replies, isStopped }) => time <= failure && (replies.length || isStopped));

  const evidence = firsts.filter(isEvidence);
  return [...evidence, ...late, ...(evidence.length < LAST_QUIET ? last.slice(-LAST_QUIET) : [])];
}

/** @param {number} k */
const requestOf = (k) => messages.at(messages.all.answers[k]);

/** @param {number} k */
const isFromService = (k) => !messages.hasClient(k) && !report.nodes.includes(messages.word("src", k));

/**
 * Folds the repeated steps that a node makes between two others, and between two faults, into one, with their net changes.
 * @param {NodeEvent[]} events with the hidden ones, whose changes no fold may take for its own
 * @param {(event: NodeEvent) => boolean} mayFold
 */
function folded(events, mayFold) {
  const patternOf = (/** @type {NodeEvent} */ { k, timer, changes }) =>
    JSON.stringify([k < 0 ? timer : messages.word("kind", k), changes.map(({ path }) => path)]);
  const patterns = Map.groupBy(events, (event) => event.node + patternOf(event));
  const isRepeat = (/** @type {NodeEvent} */ event) =>
    mayFold(event) && !standsOut(event) && (patterns.get(event.node + patternOf(event))?.length ?? 0) >= MIN_REPEATS;

  /** @type {NodeEvent[][]} */
  const groups = [];
  /** @type {Map<string, NodeEvent[]>} The repeats of each node since its last other step. */
  const open = new Map();

  const bounds = report.table.bands.flatMap(({ time, until }) => [time, until ?? time]);
  bounds.sort((a, b) => b - a);

  for (const event of events) {
    while ((bounds.at(-1) ?? Infinity) <= event.time) {
      bounds.pop();
      open.clear();
    }

    if (!isVisible(event)) {
      if (event.changes.length) open.delete(event.node);
      continue;
    }

    const repeats = isRepeat(event) && open.get(event.node);
    if (repeats) repeats.push(event);
    else groups.push([event]);

    if (!isRepeat(event)) open.delete(event.node);
    else if (!repeats) open.set(event.node, groups[groups.length - 1]);
  }
  return groups.map(asOne).sort((a, b) => a.time - b.time);
}

/** @param {NodeEvent} event */
const standsOut = (event) =>
  isQuiet(event) ||
  event.isFailing ||
  event.lateness ||
  event.start ||
  event.status !== null ||
  [event.k, ...event.replies].some((k) => k >= 0 && messages.hasClient(k));

/**
 * @param {NodeEvent[]} repeats
 * @returns {NodeEvent}
 */
function asOne(repeats) {
  const [first, last] = [repeats[0], repeats[repeats.length - 1]];
  if (first === last) return first;

  const changes = withoutHidden(differences(first.states[0], last.states[1]));
  const net = new Set(changes.map(fieldOf));
  const changed = new Set(repeats.flatMap((step) => step.changes.map(fieldOf)));

  return { ...last, changes, replies: [], repeats, undone: [...changed].filter((field) => !net.has(field)) };
}
