// The states of all nodes side by side, at the cursor: the pointer over the diagram, or else the selection.

import { partsOf } from "./debug_text.js";
import { by, make } from "./dom.js";
import { TINTS } from "./drawing.js";
import { clock, cut } from "./format.js";
import { isDown, report } from "./report.js";
import { selection, spanOf } from "./selection.js";
import { columnsOf } from "./state_columns.js";
import { stepsAt } from "./states.js";
import { statuses, statusLabel } from "./statuses.js";

/** @import { Diagram } from "./diagram.js" */
/** @import { Cell, Column } from "./state_columns.js" */

/** The number of nodes up to which the table is open at first. */
const MAX_OPEN = 9;
const MAX_COLUMNS = 40;
/** Heights in pixels, the first as in the style sheet. */
const ROW_HEIGHT = 22;
const SCROLL_BAR = 12;

/** @typedef {{ name: string, status: string | undefined, state: string | undefined }} NodeAt */

export class StateTable {
  /** @param {Diagram} diagram */
  constructor({ plot, listeners }) {
    this.plot = plot;
    this.details = /** @type {HTMLDetailsElement} */ (by("states"));
    /** @type {number | null} The time at the pointer. */
    this.pointed = null;
    /** What the table shows, so that it is made again only if that changes. */
    this.shown = "";

    this.details.hidden = !report.states.steps.length;
    this.details.open = report.nodes.length <= MAX_OPEN;
    if (this.details.hidden) return;

    const point = (/** @type {number | null} */ at) => {
      this.pointed = at;
      this.update();
    };
    plot.canvas.addEventListener("pointermove", (event) => point(plot.us(plot.placeOf(event)[0])));
    plot.canvas.addEventListener("pointerleave", () => point(null));
    this.details.addEventListener("toggle", () => this.update());
    listeners.push(() => this.update());
    this.update();
  }

  /** Returns the time of the cursor, within that in which states were recorded. */
  cursor() {
    const { steps } = report.states;
    const ofFailure = report.by_hand ? undefined : report.story.at(-1)?.time;
    const wanted = this.pointed ?? spanOf(selection.item)?.[1] ?? ofFailure ?? report.end;

    return Math.min(Math.max(wanted, steps[0][0]), steps[steps.length - 1][0]);
  }

  update() {
    const at = this.cursor();
    const x = this.plot.x(at);
    by("states-time").textContent = clock(at);
    by("cursor").hidden = !this.details.open || x < this.plot.area.left || x > this.plot.area.right;
    by("cursor").style.left = `${x}px`;
    if (!this.details.open) return;

    const steps = report.nodes.map((name) => (isDown(name, at) ? -1 : stepsAt(name, at)[1]));
    const texts = steps.map((step) => report.states.steps[step]?.[3]);
    const said = report.nodes.map((name) => (isDown(name, at) ? "down" : statuses.at(name, at)));
    const shown = JSON.stringify([texts, said]);
    if (shown === this.shown) return;

    this.shown = shown;
    const nodes = report.nodes.map((name, k) => ({ name, status: said[k], state: report.states.texts[texts[k]] }));
    const tables = byType(nodes).map(tableOf);
    by("state-table").replaceChildren(...tables);
    // A scroll bar that came and went with the cursor would move the diagram.
    by("state-table").style.height = `${(nodes.length + tables.length) * ROW_HEIGHT + SCROLL_BAR}px`;
  }
}

/**
 * Groups nodes by the names of their types, since those of different roles have no fields in common.
 * @param {NodeAt[]} nodes
 */
function byType(nodes) {
  const names = nodes.map(({ state }) => {
    const parts = state === undefined ? undefined : partsOf(state);
    return parts && (parts.kind === "struct" ? parts.name : "");
  });

  // A node without a state stays beside its neighbour.
  const known = names.map((name, k) => name ?? names.slice(0, k).findLast(Boolean) ?? names.find(Boolean) ?? "");
  return [...new Set(known)].map((name) => nodes.filter((_, k) => known[k] === name));
}

/** @param {NodeAt[]} nodes */
function tableOf(nodes) {
  const columns = columnsOf(nodes.map(({ state }) => state)).slice(0, MAX_COLUMNS);
  const hasStatus = nodes.some(({ status }) => status !== undefined);

  const heads = columns.map(({ name, path }) => make("th", { scope: "col", title: path }, cut(name, 30)));
  const head = make("tr", {}, make("td"), ...(hasStatus ? [make("th", { scope: "col" }, "status")] : []), ...heads);

  const rows = nodes.map(({ name, status }, k) => {
    const cells = columns.map((column) => make("td", {}, ...contentOf(column, k)));
    const own = hasStatus ? [make("td", {}, ...(status === undefined ? [] : [statusLabel(status)]))] : [];
    return make("tr", {}, make("th", { scope: "row" }, name), ...own, ...cells);
  });
  return make("table", {}, make("thead", {}, head), make("tbody", {}, ...rows));
}

/**
 * @param {Column} column
 * @param {number} node
 */
function contentOf({ kind, rows, gaps }, node) {
  const { cells, omitted } = rows[node];
  if (kind === "value") return cells.flatMap((cell) => (cell ? elementOf(cell, "value") : []));

  const items = cells.flatMap((cell, k) => {
    const element = cell ? elementOf(cell, "cell") : make("span", { className: "cell missing" });
    // Entries of one term have one colour, as in pictures of a replicated log.
    if (cell?.tint !== undefined) element.style.background = `var(--${tintOf(cell.tint)})`;

    // Cells of one position are as wide in all rows.
    const longest = Math.max(...rows.map(({ cells }) => cells[k]?.label.length ?? 0));
    element.style.width = `${longest + 2}ch`;

    return gaps.includes(k) ? [make("span", { className: "more" }, "⋯"), element] : [element];
  });

  const more = omitted ? [make("span", { className: "more", title: "items that are not shown" }, `+${omitted}`)] : [];
  return [...items, ...more];
}

/**
 * @param {Cell} cell
 * @param {string} className
 */
const elementOf = ({ label, text, differs }, className) =>
  make("span", { className: differs ? `${className} differs` : className, title: cut(text, 2000) }, label);

/** @param {string} label */
function tintOf(label) {
  const sum = [...label].reduce((sum, letter) => sum + letter.charCodeAt(0), 0);
  return `tint-${1 + ((Number.isSafeInteger(Number(label)) ? Math.abs(Number(label)) : sum) % (TINTS - 1))}`;
}
