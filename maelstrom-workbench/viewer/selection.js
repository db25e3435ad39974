// What is selected, which messages belong to it, and the address of the view.

import { make, prose } from "./dom.js";
import { filter } from "./filter.js";
import { messages } from "./messages.js";
import { operationAt, report } from "./report.js";
import { storyFolds } from "./story.js";
import { time } from "./time.js";

/** @import { Selected, Span, Step } from "./types.js" */

/** The delay until a movement of the time axis is in the address, in ms. */
const SETTLED = 300;

export const selection = {
  /** @type {Selected | null} */
  item: null,
  /** The open tab. */
  tab: "diagram",
  /** The text in the search box. */
  searched: "",
  /** @type {Set<number> | null} The messages that belong to the selection, or match the search. */
  related: null,
  /** @type {(() => void)[]} Called when the item, the tab or the search has changed. */
  listeners: [],
  timer: 0,

  /**
   * Selects an item, and moves the visible time to it. The table of changes gives way to the diagram.
   * @param {Selected | null} item
   */
  select(item) {
    this.leave();
    const isFromTable = item && this.tab === "changes";
    if (isFromTable) this.tab = "diagram";
    if (item?.kind === "message" && messages.at(item.id) >= 0) filter.reveal(messages.at(item.id));
    this.set(item);
    const span = spanOf(item);
    if (span) time.reveal(...span);
    if (span && isFromTable && item.kind === "message") time.zoomTo(...span);
    this.push();
  },

  /** @param {string} tab */
  open(tab) {
    this.leave();
    this.tab = tab;
    this.changed();
    this.push();
  },

  /**
   * Shows the results for a text in place of the selected item. Typing adds no entry to the history.
   * @param {string} text
   */
  search(text) {
    this.searched = text;
    this.set(null);
    this.leave();
  },

  /** Ends the search, and selects nothing. */
  clear() {
    this.leave();
    this.searched = "";
    this.set(null);
    this.push();
  },

  /** @param {Selected | null} item */
  set(item) {
    this.item = item;
    this.related = item && relatedTo(item);
    this.changed();
  },

  changed() {
    for (const listener of this.listeners) listener();
    time.changed();
  },

  /** Returns the part of the address that leads to this view. */
  address() {
    const address = new URLSearchParams({ from: String(Math.round(time.start)), to: String(Math.round(time.end)) });
    if (this.tab !== "diagram") address.set("tab", this.tab);
    if (time.isEven) address.set("even", "1");
    if (time.folds.length) address.set("folded", "1");
    if (filter.showsSetUp) address.set("set-up", "1");
    for (const name of filter.hidden) address.append("hide", name);
    for (const name of filter.hiddenFields) address.append("hide-field", name);
    for (const name of filter.hiddenNodes) address.append("hide-node", name);
    if (!filter.foldsRepeats) address.set("repeats", "1");
    if (this.searched) address.set("search", this.searched);
    if (this.item) address.set("select", JSON.stringify(this.item));
    return `#${address}`;
  },

  /** Keeps the present view in the history. */
  leave() {
    history.replaceState(history.state, "", this.address());
  },

  /** Adds the present view to the history, unless it is the last one there. */
  push() {
    if (this.address() !== location.hash) history.pushState(history.state, "", this.address());
  },

  /** Restores the view of the address. Returns whether there is one. */
  restore() {
    const address = new URLSearchParams(location.hash.slice(1));
    if (!address.has("from")) return false;
    filter.hiddenFields = new Set(address.getAll("hide-field"));
    filter.hiddenNodes = new Set(address.getAll("hide-node"));
    filter.foldsRepeats = !address.has("repeats");
    this.searched = address.get("search") ?? "";
    filter.set(address.getAll("hide"), address.has("set-up"));
    time.setEven(address.has("even"));
    this.tab = address.get("tab") ?? "diagram";
    time.show(Number(address.get("from")), Number(address.get("to")), address.has("folded") ? storyFolds() : []);
    try {
      this.set(JSON.parse(address.get("select") ?? "null"));
    } catch {
      this.set(null);
    }
    return true;
  },

  /** Keeps the address up to date, and follows the browser's back and forward. */
  watch() {
    addEventListener("popstate", () => this.restore());
    // The filter also changes in the middle of `select` and `restore`, whose views are complete only afterwards.
    filter.listeners.push(() => queueMicrotask(() => this.leave()));
    time.listeners.push(() => {
      clearTimeout(this.timer);
      this.timer = setTimeout(() => this.leave(), SETTLED);
    });
  },
};

/**
 * Creates a button that looks like a link, and selects an item.
 * @param {string} text
 * @param {Selected | null} item
 */
export const link = (text, item) =>
  make("button", { type: "button", className: "link", onclick: () => selection.select(item) }, ...prose(text));

/**
 * @param {Selected | null} item
 * @returns {Span | null}
 */
export function spanOf(item) {
  if (!item) return null;
  if (item.kind === "node" || item.kind === "time") return [item.time, item.time];
  if (item.kind === "message") {
    const k = messages.at(item.id);
    // The step may have received a later copy.
    return k < 0 ? null : [messages.all.sent[k], report.states.steps[item.step ?? -1]?.[0] ?? messages.arrival(k)];
  }
  if (item.kind === "operation") {
    const operation = operationAt(item.id);
    return operation ? [operation.invoked, operation.completed ?? operation.invoked] : null;
  }
  const value = propagationOf(item.id);
  return value
    ? [value.added, Math.max(value.added, ...value.reached.map(([, at]) => at).filter((at) => at < value.added + 5e6))]
    : null;
}

/** @param {number} value */
export const propagationOf = (value) => report.propagation?.values.find((it) => it.value === value);

/** @param {Selected} item */
function relatedTo(item) {
  if (item.kind === "node" || item.kind === "time") return null;
  if (item.kind === "message") return messages.at(item.id) < 0 ? new Set() : messages.chain(messages.at(item.id));
  const own = item.kind === "operation" ? messages.where((k) => messages.all.operation[k] === item.id) : [];
  const { propagation } = report;
  const value = propagation?.values.find((it) => (item.kind === "value" ? it.value : it.operation) === item.id);
  if (!propagation || !value) return new Set(own);
  // Messages that timers sent belong to no operation, but they may have its value.
  const ids = [...value.reached.map(([, , id]) => id), ...value.carried];
  const { trace } = propagation;
  const stopped = trace && propagation.values[trace.value] === value ? trace.stopped.map(([id]) => id) : [];
  return new Set([...own, ...[...ids, ...stopped].map((id) => messages.at(id)).filter((k) => k >= 0)]);
}

/**
 * @param {Pick<Step, "target" | "time">} step
 * @returns {Selected}
 */
export function selectionOf({ target, time }) {
  // A long run's report may lack the message or the operation.
  const item = target.kind === "run" ? null : { ...target, time };
  return item && spanOf(item) ? item : { kind: "time", time };
}
