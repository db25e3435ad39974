// What the table of changes tells: the steps of nodes with what they changed, and the messages that were stopped.

import { differences, fieldOf } from "./differences.js";
import { filter } from "./filter.js";
import { plain } from "./format.js";
import { messages } from "./messages.js";
import { labelOf, lastUntil, operationAt, report } from "./report.js";
import { statuses } from "./statuses.js";

/** @import { Difference } from "./differences.js" */

/** The number of events that changed nothing up to which all are shown, and the number of last ones that are shown of more. */
const MAX_QUIET = 24;
const LAST_QUIET = 8;
/** The number of events up to which nothing is folded, and the number of like steps from which they are repeats. */
const MAX_UNFOLDED = 20;
const MIN_REPEATS = 4;
/** A message is late if it takes this long, in µs, and so many times as long as most. */
const MIN_LATE = 20_000;
const LATE_FACTOR = 4;
/** The time that a sync takes at most, in µs. */
const MAX_SYNC = 20_000;

/**
 * A step of a node, several folded steps, or a message that did not reach the node.
 * @typedef {object} NodeEvent
 * @property {number} key the position of its step, or a negative number for a stopped message
 * @property {number} time
 * @property {string} node
 * @property {number} k the position of its message, or -1
 * @property {string} timer the name of its timer, if it is known
 * @property {(string | undefined)[]} states before and after
 * @property {Difference[]} changes
 * @property {number[]} replies the positions of the replies that it sent
 * @property {string} [status] if that has changed
 * @property {boolean} [isStopped]
 * @property {boolean} [isLate]
 * @property {boolean} [isFailing]
 * @property {NodeEvent[]} [repeats] the steps that it stands for
 * @property {string[]} [undone] the fields that those have changed, with no net change
 */

/** Returns all events in the order of time. */
export function allEvents() {
  const events = [...steps(), ...stoppedMessages()].sort((a, b) => a.time - b.time);

  addReplies(events);
  addStatuses(events);
  markLate(events);
  markFailure(events);
  return events;
}

/** @returns {NodeEvent[]} */
function steps() {
  const { steps, texts } = report.states;
  /** @type {Map<number, string>} */
  const last = new Map();
  const timers = new Map(report.timers);

  return steps.flatMap(([time, position, id, text], number) => {
    const states = [last.get(position), texts[text]];
    last.set(position, texts[text]);

    const k = messages.at(id);
    if (time < 0) return [];

    const timer = plain(timers.get(number) ?? (id < 0 ? "a timer" : "a message"));
    const changes = states[0] === undefined ? [] : differences(states[0], states[1]);
    return [{ key: number, time, node: report.nodes[position], k, timer, states, changes, replies: [] }];
  });
}

/** @param {number} k */
export const isRestart = (k) => k >= 0 && messages.word("kind", k) === "init" && messages.all.sent[k] > 0;

/** @returns {NodeEvent[]} */
function stoppedMessages() {
  // A service has no column.
  const nodeOf = (/** @type {number} */ k) =>
    [messages.word("dest", k), messages.word("src", k)].find((name) => report.nodes.includes(name)) ?? "";
  const start = report.states.steps[0][0];

  return messages
    .where((k) => messages.isStopped(k) && nodeOf(k) !== "" && messages.arrival(k) >= start)
    .map((k) => {
      const event = { key: -1 - k, time: messages.arrival(k), node: nodeOf(k), k, timer: "" };
      return { ...event, states: [], changes: [], replies: [], isStopped: true };
    });
}

/**
 * Returns a function that finds the last step of a node until a time.
 * @param {NodeEvent[]} events
 */
function finderOfSteps(events) {
  const byNode = Map.groupBy(
    events.filter(({ isStopped }) => !isStopped),
    ({ node }) => node,
  );

  return (/** @type {string} */ node, /** @type {number} */ at) => {
    const own = byNode.get(node) ?? [];
    return /** @type {NodeEvent | undefined} */ (own[lastUntil(own, ({ time }) => time, at)]);
  };
}

/** @param {NodeEvent[]} events */
function addReplies(events) {
  const { answers, handled, id, sent } = messages.all;
  const stepAt = finderOfSteps(events);
  const changeAt = finderOfSteps(events.filter(({ changes }) => changes.length));
  const byMessage = new Map(events.filter(({ k, isStopped }) => k >= 0 && !isStopped).map((it) => [id[it.k], it]));

  for (const k of messages.where((k) => answers[k] >= 0 && !filter.setUp[k])) {
    const sender = messages.word("src", k);
    const ofMessage = byMessage.get(handled[k]);
    const step = ofMessage?.node === sender && ofMessage.time === sent[k] ? ofMessage : stepAt(sender, sent[k]);

    // A reply that waits for a sync is sent in a step of its own, shortly after its request has made a change.
    const change = changeAt(sender, sent[k]);
    const isAsked = change && change.k >= 0 && id[change.k] === answers[k] && sent[k] - change.time <= MAX_SYNC;

    // States may have been recorded for only a part of the run. Both times were rounded to µs.
    const isThen = step && sent[k] - step.time <= 1;
    if (isAsked && (!isThen || step.k < 0)) change.replies.push(k);
    else if (isThen) step.replies.push(k);
  }
}

/** @param {NodeEvent[]} events */
function addStatuses(events) {
  const stepAt = finderOfSteps(events);

  for (const [node, changes] of statuses.byNode) {
    for (const { time, status } of changes.slice(1)) {
      const step = stepAt(node, time);

      // States may have been recorded for only a part of the run.
      if (step && time - step.time <= MAX_SYNC) step.status = status;
    }
  }
}

/** @param {NodeEvent[]} events */
function markLate(events) {
  const delayOf = (/** @type {NodeEvent} */ { time, k }) => time - messages.all.sent[k];
  const received = events.filter(({ k, isStopped }) => k >= 0 && !isStopped);

  const delays = received.filter(({ k }) => !messages.hasClient(k)).map(delayOf);
  const usual = delays.sort((a, b) => a - b)[delays.length >> 2] ?? 0;
  for (const event of received) event.isLate = delayOf(event) > Math.max(MIN_LATE, LATE_FACTOR * usual);
}

/** Returns when the failure shows. An operation shows it by its reply. */
export function timeOfFailure() {
  const { target, time = report.end } = report.story.at(-1) ?? {};
  return (target?.kind === "operation" && operationAt(target.id)?.completed) || time;
}

/**
 * Marks the step after which a property failed, or that sent the reply which a checker rejects.
 * @param {NodeEvent[]} events
 */
function markFailure(events) {
  const { target, time } = report.story.at(-1) ?? {};
  if (!target || time === undefined || report.verdict !== "invalid") return;

  const isRejected = (/** @type {number} */ k) =>
    target.kind === "operation" && messages.hasClient(k) && messages.all.operation[k] === target.id;
  // Both times were rounded to µs.
  const isThen = (/** @type {NodeEvent} */ event) =>
    Math.abs(event.time - time) <= 1 && (target.kind === "node" ? event.node === target.id : event.changes.length > 0);

  const failing = events.findLast(({ replies }) => replies.some(isRejected)) ?? events.findLast(isThen);
  if (failing && !failing.isStopped) failing.isFailing = true;
}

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
export const isSetUp = ({ k, isStopped }) => k >= 0 && !isStopped && filter.isFolded(k) && !isRestart(k);

/** @param {NodeEvent} event */
export const withVisibleChanges = (event) => ({ ...event, changes: withoutHidden(event.changes) });

/** @param {Difference[]} changes */
const withoutHidden = (changes) => changes.filter((change) => !filter.hiddenFields.has(fieldOf(change)));

/** @param {NodeEvent} event */
const isQuiet = ({ changes, status, isFailing }) => !changes.length && status === undefined && !isFailing;

/**
 * A step that changes nothing can still be the wrong decision: a stale reply, or a request that is ignored.
 * @param {NodeEvent[]} quiet
 */
function worthShowing(quiet) {
  const isTelling = (/** @type {NodeEvent} */ { k, replies, isStopped, isLate }) =>
    replies.length || isStopped || isLate || (k >= 0 && (messages.all.answers[k] < 0 || isFromService(k)));
  const contentOf = (/** @type {NodeEvent} */ { node, k, replies, isStopped }) =>
    JSON.stringify([node, isStopped, [k, requestOf(k), ...replies].map((it) => it >= 0 && messages.describe(it))]);

  const firsts = [...Map.groupBy(quiet.filter(isTelling), contentOf).values()].map(([first]) => first);
  if (firsts.length <= MAX_QUIET) return firsts;

  const failure = timeOfFailure();
  const isEvidence = (/** @type {NodeEvent} */ { k, replies }) =>
    [k, ...replies].some((it) => report.evidence.includes(messages.all.operation[it]));
  const late = firsts.filter(({ isLate }) => isLate).slice(-LAST_QUIET);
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

  const bounds = faultsWithRows().flatMap(({ start, end }) => [start, end ?? start]);
  bounds.push(report.recovery ?? Infinity);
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

/** A lost or a late message shows at that message. */
export const faultsWithRows = () => report.faults.filter((fault) => labelOf(fault).kind !== "message");

/** @param {NodeEvent} event */
const standsOut = (event) =>
  isQuiet(event) ||
  event.isFailing ||
  event.isLate ||
  event.status !== undefined ||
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
