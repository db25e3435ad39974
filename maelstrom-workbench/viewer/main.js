// The page: opens the run where it went wrong, and connects the controls.

import { newAnomaly } from "./anomaly.js";
import { Changes, hasChanges } from "./changes.js";
import { newLatency, newPropagation, newThroughput } from "./charts.js";
import { showControls } from "./debugger.js";
import { Diagram } from "./diagram.js";
import { by, inputOf, make, prose } from "./dom.js";
import { filter } from "./filter.js";
import { plain, plural, VERDICTS, withoutEscapes } from "./format.js";
import { lanes } from "./lanes.js";
import { showLegend } from "./legend.js";
import { logFiles } from "./logs.js";
import { messages } from "./messages.js";
import { Overview } from "./overview.js";
import { load, report } from "./report.js";
import { followSearch } from "./search.js";
import { selection, selectionOf } from "./selection.js";
import { StateTable } from "./state_table.js";
import { statuses } from "./statuses.js";
import { numberedSteps, showStory, storySpans } from "./story.js";
import { fillTable } from "./tables.js";
import { time } from "./time.js";

/** @import { Drawing } from "./drawing.js" */

/** The time until the report of a run in progress is loaded again: at least this, in ms, and a multiple of what it took. */
const MIN_RELOAD = 2000;
const RELOAD_FACTOR = 10;

function header() {
  const { info, nodes, seed, verdict } = report;
  const headline = withoutEscapes(report.headline);
  document.title = `${verdict}: ${info.workload}`;
  by("verdict").textContent = VERDICTS[verdict];
  by("verdict").className = verdict;
  by("cause").append(...prose(headline || (verdict === "valid" ? "All operations are correct" : "")));
  by("cause").title = plain(headline);
  const origin = report.file ? `: ${report.file.name}` : ` with ${plural(nodes.length, "node")}, seed ${seed}`;
  by("run").textContent = info.workload + origin;
  if (info.shrunk) {
    const { left, original } = info.shrunk;
    const whole = info.whole_run ? make("a", { href: info.whole_run }, "the original run") : "the original run";
    const all = plural(original.operations, "operation");
    const origin = report.labels.is_of_other_run
      ? ["; shrunk from another run, which fails like ", whole, ` with its ${all}`]
      : [`; shrunk to ${left.operations} of ${all} of `, whole];
    by("run").append(...origin);
  }
  if (report.labels.does_not_repeat) {
    by("run").append("; this run does not repeat: see the warnings");
  }
  if (!info.reproduce) return;
  // A sentence begins with its code. In a command, backticks are part of an argument.
  const reproduce = info.reproduce.startsWith("`") ? plain(info.reproduce) : info.reproduce;
  by("reproduce").textContent = reproduce;
  by("to-reproduce").hidden = false;
  by("copy").addEventListener("click", async () => {
    await navigator.clipboard.writeText(reproduce).catch(() => getSelection()?.selectAllChildren(by("reproduce")));
    by("copy").textContent = "copied";
  });
}

/** Keeps lanes and axis in step with the messages that are shown. */
function followFilter() {
  let showedSetUp = filter.showsSetUp;
  lanes.find();
  time.fit(storySpans());

  filter.listeners.push(() => {
    const wasAtStart = time.start === time.first;
    if (filter.showsSetUp !== showedSetUp) lanes.find();
    showedSetUp = filter.showsSetUp;

    time.fit(storySpans());
    time.show(wasAtStart ? time.first : time.start, time.end, time.folds);
  });
}

const tabs = [...document.querySelectorAll("[role=tab]")].map((tab) => /** @type {HTMLElement} */ (tab));
/** @param {HTMLElement} tab */
const tabName = (tab) => tab.dataset.tab ?? "";

/** @param {Changes | null} changes */
function showTab(changes) {
  // Charts are about the times between the steps, too.
  time.mayFold = selection.tab === "diagram";
  const isOnChanges = selection.tab === "changes";
  if (!isOnChanges) changes?.leave();

  for (const tab of tabs) {
    const isOpen = tabName(tab) === selection.tab;
    tab.ariaSelected = String(isOpen);
    tab.tabIndex = isOpen ? 0 : -1;
    by(`tab-${tabName(tab)}`).hidden = !isOpen;
  }

  document.body.classList.toggle("on-changes", isOnChanges);
  if (isOnChanges) changes?.show();
}

/** Drops the second click of a double click if the first has opened another tab. It would hit whatever is now under the pointer. */
function ignoreSecondClicks() {
  let tab = selection.tab;
  const onClick = (/** @type {MouseEvent} */ event) => {
    if (event.detail <= 1) tab = selection.tab;
    else if (tab !== selection.tab) event.stopPropagation();
  };
  addEventListener("click", onClick, { capture: true });
}

function controls() {
  ignoreSecondClicks();
  for (const tab of tabs) tab.addEventListener("click", () => selection.open(tabName(tab)));
  by("tabs").addEventListener("keydown", (event) => {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (!step) return;
    const shown = tabs.filter((tab) => !tab.hidden);
    const next = shown[(shown.findIndex((tab) => tabName(tab) === selection.tab) + step + shown.length) % shown.length];
    selection.open(tabName(next));
    next.focus();
  });
  inputOf("even").addEventListener("change", () => {
    time.setEven(inputOf("even").checked);
    time.changed();
  });
  time.listeners.push(() => {
    inputOf("even").checked = time.isEven;
  });
  by("whole").addEventListener("click", () => time.show(time.first, time.last));
  by("failure").hidden = !report.story.length;
  by("failure").addEventListener("click", () => {
    selection.clear();
    showStory();
  });
  addEventListener("keydown", (event) => {
    if (event.target instanceof HTMLInputElement && event.key !== "Escape") return;
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const step = numberedSteps()[Number(event.key) - 1];
    if (event.key === "Escape" && by("help").hasAttribute("open")) {
      if (by("help").contains(document.activeElement)) by("help").querySelector("summary")?.focus();
      by("help").removeAttribute("open");
    } else if (event.key === "Escape") {
      selection.clear();
    } else if (event.key === "/") {
      event.preventDefault();
      inputOf("search").focus();
    } else if (step && !(event.target instanceof HTMLCanvasElement && event.key === "0"))
      selection.select(selectionOf(step));
  });
}

/** Loads the report of a run in progress again, with the same view. */
function reloadLater() {
  const [loading] = performance.getEntriesByType("navigation");
  const took = loading instanceof PerformanceNavigationTiming ? loading.responseEnd - loading.requestStart : 0;
  const delay = Math.max(MIN_RELOAD, took * RELOAD_FACTOR);
  setTimeout(() => {
    selection.leave();
    location.reload();
  }, delay);
}

async function main() {
  await load();
  messages.read();
  filter.read();
  statuses.read();
  followFilter();
  header();
  showControls();
  showLegend();

  const [diagram, anomaly, propagation] = [new Diagram(), newAnomaly(), newPropagation()];
  /** @type {Record<string, Drawing>} */
  const plots = {
    diagram: diagram.plot,
    latency: newLatency(),
    throughput: newThroughput(),
    ...(anomaly && { anomaly }),
    ...(propagation && { propagation }),
  };
  const hasTimes = !report.by_hand && !report.file?.unit;
  const changes = hasChanges() ? new Changes() : null;
  const isShown = {
    changes,
    anomaly,
    propagation,
    latency: hasTimes,
    throughput: hasTimes,
    messages: !report.file,
    logs: report.logs.length || report.log_files.length,
  };
  for (const [tab, has] of Object.entries(isShown)) by(`for-${tab}`).hidden = !has;
  by("strip").hidden = !hasTimes;
  by("log-files").append(...logFiles());

  new StateTable(diagram);
  new Overview();
  controls();
  for (const type of /** @type {("svg" | "png")[]} */ (["svg", "png"])) {
    by(`save-${type}`).addEventListener("click", () => plots[selection.tab]?.save(type));
  }
  const offerToSave = () => by("save").toggleAttribute("hidden", !plots[selection.tab]);
  selection.listeners.push(() => showTab(changes), offerToSave);
  followSearch(changes);
  time.listeners.push(fillTable);
  if (!selection.restore()) {
    // Messages explain how a node went wrong, but not what is wrong with a cycle.
    if (anomaly && !report.by_hand && (report.cycle || !messages.count)) selection.tab = "anomaly";
    if (changes && report.verdict === "invalid") selection.tab = "changes";
    showStory();
    selection.set(null);
  }
  selection.watch();
  if (report.verdict === "running") reloadLater();
  document.body.dataset.ready = "yes";
}

main().catch((error) => {
  by("cause").textContent = `This report can't be shown: ${error}`;
  throw error;
});
