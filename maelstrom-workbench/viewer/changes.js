// The table of changes, on which a failure opens: a column for each node, and a row for each step that changed something.

import { finalLines, hasFieldWith, linesOf, lineWith, waitingLines } from "./change_cells.js";
import { allEvents, isSetUp, isVisible, shownEvents, withVisibleChanges } from "./change_events.js";
import { buttons, goTo, keyOf, moveFocus, placeOf, setStop } from "./change_places.js";
import { fieldOf } from "./differences.js";
import { by, inputOf, make, mark, prose } from "./dom.js";
import { filter } from "./filter.js";
import { clock, cut, plural, withoutEscapes } from "./format.js";
import { messages } from "./messages.js";
import { isDown, labelOf, report } from "./report.js";
import { selection } from "./selection.js";

/** @import { NodeEvent } from "./change_events.js" */
/** @import { Place } from "./change_places.js" */
/** @import { Band, Fault } from "./types.js" */

/** The number of rows that are shown at first, and that each click on "earlier rows" adds. */
const ROWS_AT_ONCE = 300;
/** The number of rows that there are at least above the reader's place. */
const ROWS_ABOVE = 30;
/** The time within which steps of different nodes may share a row, in µs. */
const SHARED_TIME = 20_000;
/** The length of a text across all columns, and the number of fields that can be hidden. */
const MAX_BAND = 400;
const MAX_FIELDS = 60;

/**
 * A row has the events of some nodes, or a text across all columns.
 * @typedef {{ time: number, events: Map<string, NodeEvent>, text?: string, className?: string }} Row
 */

/** @typedef {{ place: Place | undefined, unfolded: number[], maxRows: number }} SavedTable what a reload restores */

/** Whether the report can have the table. The step debugger lists its own steps. */
export const hasChanges = () => report.states.steps.length > 0 && !report.by_hand;

export class Changes {
  constructor() {
    /** @type {NodeEvent[]} */
    this.events = [];
    /** @type {string[]} Those that change in any step. */
    this.fields = [];
    /** @type {Partial<SavedTable>} */
    const saved = history.state?.table ?? {};
    /** @type {Set<number>} The keys of the steps that the reader has unfolded. */
    this.unfolded = new Set(saved.unfolded);
    this.maxRows = saved.maxRows ?? ROWS_AT_ONCE;
    this.isOpen = false;
    this.isStale = true;
    /** @type {Place | undefined} Where the reader has left the table. */
    this.place = saved.place;
    /** @type {{ query: RegExp | null, steps: { event: NodeEvent, line: string }[] }} The search, and the steps that match it. */
    this.found = { query: null, steps: [] };

    /** @type {Map<string, string>} The last state of each node. */
    this.states = new Map(
      report.states.steps.map(([, node, , text]) => [report.nodes[node], report.states.texts[text]]),
    );
    this.nodes = report.nodes.filter((node) => this.states.has(node));

    filter.listeners.push(() => {
      this.isStale = true;
      if (this.isOpen) this.fill(placeOf());
    });
    by("changes").addEventListener("scrollend", () => this.save());
    by("changes").addEventListener("keydown", moveFocus);
    by("changes").addEventListener("focusin", ({ target }) => target instanceof HTMLButtonElement && setStop(target));
  }

  /** Compares the states when that is first needed, since it takes time. */
  read() {
    if (this.events.length) return;

    this.events = allEvents();
    const changes = this.events.flatMap((event) => (isSetUp(event) ? [] : event.changes));
    this.fields = [...new Set(changes.map(fieldOf))];
  }

  /** Shows the table where it was left, or at first at the failure. */
  show() {
    if (this.isOpen) return;
    this.isOpen = true;

    const isFirst = !by("changes").firstChild;
    this.read();
    if (isFirst) this.addSwitches();

    if (this.isStale) this.fill(this.place);
    else if (this.place) goTo(this.place);
    if (isFirst && !this.place) this.scrollToFailure();
  }

  /** Saves the reader's place in the browser's history, where a reload finds it. */
  save() {
    if (!this.isOpen) return;

    /** @type {SavedTable} */
    const table = { place: placeOf(), unfolded: [...this.unfolded], maxRows: this.maxRows };
    history.replaceState({ table }, "");
  }

  /** Notes the reader's place, which a hidden element does not keep. */
  leave() {
    if (this.isOpen) this.place = placeOf();
    this.isOpen = false;
  }

  /** Shows the end of the table, unless the failure is then out of view. */
  scrollToFailure() {
    const frame = by("changes");
    frame.scrollTop = frame.scrollHeight;

    const failure = frame.querySelector(".failing") ?? frame.querySelector(".failure");
    if (!failure) return;

    const [outer, inner] = [frame, failure].map((it) => it.getBoundingClientRect());
    frame.scrollTop -= Math.max(outer.top + outer.height / 2 - inner.top, 0);
    if (failure.matches(".failing")) frame.scrollLeft += Math.max(inner.right - outer.left - frame.clientWidth, 0);
  }

  /**
   * Finds the steps that match a search in a change, a status or a timer, and marks the matches in the table.
   * @param {RegExp | null} query
   */
  find(query) {
    if (!query && !this.found.query) return;
    this.read();

    const steps = this.events.filter(isVisible).flatMap((event) => {
      const line = query && lineWith(withVisibleChanges(event), query);
      return line ? [{ event, line }] : [];
    });
    this.found = { query, steps };
    this.markFound();
  }

  /**
   * Returns the nodes whose last states match a search, which may be in a field that never changes.
   * @param {RegExp} query
   */
  lastStatesWith(query) {
    return this.nodes.filter(
      (node) => !filter.hiddenNodes.has(node) && hasFieldWith(this.states.get(node) ?? "", query),
    );
  }

  markFound() {
    const keys = new Set(this.found.steps.map(({ event }) => event.key));
    for (const line of by("changes").querySelectorAll(".line, .fault, .phase, .failure")) mark(line, this.found.query);

    for (const button of buttons()) {
      const isFound = keyOf.get(button)?.steps.some((key) => keys.has(key));
      button.classList.toggle("found", isFound || button.querySelector("mark") !== null);
    }
  }

  /**
   * Unfolds a step, and moves the view and the focus to it.
   * @param {NodeEvent} event
   */
  reveal({ key, time }) {
    this.unfolded.add(key);
    this.fill({ steps: [key], time, top: by("changes").clientHeight / 3, hasFocus: true });
  }

  /**
   * Unfolds repeated steps, or finds a single one in the diagram.
   * @param {NodeEvent} event
   */
  open({ key, node, k, time, isStopped, repeats }) {
    if (repeats) {
      for (const step of repeats) this.unfolded.add(step.key);
      return this.fill(placeOf());
    }

    const step = isStopped ? {} : { step: key };
    selection.select(
      k < 0 ? { kind: "node", id: node, time, ...step } : { kind: "message", id: messages.all.id[k], ...step },
    );
  }

  addSwitches() {
    const types = filter.types.filter(({ count }) => count).map(({ name }) => name);
    const groups = /** @type {const} */ ([
      ["Fields", this.fields.slice(0, MAX_FIELDS), () => filter.hiddenFields],
      ["Nodes", this.nodes, () => filter.hiddenNodes],
      ["Messages", types, () => filter.hidden],
    ]);

    for (const [title, names, hidden] of groups) {
      const boxes = names.map((name) => switchOf(name, hidden));
      by("switches").append(make("fieldset", {}, make("legend", {}, title), ...boxes));
    }

    by("fold").addEventListener("change", () => {
      filter.foldsRepeats = inputOf("fold").checked;
      this.unfolded.clear();
      filter.set(filter.hidden, filter.showsSetUp);
    });
  }

  /** @param {Place | undefined} place what is to stay in view */
  fill(place) {
    this.isStale = false;
    const nodes = this.nodes.filter((node) => !filter.hiddenNodes.has(node));
    const { events, leftOut } = shownEvents(this.events, ({ key }) => filter.foldsRepeats && !this.unfolded.has(key));
    const rows = rowsOf(events);

    // The last rows are those up to the failure, however much follows it.
    const failure = rows.findIndex(({ className }) => className === "failure");
    const end = failure < 0 ? rows.length : failure;
    const ofPlace = place ? rows.findLastIndex(({ time }) => time <= place.time) : end;
    const first = Math.max(Math.min(end - this.maxRows, ofPlace - ROWS_ABOVE), 0);
    const body = rows.slice(first).map((row) => rowElement(row, nodes, (event) => this.open(event)));
    if (first) body.unshift(this.earlierRows(first, end - first, nodes));

    const head = make("tr", {}, make("td"), ...nodes.map((node) => make("th", { scope: "col" }, node)));
    const parts = [make("thead", {}, head), make("tbody", {}, ...body), make("tfoot", {}, ...this.lastRows(nodes))];
    by("changes").replaceChildren(make("table", { style: `--columns: ${nodes.length}` }, ...parts));
    by("changes-note").textContent = noteOf(leftOut);
    inputOf("fold").checked = filter.foldsRepeats;

    this.markFound();
    setStop(by("changes").querySelector("button.failing") ?? buttons().at(-1));
    if (!place) return;

    goTo(place);
    this.save();
  }

  /**
   * @param {number} count
   * @param {number} shown the number of rows between them and the failure
   * @param {string[]} nodes
   */
  earlierRows(count, shown, nodes) {
    const onclick = () => {
      this.maxRows = shown + ROWS_AT_ONCE;
      this.fill(undefined);
      by("changes").querySelector("button")?.focus();
    };

    const button = make(
      "button",
      { type: "button", className: "link", tabIndex: -1, onclick },
      plural(count, "earlier row"),
    );
    return make("tr", {}, make("td"), make("td", { colSpan: nodes.length }, button));
  }

  /** @param {string[]} nodes */
  lastRows(nodes) {
    const row = (/** @type {string} */ title, /** @type {Node[][]} */ cells) =>
      make("tr", {}, make("th", { scope: "row" }, title), ...cells.map((lines) => make("td", {}, ...lines)));

    // What was sent in the last step has had no chance to arrive.
    const end = lastTime();
    const waiting = filter.shown(messages.where((k) => messages.isInFlight(k) && messages.all.sent[k] < end));
    const inboxes = nodes.map((node) => waitingLines(waiting.filter((k) => messages.word("dest", k) === node)));

    const until = endsEarly() ? end : report.end;
    const states = nodes.map((node) => (isDown(node, until) ? undefined : this.states.get(node)));
    const finals = finalLines(states, this.fields).map((lines, k) => [...absenceOf(nodes[k], until), ...lines]);

    return [
      ...(inboxes.some((lines) => lines.length) ? [row("still in flight", inboxes)] : []),
      row(endsEarly() ? `at ${clock(until)}` : "at the end", finals),
    ];
  }
}

const lastTime = () => report.states.steps[report.states.steps.length - 1][0];

/** Whether nodes have made steps after the last recorded state. Both times were rounded to µs. */
function endsEarly() {
  const isLater = (/** @type {number} */ time) => time > lastTime() + 1;
  const isStep = (/** @type {number} */ k) => messages.isReceived(k) && report.nodes.includes(messages.word("dest", k));

  const later = messages.where((k) => isStep(k) && isLater(messages.arrival(k)));
  return later.length > 0 || report.statuses.some(({ time }) => isLater(time));
}

/**
 * Says why a node is not running at a time after its last recorded step, if it is not.
 * @param {string} node
 * @param {number} time
 */
function absenceOf(node, time) {
  const [lastStep] = report.states.steps.findLast((step) => report.nodes[step[1]] === node) ?? [0];
  const isLater = (/** @type {Fault} */ fault) => fault.node === node && fault.start > lastStep && fault.start <= time;

  const change = report.faults.findLast((fault) => isLater(fault) && labelOf(fault).kind === "change");
  const text = isDown(node, time) ? "down" : change?.what;
  return text ? [make("b", { className: "line lost" }, ...prose(text))] : [];
}

/**
 * Creates the box that shows or hides a field, a node or a type of message.
 * @param {string} name
 * @param {() => Set<string>} hidden
 */
function switchOf(name, hidden) {
  const onchange = () => {
    if (!hidden().delete(name)) hidden().add(name);
    filter.set(filter.hidden, filter.showsSetUp);
  };

  const box = make("input", { type: "checkbox", checked: !hidden().has(name), onchange });
  filter.listeners.push(() => {
    box.checked = !hidden().has(name);
  });
  return make("label", {}, box, ` ${cut(name, 40)}`);
}

/**
 * Says all that the table lacks.
 * @param {NodeEvent[]} leftOut the events that changed nothing
 */
function noteOf(leftOut) {
  const hidden = [...filter.hiddenFields, ...filter.hiddenNodes, ...filter.hidden];
  const [start] = report.states.steps[0];
  const stopped = leftOut.filter(({ isStopped }) => isStopped).length;
  const counts = [
    ...(leftOut.length > stopped ? [`${plural(leftOut.length - stopped, "step")} without a change`] : []),
    ...(stopped ? [`${plural(stopped, "message")} that did not arrive`] : []),
  ];

  return [
    hidden.length ? `Hidden: ${hidden.join(", ")}.` : "",
    counts.length ? `Left out: ${counts.join(", and ")}.` : "",
    start > 0 ? `No states were recorded before ${clock(start)}.` : "",
    endsEarly() ? `No states were recorded after ${clock(lastTime())}.` : "",
    report.states.texts.some((text) => /… \d+ more[,\]} ]|…$/.test(text))
      ? "Long collections are abridged: of many changes in one step, only the first and the last are shown."
      : "",
  ].join(" ");
}

/**
 * Returns the rows of the events, with those of the faults and of the failure between them.
 * @param {NodeEvent[]} events
 */
function rowsOf(events) {
  const singles = events.map((event) => ({ time: event.time, events: new Map([[event.node, event]]) }));
  /** @type {Row[]} */
  const rows = [];

  const { bands, failure } = report.table;
  for (const row of [...bands.map(bandRow), ...singles, ...(failure ? [bandRow(failure)] : [])].sort(
    (a, b) => a.time - b.time,
  )) {
    const [event] = row.events.values();
    const last = rows.at(-1);

    if (event && last && canJoin(event, last)) last.events.set(event.node, event);
    else rows.push(row);
  }
  return rows;
}

/**
 * Steps of different nodes share a row, unless one may have led to the other.
 * @param {NodeEvent} event
 * @param {Row} row
 */
function canJoin(event, row) {
  if (row.text !== undefined || row.events.has(event.node) || event.isFailing) return false;
  if (event.repeats && [...row.events.values()].every(({ repeats }) => repeats)) return true;

  const isCaused = event.k >= 0 && messages.all.sent[event.k] >= row.time;
  return !isCaused && event.time - row.time <= SHARED_TIME;
}

/**
 * @param {Band} band
 * @returns {Row}
 */
function bandRow({ time, until, text, kind }) {
  const end = until === null ? "" : `, until ${clock(until)}`;
  return { time, events: new Map(), text: cut(withoutEscapes(text), MAX_BAND) + end, className: kind };
}

/**
 * @param {Row} row
 * @param {string[]} nodes
 * @param {(event: NodeEvent) => void} open
 */
function rowElement({ time, events, text, className = "" }, nodes, open) {
  const when = make("th", { scope: "row" }, clock(time));
  if (text !== undefined) {
    const button = buttonOf(className, () => selection.select({ kind: "time", time }), prose(text));
    keyOf.set(button, { steps: [], time, text });
    return make("tr", {}, when, make("td", { colSpan: nodes.length }, button));
  }

  const cellOf = (/** @type {NodeEvent} */ event) => {
    const className = event.isFailing ? "step failing" : event.isStopped ? "stopped" : "step";
    const button = buttonOf(className, () => open(event), linesOf(event, time));
    keyOf.set(button, { steps: (event.repeats ?? [event]).map(({ key }) => key), time: event.time });
    return button;
  };
  const cells = nodes.map((node) => events.get(node)).map((event) => make("td", {}, ...(event ? [cellOf(event)] : [])));
  return make("tr", {}, when, ...cells);
}

/**
 * @param {string} className
 * @param {() => void} act
 * @param {(Node | string)[]} content
 */
function buttonOf(className, act, content) {
  // Not every browser gives a button the focus when it is clicked.
  const onclick = () => {
    button.focus({ preventScroll: true });
    setStop(button);
    act();
  };

  const button = make("button", { type: "button", className, tabIndex: -1, onclick }, ...content);
  return button;
}
