// The panel beside the drawings: what led to the failure, or the details of what is selected.

import { by, heading, list, make, prose, section } from "./dom.js";
import { colours } from "./drawing.js";
import { clock, cut, duration, interval, plain, plural, withoutEscapes } from "./format.js";
import { logsOfFailed, whereIsLog } from "./logs.js";
import { messages } from "./messages.js";
import { clientOf, describeAt, endOf, nodeOf, operationAt, report } from "./report.js";
import { link, propagationOf, selection, selectionOf } from "./selection.js";
import { changedState, stepsAt } from "./states.js";
import { statuses } from "./statuses.js";
import { numberedSteps } from "./story.js";

/** @import { Selected, Step } from "./types.js" */

/** The number of messages in a list. */
const MAX_LISTED = 40;
/** The time around a node's step in which log lines are listed, in µs. */
const LOG_TIME = 50_000;

export function inspect() {
  const { item } = selection;
  const close = link(`✕ back to the ${selection.searched.trim() ? "results" : "overview"}`, null);
  by("inspector").replaceChildren(...(item ? [close, ...detailsOf(item)] : overview()));
}

/** @param {Selected} item */
function detailsOf(item) {
  if (item.kind === "node") return nodeDetails(item.id, item.time);
  if (item.kind === "time") return timeDetails(item.time);
  if (item.kind === "message") return messageDetails(item.id);
  return item.kind === "operation" ? operationDetails(item.id) : valueDetails(item.id);
}

/** @param {string} text */
const isHeadline = (text) =>
  text.toLowerCase() === report.headline.toLowerCase() || report.labels.same_as_headline.includes(text);

/** @param {string} text */
const isNoStep = (text) => report.story.every((step) => !text.includes(step.text));

/** @param {string} text */
const firstLine = (text) => text.split("\n", 1)[0];

/** @param {Step} step */
function stepItem(step) {
  const text = isHeadline(firstLine(step.text)) ? "the failure" : withoutEscapes(firstLine(step.text));
  // A step has the time at which it began. The operation that shows the failure also has that of its result.
  const begun = step.target.kind === "operation" ? operationAt(step.target.id)?.invoked : undefined;
  const when = make("span", { className: "when" }, ` ${interval(begun ?? step.time, step.time)}`);
  return make("li", {}, link(text, selectionOf(step)), when);
}

/** Lists the numbered steps. The others of a long story are folded, so that they do not push its end out of view. */
function storySteps() {
  const numbered = numberedSteps();
  if (!numbered.length) return [];

  const earlier = report.story.filter((step) => !numbered.includes(step));
  const summary = make("summary", {}, plural(earlier.length, "other step"));
  const folded = make("details", { id: "earlier" }, summary, make("ul", {}, ...earlier.map(stepItem)));

  const steps = make("ol", { className: "story" }, ...numbered.map(stepItem));
  return [heading("What led to it"), ...(earlier.length ? [folded] : []), steps];
}

function overview() {
  const suspects = (report.linearization_failure?.suspects ?? []).flatMap(({ index, failed }) => {
    const operation = operationAt(index);
    if (!operation || report.evidence.includes(index)) return [];
    const open = link(describeAt(operation), { kind: "operation", id: operation.index });
    return [make("span", {}, open, failed ? " (failed, but took effect?)" : "")];
  });

  // The picture of a cycle has all that its explanation says.
  const explanations = report.explanations.filter((text) => !isHeadline(text));
  const [first = "", ...others] = explanations;
  const isPictured = report.cycle && selection.tab === "anomaly";
  // The further lines of an explanation, such as a stack trace, would push the steps out of view.
  const [why, ...further] = isPictured ? [] : withoutEscapes(first).split("\n");
  return [
    ...(why ? [make("p", { id: "why" }, ...prose(why))] : []),
    ...(by("for-anomaly").hidden || selection.tab === "anomaly" ? [] : [linkToAnomaly()]),
    // A log tells why its node has failed, and has a limited height. The steps can fill the whole panel.
    ...logsOfFailed(),
    ...storySteps(),
    ...(further.length ? [heading("Details"), make("p", { id: "details" }, ...prose(further.join("\n")))] : []),
    ...section("These may be wrong instead", suspects),
    ...turningPoint(),
    ...section("Circumstances", others.filter(isNoStep)),
    ...section("Errors", report.errors),
    ...section("Warnings", report.warnings),
    ...section(report.file ? "History" : "Run", summary()),
  ];
}

function linkToAnomaly() {
  const text = report.cycle ? "See the cycle" : "See the legal order";
  return make("p", {}, make("button", { type: "button", onclick: () => selection.open("anomaly") }, text));
}

/** Returns the event at which failure became inevitable, and a curve of the chance of failure over the time. */
function turningPoint() {
  const { curve } = report.info.turning_point ?? {};
  if (!curve) return [];
  const canvas = make("canvas", { className: "chance", width: 640, height: 120 });
  const c = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
  c.strokeStyle = colours().lost;
  c.lineWidth = 4;
  const end = curve[curve.length - 1][0];
  for (const [at, chance] of curve) c.lineTo((at / end) * canvas.width, 4 + (canvas.height - 8) * (1 - chance));
  c.stroke();
  canvas.title = "the chance of failure, from 0 to 100 %, in the course of the run";
  const whole = report.info.shrunk ? "In the original run: " : "";
  return [heading("Turning point"), make("p", {}, ...prose(whole + report.turning_point)), canvas];
}

function summary() {
  const { operations, messages: ofMessages, bytes, propagation } = report.totals;
  return [operations, report.file ? null : ofMessages, bytes, propagation].filter((total) => total !== null);
}

/** @param {number} k */
export const linkTo = (k) => link(cut(messages.describe(k), 90), { kind: "message", id: messages.all.id[k] });

/**
 * @param {string} title
 * @param {number[]} found
 */
export function messageList(title, found) {
  const shown = found.slice(0, MAX_LISTED).map((k) => {
    const isStopped = messages.isStopped(k);
    const end = isStopped ? `✕ ${messages.outcome(k)}` : clock(messages.arrival(k));
    return make("span", { className: isStopped ? "lost" : "" }, linkTo(k), ` ${end}`);
  });
  const more = found.length > MAX_LISTED ? [`and ${found.length - MAX_LISTED} more`] : [];
  return section(title, [...shown, ...more]);
}

/** @param {number} id */
function messageDetails(id) {
  const k = messages.at(id);
  if (k < 0) return [make("p", {}, `Message ${id} is not in this report.`)];
  const { operation, sent } = messages.all;
  const own = operationAt(operation[k]);
  const [, body] = messages.all.bodies.find(([of]) => of === id) ?? [];
  const text = body && JSON.stringify(JSON.parse(body), null, 1).replace(/\n\s+(?=[\d\]])/g, " ");
  const parent = messages.parents[k];
  const cause = messages.isByTimer(k) ? "sent by a timer" : parent < 0 ? "" : "sent for ";
  const ledTo = messages.where((at) => messages.parents[at] === k);
  return [
    heading(cut(messages.describe(k), 60)),
    make("p", { className: messages.isStopped(k) ? "lost" : "" }, `${clock(sent[k])}, ${messages.outcome(k)}`),
    make("pre", {}, text || messages.word("text", k)),
    ...(cause ? [make("p", {}, cause, ...(parent < 0 ? [] : [linkTo(parent)]))] : []),
    ...(own
      ? [make("p", {}, "caused by ", link(`${own.f} at ${nodeOf(own)}`, { kind: "operation", id: own.index }))]
      : []),
    ...(messages.isReceived(k) ? stateAt(messages.word("dest", k), messages.arrival(k)) : []),
    ...messageList("Led to", ledTo),
  ];
}

/** @param {number} index */
function operationDetails(index) {
  const operation = operationAt(index);
  if (!operation) return [make("p", {}, `Operation ${index} is not in this report.`)];
  const { invoked, completed, f, value, outcome, result, error } = operation;
  const took = completed == null ? "never completed" : `${outcome} after ${duration(completed - invoked)}`;
  const added = report.propagation?.values.find((it) => it.operation === index);
  const own = messages.where((k) => messages.all.operation[k] === index);
  const stopped = own.filter((k) => messages.isStopped(k)).length;
  const content = [value === "null" ? "" : value, result == null ? "" : `→ ${result}`, plain(error ?? "")];
  return [
    heading(report.file ? f : `${f} at ${nodeOf(operation)}`),
    make("p", {}, `${clientOf(operation)}, ${clock(invoked)}, ${took}`),
    make("pre", {}, content.filter(Boolean).join("\n")),
    ...(added ? [make("p", {}, link(`propagation of ${added.value}`, { kind: "value", id: added.value }))] : []),
    ...stateAt(nodeOf(operation), endOf(operation)),
    ...messageList(`Caused ${plural(own.length, "message")}${stopped ? `, ${stopped} not delivered` : ""}`, own),
    ...(report.info.is_simulated || report.file
      ? []
      : ["Programs do not tell why they send a message, so other messages may belong to it."]),
  ];
}

/** @param {number} value */
function valueDetails(value) {
  const known = propagationOf(value);
  if (!known || !report.propagation) return [make("p", {}, `Value ${value} is not in this report.`)];
  const { participants } = report.propagation;
  const rows = participants.flatMap((name, place) => {
    const reached = known.reached.find(([participant]) => participant === place);
    // Most runs do not use services.
    if (!reached && !report.nodes.includes(name)) return [];
    const k = reached ? messages.at(reached[2]) : -1;
    const how = reached
      ? [`after ${duration(reached[1] - known.added)} `, k < 0 ? "(a read shows it)" : linkTo(k)]
      : ["never"];
    return make("span", { className: reached ? "" : "lost" }, make("b", {}, name), " ", ...how);
  });
  const adder = operationAt(known.operation);
  const stopped = [...(selection.related ?? [])].filter((k) => messages.isStopped(k));
  return [
    heading(`Propagation of ${value}`),
    make("p", {}, `added ${adder ? `at ${nodeOf(adder)} ` : ""}at ${clock(known.added)}`),
    list(rows),
    ...messageList("Not delivered", stopped),
  ];
}

/** @param {number} at */
function timeDetails(at) {
  // Both times were rounded to µs.
  const steps = report.story.filter(({ time }) => Math.abs(time - at) <= 1).map(({ text }) => withoutEscapes(text));
  const active = report.faults.filter(({ start, end }) => start <= at && at <= (end ?? Infinity));
  const faults = active.map(({ what, start, end }) => `${what} ${interval(start, end)}`);

  const nodes = report.nodes.map((name) => {
    const status = statuses.at(name, at);
    return link(status ? `${name}: ${status}` : name, { kind: "node", id: name, time: at });
  });
  return [heading(`At ${clock(at)}`), list(steps), ...section("Faults", faults), ...section("Nodes", nodes)];
}

/**
 * @param {string} name
 * @param {number} at
 */
function nodeDetails(name, at) {
  const logs = report.logs
    .filter((log) => log.node === name && Math.abs(log.time - at) < LOG_TIME)
    .map((log) => `${clock(log.time)} ${log.text}`);
  const faults = report.faults
    .filter((fault) => fault.node === name)
    .map(({ what, start, end }) => `${what} ${interval(start, end)}`);
  return [
    heading(`${name} at ${clock(at)}`),
    make("p", {}, statuses.at(name, at) ?? ""),
    ...stateAt(name, at),
    ...section("Log", logs),
    ...whereIsLog(name),
    ...section("Faults", faults),
  ];
}

/**
 * Shows the state of a node after its last step until a time, with what that step changed.
 * @param {string} name
 * @param {number} at
 */
function stateAt(name, at) {
  if (!report.nodes.includes(name)) return [];
  const [previous, last, next] = stepsAt(
    name,
    at,
    selection.item && "step" in selection.item ? selection.item.step : undefined,
  );
  const { steps } = report.states;
  if (last < 0) return selection.item?.kind === "node" ? [noStates()] : [];
  const [time, , message] = steps[last];
  const k = messages.at(message);
  const go = (/** @type {string} */ text, /** @type {number} */ step) => {
    const onclick = () => selection.select({ kind: "node", id: name, time: steps[step][0], step });
    return make("button", { type: "button", disabled: step < 0, onclick }, text);
  };
  return [
    heading(`State of ${name}`),
    make("p", {}, `after ${clock(time)}: `, k < 0 ? "a timer" : linkTo(k)),
    changedState(last, previous),
    make("p", {}, go("← step before", previous), " ", go("next step →", next)),
  ];
}

const noStates = () =>
  make(
    "p",
    { className: "hint" },
    report.states.steps.length
      ? "No state was recorded here: a long run has states only around its failure."
      : "States are recorded in simulations that fail, of nodes that implement Debug.",
  );
