// The view in which a report opens: the steps that led to the failure, with the long times between them folded.

import { messages } from "./messages.js";
import { operationAt, report } from "./report.js";
import { time } from "./time.js";

/** @import { Fold, Span, Step, View } from "./types.js" */

/** The number of messages up to which events are spread evenly at first. An operation counts as two. */
const MAX_EVEN = 150;
/** The shortest time that is shown around the steps, with folds and without, in µs. */
const MIN_FOLDED_VIEW = 4_000;
const MIN_VIEW = 20_000;
/** The shortest time that is folded between steps, and within one, such as the wait for a reply, in µs. */
const MIN_FOLD = 50_000;
const MIN_FOLD_IN_STEP = 1e6;
/** A time is folded if it is so many times as long as all that is not. */
const FOLD_FACTOR = 4;
/** The room beside the steps, for each fold, and for all folds, as parts of what is not folded. */
const MARGIN = 0.12;
const FOLD_WIDTH = 0.12;
const ALL_FOLDS_WIDTH = 0.5;
/** The number of messages before the failure of a node that are shown. It is noticed late, so the last may not be its cause. */
const LAST_RECEIVED = 5;
/** The number of steps up to which a story is shown whole, and the number of last steps that are shown of a longer one. */
const MAX_WHOLE_STORY = 12;
const LAST_STEPS = 9;
/** The shortest time that is folded in a long story, in µs. Its steps are mostly faults, and the protocol acts between them. */
const MIN_FOLD_IN_LONG_STORY = 5e6;

/** Returns the steps that have numbers. Of a long story, these are its end and the evidence of the failure. */
export function numberedSteps() {
  const { story } = report;
  if (!isLongStory()) return story;

  // The run may have gone on after its failure, which is the last step. Steps at one time stay together.
  const { time: end } = story[story.length - 1];
  const start = story.filter((step) => step.time <= end).at(-LAST_STEPS)?.time ?? -Infinity;
  return story.filter((step) => (start <= step.time && step.time <= end) || isEvidence(step));
}

const isLongStory = () => report.story.length > MAX_WHOLE_STORY && !report.by_hand;

/**
 * Whether a step is an operation that shows the failure, or a stopped message with the lost value.
 * @param {Step} step
 */
function isEvidence({ target }) {
  const stopped = report.propagation?.trace?.stopped ?? [];
  if (target.kind === "operation") return report.evidence.includes(target.id);
  return target.kind === "message" && stopped.some(([id]) => id === target.id);
}

/** Shows the numbered steps. A short run, and one without a story, is shown whole. */
export function showStory() {
  const isShort = Math.max(messages.count, 2 * report.operations.length) <= MAX_EVEN;
  const hasCopies = messages.copies({ start: time.first, end: time.last }).length > 0;

  // On an even axis, a late copy would not look late.
  time.setEven(isShort && (!hasCopies || Boolean(report.by_hand)));
  if (time.isEven || report.by_hand || !report.story.length) return time.show(time.first, time.last);

  const { start, end, folds } = storyView();
  time.show(start, end, folds);
}

/** Returns the folds of the view that has the numbered steps. */
export const storyFolds = () => (report.story.length ? storyView().folds : []);

const storyView = () => viewOf(numberedSteps().flatMap(spansOf));

/** Returns the times of all steps, and of the messages that are needed to understand them. */
export const storySpans = () => report.story.flatMap(spansOf);

/**
 * @param {Step} step
 * @returns {Span[]}
 */
function spansOf(step) {
  const { sent } = messages.all;
  const operation = step.target.kind === "operation" && operationAt(step.target.id);
  // Both times were rounded to µs.
  const copies = messages.copies({ start: step.time - 1, end: step.time + 1 }).filter(({ k }) => k >= 0);

  return [
    [step.time, step.time],
    operation ? [operation.invoked, operation.completed ?? operation.invoked] : [step.time, step.time],
    ...copies.map(({ k, arrival }) => /** @type {Span} */ ([sent[k], arrival])),
    ...messagesOf(step).map((k) => /** @type {Span} */ ([sent[k], messages.arrival(k)])),
  ];
}

/**
 * Returns the message of a step, the requests and replies of its operation, or what its node received last before it failed.
 * @param {Step} step
 */
function messagesOf({ target, time: at }) {
  if (target.kind === "message") return [messages.at(target.id)].filter((k) => k >= 0);
  if (target.kind === "operation")
    return messages.where((k) => messages.all.operation[k] === target.id && messages.hasClient(k));
  if (target.kind !== "node" || !report.labels.failed_nodes.includes(target.id)) return [];

  const isBefore = (/** @type {number} */ k) => messages.isReceived(k) && messages.arrival(k) <= at;
  return messages.where((k) => messages.word("dest", k) === target.id && isBefore(k)).slice(-LAST_RECEIVED);
}

/**
 * Returns a view that has all these times, none of whose ends is in a fold.
 * @param {Span[]} spans at least one
 * @returns {View}
 */
function viewOf(spans) {
  const moments = [...new Set(spans.flat())].sort((a, b) => a - b);
  const [first, last] = [moments[0], moments[moments.length - 1]];
  const gaps = longGaps(moments, spans);

  const kept = last - first - gaps.reduce((sum, gap) => sum + lengthOf(gap), 0);
  const margins = 2 * (gaps.length + 1);
  const margin = Math.max(kept * MARGIN, ((gaps.length ? MIN_FOLDED_VIEW : MIN_VIEW) - kept) / margins);
  const width = (kept + margins * margin) * Math.min(FOLD_WIDTH, ALL_FOLDS_WIDTH / gaps.length);

  /** @type {Fold[]} */
  const folds = gaps.map(([from, to]) => ({ start: from + margin, end: to - margin, width }));
  return { start: first - margin, end: last + margin, folds };
}

/**
 * Returns the times between moments that would leave too little room for the others, in order.
 * @param {number[]} moments in order
 * @param {Span[]} spans
 */
function longGaps(moments, spans) {
  const isLong = (/** @type {Span} */ gap) => {
    if (isLongStory()) return lengthOf(gap) >= MIN_FOLD_IN_LONG_STORY;

    const isInStep = spans.some(([from, to]) => from <= gap[0] && gap[1] <= to);
    return lengthOf(gap) >= (isInStep ? MIN_FOLD_IN_STEP : MIN_FOLD);
  };
  const all = moments.slice(1).map((end, k) => /** @type {Span} */ ([moments[k], end]));
  const long = all.filter(isLong).sort((a, b) => lengthOf(b) - lengthOf(a));

  // Gaps of similar lengths are folded together, or not at all.
  let rest = moments[moments.length - 1] - moments[0];
  let count = 0;
  long.forEach((gap, k) => {
    rest -= lengthOf(gap);
    if (lengthOf(gap) > FOLD_FACTOR * Math.max(rest, MIN_VIEW)) count = k + 1;
  });
  return long.slice(0, count).sort(([a], [b]) => a - b);
}

/** @param {Span} span */
const lengthOf = ([from, to]) => to - from;
