// The list of stored runs. It is read again while the page is open, and runs in progress are on top.

import { by, inputOf, make } from "./dom.js";
import { duration, VERDICTS } from "./format.js";

/**
 * @typedef {object} ListedRun
 * @property {string} workload
 * @property {string} name the name of its folder: when it began, in UTC
 * @property {keyof typeof VERDICTS} verdict
 * @property {string} seed
 * @property {Record<string, unknown>} options
 * @property {number} duration in ms
 * @property {[number, number][]} latency times in any unit, and latencies in ms
 * @property {string[]} files the report comes first
 */

/** @type {[Intl.RelativeTimeFormatUnit, number][]} */
const UNITS = [
  ["day", 864e5],
  ["hour", 36e5],
  ["minute", 6e4],
  ["second", 1e3],
];
const relative = new Intl.RelativeTimeFormat("en", { numeric: "auto", style: "narrow" });
const collator = new Intl.Collator("en", { numeric: true });

const filter = inputOf("filter");
const heads = [...document.querySelectorAll("th")];
/** The latest run comes first. */
const sorted = { column: 4, order: -1 };
/** @type {{ id: string, run: ListedRun, keys: (string | number)[], row: HTMLTableRowElement }[]} */
let listed = [];
let seen = "";

/** @param {string} time */
function ago(time) {
  const past = Date.now() - Date.parse(time);
  const [unit, length] = UNITS.find(([, length]) => past >= length) ?? UNITS[3];
  // A folder can have another name.
  return Number.isNaN(past) ? time : relative.format(-Math.floor(past / length), unit);
}

/**
 * Shows an option: of the program's path only the file, and of the nodes only how many they are.
 * @param {[string, unknown]} option
 */
function showOption([name, value]) {
  const short = { bin: `${value}`.replace(/.*\//, ""), nodes: [value].flat().length }[name];
  return make("span", {}, " ", make("small", {}, name), ` ${short ?? value}`);
}

/**
 * Draws a bar for each latency, so that the highest at a time is visible.
 * @param {[number, number][]} points
 * @param {number} top
 */
function sparkline(points, top) {
  const [svg, bars] = ["svg", "path"].map((tag) => document.createElementNS("http://www.w3.org/2000/svg", tag));
  const times = points.map(([time]) => time);
  const start = Math.min(...times);
  svg.setAttribute("viewBox", `${start} 0 ${Math.max(...times) - start} ${top}`);
  svg.setAttribute("preserveAspectRatio", "none");
  bars.setAttribute("d", points.map(([time, ms]) => `M${time} 0V${ms}`).join(""));
  svg.append(bars);
  return svg;
}

/**
 * Creates the row of a run, with the values by which its columns are sorted.
 * @param {ListedRun} run
 * @param {Set<string>} differing the names of the options that are shown
 */
function listedRun(run, differing) {
  const begun = run.name.replace(/^(....)(..)(..T..)(..)/, "$1-$2-$3:$4:");
  const [report, ...files] = run.files.map((file) => {
    const href = `/${[run.workload, run.name, file].map(encodeURIComponent).join("/")}`;
    return make("a", { href }, file === "report-whole.html" ? "whole run" : file.split(".")[0]);
  });
  Object.assign(report, { className: "report", textContent: run.workload, title: String(new Date(begun)) });
  const options = Object.entries({ seed: run.seed, ...run.options }).filter(
    ([name, value]) => differing.has(name) && !["null", "false", ""].includes(`${value}`),
  );
  const top = Math.max(0, ...run.latency.map(([, ms]) => ms));
  /** @type {[string | number, ...(Node | string)[]][]} */
  const cells = [
    [run.verdict, make("b", { className: run.verdict }, VERDICTS[run.verdict])],
    [run.workload, report, ...options.map(showOption)],
    [run.duration, run.duration ? `${Math.round(run.duration / 1e3)} s` : ""],
    [top, ...(top ? [sparkline(run.latency, top), duration(Math.round(top * 1e3))] : [])],
    [run.name, make("time", { dateTime: begun }, ago(begun))],
    ["", ...files],
  ];
  const shown = cells.map(([, ...content], k) => make("td", { className: heads[k].className }, ...content));
  return { run, keys: cells.map(([key]) => key), row: make("tr", {}, ...shown) };
}

/** Shows the runs that match the filter, in order. */
function show() {
  const words = filter.value.toLowerCase().split(/\s+/);
  const { column, order } = sorted;
  listed.sort((a, b) => {
    const [x, y] = [a.keys[column], b.keys[column]];
    const isRunning = Number(b.run.verdict === "running") - Number(a.run.verdict === "running");
    return isRunning || order * (typeof x === "number" ? x - Number(y) : collator.compare(x, String(y)));
  });
  const matching = listed.filter(({ run, row }) => {
    const text = [...row.cells].map((cell) => cell.textContent.toLowerCase()).join(" ");
    return words.every((word) => (word === "valid" ? run.verdict === word : text.includes(word)));
  });
  const focused = document.activeElement?.getAttribute("href");
  // Rows that stay where they are take no time.
  const shown = new Set(matching.map(({ row }) => row));
  const body = /** @type {HTMLTableSectionElement} */ (by("runs"));
  for (const row of [...body.rows]) if (!shown.has(row)) row.remove();
  let next = body.firstElementChild;
  for (const row of shown) {
    if (row === next) next = row.nextElementSibling;
    else body.insertBefore(row, next);
  }
  [...document.links].find((link) => link.getAttribute("href") === focused)?.focus({ preventScroll: true });
  heads.forEach((head, k) => {
    head.ariaSort = k === column ? (order > 0 ? "ascending" : "descending") : null;
  });
  by("count").textContent = `${shown.size} of ${listed.length}`;
}

async function refresh() {
  // If a row was replaced while a mouse button is down on it, the click would be lost.
  if (document.hidden || document.querySelector("tr:active")) return;
  const text = await fetch("/runs.json").then(
    (response) => response.text(),
    () => "",
  );
  for (const time of document.querySelectorAll("time")) time.textContent = ago(time.dateTime);
  if (text === seen) return;
  seen = text;
  if (!text) {
    by("count").textContent = "the server has stopped";
    return;
  }
  /** @type {ListedRun[]} */
  const runs = JSON.parse(text);
  /** @type {Record<string, { options: ListedRun["options"], differing: Set<string> }>} */
  const workloads = Object.create(null);
  for (const { workload, options } of runs) {
    workloads[workload] ??= { options, differing: new Set(["seed"]) };
    const first = workloads[workload];
    for (const [name, value] of Object.entries(options)) {
      if (JSON.stringify(value) !== JSON.stringify(first.options[name])) first.differing.add(name);
    }
  }
  const previous = new Map(listed.map((it) => [it.id, it]));
  listed = runs.map((run) => {
    const { differing } = workloads[run.workload];
    const id = JSON.stringify([run, ...differing]);
    return previous.get(id) ?? { id, ...listedRun(run, differing) };
  });
  show();
}

filter.addEventListener("input", show);
document.querySelectorAll("th button").forEach((button, column) => {
  button.addEventListener("click", () => {
    Object.assign(sorted, { column, order: sorted.column === column ? -sorted.order : 1 });
    show();
  });
});
document.addEventListener("keydown", (event) => {
  const reports = /** @type {HTMLElement[]} */ ([...document.querySelectorAll(".report")]);
  const at = reports.indexOf(/** @type {HTMLElement} */ (document.activeElement));
  const next = { ArrowDown: reports[at + 1], ArrowUp: reports[at - 1], "/": filter }[event.key];
  if (!next || (event.key === "/" && event.target === filter)) return;
  event.preventDefault();
  next.focus();
});
document.addEventListener("visibilitychange", refresh);
setInterval(refresh, 2000);
refresh();
