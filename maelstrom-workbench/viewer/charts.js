// Latency, throughput, and the propagation of values over time.

import { by, make, table } from "./dom.js";
import { nearest } from "./drawing.js";
import { clock, duration, plural } from "./format.js";
import { LEFT, Plot, TOP } from "./plot.js";
import { describeAt, endOf, lowerBound, report } from "./report.js";
import { time } from "./time.js";

/** @import { Operation, Outcome, Propagation } from "./types.js" */

/** The marks of outcomes, which differ in shape as well. */
const MARKS = { ok: "●", info: "◆", fail: "✕" };
/** The quantiles of the time that values took to reach nodes. */
const QUANTILES = [0, 0.5, 0.95, 0.99, 1];
/** The shortest latency on the axis, in µs. */
const MIN_LATENCY = 100;

/** Distinct colours, by number. The lightness is that of the style sheet. */
const hue = (/** @type {number} */ k, lightness = "var(--light)") => `hsl(${(k * 137.5 + 210) % 360} 65% ${lightness})`;

/**
 * Returns the height of a duration on a logarithmic axis.
 * @param {Plot} plot
 * @param {number} us
 * @param {number} longest
 */
function level(plot, us, longest) {
  const part = Math.log(Math.max(us, MIN_LATENCY) / MIN_LATENCY) / Math.log((longest * 1.3) / MIN_LATENCY);
  return plot.bottom - part * (plot.bottom - TOP);
}

/**
 * @param {Plot} plot
 * @param {number} longest
 */
function latencyLabels(plot, longest) {
  for (let us = MIN_LATENCY; us <= longest * 1.3; us *= 10)
    plot.context.fillText(duration(us), LEFT - 6, level(plot, us, longest) + 4);
}

/** @param {[string, string][]} entries colours and texts */
const legend = (entries) =>
  entries.map(([colour, text]) => make("span", {}, make("b", { style: `color:${colour}` }, "■ "), `${text}  `));

/** Returns the operations that were in progress in the visible time. */
export function visibleOperations() {
  const { operations } = report;
  const after = lowerBound(operations.length, (k) => operations[k].invoked, time.end);
  return operations.slice(0, after).filter((operation) => endOf(operation) >= time.start);
}

/**
 * Draws a level for each bucket of time.
 * @param {Plot} plot
 * @param {[number, number][]} levels the number of each bucket, and its value
 * @param {(value: number) => number} height
 */
function steps(plot, levels, height) {
  const { bucket } = report.charts;
  plot.context.beginPath();
  levels.forEach(([k, value], at) => {
    const y = height(value);
    if (at && levels[at - 1][0] === k - 1) plot.context.lineTo(plot.x(k * bucket), y);
    else plot.context.moveTo(plot.x(k * bucket), y);
    plot.context.lineTo(plot.x((k + 1) * bucket), y);
  });
  plot.context.stroke();
}

export function newLatency() {
  const functions = [...new Set(report.charts.latency.map((line) => line.f))];
  const took = (/** @type {Operation} */ operation) => endOf(operation) - operation.invoked;
  const longest = report.operations.reduce((most, operation) => Math.max(most, took(operation)), 1000);
  by("latency-key").append(
    ...legend(functions.map((f, k) => [hue(k), f])),
    "lines: median, 95 %, 99 % and maximum of successful operations. ● ok  ◆ unknown  ✕ failed",
  );
  return new Plot("latency", {
    draw: (plot) => {
      const c = plot.context;
      const shown = visibleOperations();
      c.textAlign = "center";
      for (const operation of shown) {
        const [x, y] = [plot.x(operation.invoked), level(plot, took(operation), longest)];
        c.fillStyle =
          operation.outcome === "ok"
            ? hue(functions.indexOf(operation.f), plot.colours.light)
            : plot.colours[operation.outcome];
        if (operation.outcome === "ok") c.fillRect(x - 1.5, y - 1.5, 3, 3);
        else c.fillText(MARKS[operation.outcome], x, y + 4);
      }
      for (const { f, quantile, points } of report.charts.latency) {
        c.strokeStyle = hue(functions.indexOf(f), plot.colours.light);
        c.lineWidth = quantile === 0.5 ? 2 : 0.8;
        steps(plot, points, (us) => level(plot, us, longest));
      }
      return shown.length;
    },
    labels: (plot) => latencyLabels(plot, longest),
    pick: (x, y, plot) => {
      const distance = (/** @type {Operation} */ it) =>
        Math.hypot(plot.x(it.invoked) - x, level(plot, took(it), longest) - y);
      const operation = nearest(visibleOperations(), distance, 10);
      if (!operation) return null;
      const tip = `${describeAt(operation)}\n${duration(took(operation))}`;
      return { item: { kind: "operation", id: operation.index }, tip };
    },
  });
}

export function newThroughput() {
  const { rate } = report.charts;
  const most = rate.flatMap((line) => line.per_s).reduce((a, b) => Math.max(a, b), 1);
  const height = (/** @type {Plot} */ plot, /** @type {number} */ per_s) =>
    plot.bottom - (per_s / most) * (plot.bottom - TOP);
  /** @type {Record<Outcome, number[]>} */
  const dashes = { ok: [], info: [6, 3], fail: [2, 3] };
  by("throughput-key").append(...legend(rate.map(({ f, outcome }, k) => [hue(k), `${f} ${outcome}`])));
  return new Plot("throughput", {
    draw: (plot) => {
      plot.context.lineWidth = 1.5;
      rate.forEach(({ outcome, per_s }, k) => {
        plot.context.strokeStyle = hue(k, plot.colours.light);
        plot.context.setLineDash(dashes[outcome]);
        steps(plot, [...per_s.entries()], (count) => height(plot, count));
      });
      return rate.length;
    },
    labels: (plot) => {
      for (const part of [0, 0.5, 1])
        plot.context.fillText(`${(most * part).toFixed(0)} /s`, LEFT - 6, height(plot, most * part) + 4);
    },
  });
}

/** Draws for each value when it reached each node. Returns `null` if no values were tracked. */
export function newPropagation() {
  const { propagation } = report;
  if (!propagation?.values.length) return null;
  const { members } = propagation;
  const rows = propagation.values.map((value) => ({
    value,
    reached: value.reached.filter(([place]) => members.includes(place)),
  }));
  const longest = rows.reduce(
    (most, { value, reached }) => reached.reduce((most, [, at]) => Math.max(most, at - value.added), most),
    1000,
  );
  const visible = () => {
    const key = (/** @type {number} */ k) => rows[k].value.added;
    return rows.slice(lowerBound(rows.length, key, time.start), lowerBound(rows.length, key, time.end));
  };
  by("propagation-key").append(
    "A column for each value: a dot when it reached a node, and ✕ if it never reached some. Lines begin when it was added.",
  );
  by("propagation-figures").append(...figures(propagation));
  return new Plot("propagation", {
    draw: (plot) => {
      const c = plot.context;
      const shown = visible();
      c.textAlign = "center";
      for (const { value, reached } of shown) {
        const x = plot.x(value.added);
        const isComplete = reached.length === members.length;
        const heights = reached.map(([, at]) => level(plot, at - value.added, longest));
        c.strokeStyle = c.fillStyle = isComplete ? plot.colours.accent : plot.colours.lost;
        c.globalAlpha = 0.3;
        c.beginPath();
        c.moveTo(x, plot.bottom);
        c.lineTo(x, isComplete ? Math.min(...heights) : TOP + 8);
        c.stroke();
        c.globalAlpha = 1;
        for (const y of heights) c.fillRect(x - 1.5, y - 1.5, 3, 3);
        if (!isComplete) c.fillText("✕", x, TOP + 8);
      }
      return shown.length;
    },
    labels: (plot) => latencyLabels(plot, longest),
    pick: (x, _, plot) => {
      const row = nearest(visible(), ({ value }) => Math.abs(plot.x(value.added) - x), 8);
      if (!row) return null;
      const { value, added } = row.value;
      const tip = `${value}: added at ${clock(added)}, reached ${row.reached.length} of ${plural(members.length, "node")}`;
      return { item: { kind: "value", id: value }, tip };
    },
  });
}

/**
 * Returns how many values reached all nodes, and a table of the times that values took, by quantile.
 * @param {Propagation} propagation
 */
function figures({ half, all }) {
  const { propagation: reached, stable_latencies: stable } = report.totals;
  const timeOf = (/** @type {[number, number][]} */ times, /** @type {number} */ quantile) => {
    const took = new Map(times).get(quantile);
    return took === undefined ? make("span", { className: "lost" }, "not reached") : duration(took);
  };
  const rows = QUANTILES.map((quantile) => [
    quantile ? `${quantile * 100} % of the values` : "the fastest value",
    ...[half, all].map((times) => timeOf(times, quantile)),
  ]);

  return [
    make("p", {}, reached ?? ""),
    table(["time until it reached", "half of the nodes", "all nodes"], rows),
    ...(stable ? [make("p", {}, `Time until a value was in every later read: ${stable}`)] : []),
  ];
}
