// The picture of a transaction anomaly: a box for each transaction of the cycle, and a labelled edge to the next.

import { Drawing } from "./drawing.js";
import { clock, cut, plain } from "./format.js";
import { FONT, LINE_HEIGHT } from "./labels.js";
import { clientOf, nodeOf, operationAt } from "./report.js";
import { fillHead, strokeLine } from "./shapes.js";

/** @import { Found } from "./drawing.js" */
/** @import { Cycle, Operation, Point } from "./types.js" */

/** The edges of the boxes, and the places of the arrows down and of the one that returns, in pixels. */
const [BOX_LEFT, BOX_RIGHT] = [60, 620];
const DOWN_X = 110;
const BACK_X = 22;
const PADDING = 9;
/** The number of transactions that are drawn, and of lines in a text. */
const MAX_TRANSACTIONS = 60;
const MAX_LINES = 8;

/** What the kinds of dependencies mean. */
const KINDS = new Map([
  ["ww", "ww: write dependency"],
  ["wr", "wr: read dependency"],
  ["rw", "rw: anti-dependency"],
  ["process", "process order"],
  ["realtime", "real-time order"],
]);

/**
 * A transaction and the edge that leaves it, with the heights at which they begin.
 * @typedef {{ operation?: Operation, title: string, lines: string[], kind: string, why: string[] }} Content
 * @typedef {Content & { top: number, bottom: number, next: number }} Block
 */

export class CyclePicture extends Drawing {
  /** @param {Cycle} cycle */
  constructor({ transactions, edges }) {
    super("anomaly");
    this.context.font = FONT;
    this.omitted = Math.max(transactions.length - MAX_TRANSACTIONS, 0);

    let top = 16;
    /** @type {Block[]} */
    this.blocks = transactions.slice(0, MAX_TRANSACTIONS).map(({ name, index }, place) => {
      const content = this.contentOf(
        name,
        operationAt(index),
        edges.find(({ from }) => from === place),
      );
      const bottom = top + (content.lines.length + 1) * LINE_HEIGHT + 2 * PADDING;
      const block = { ...content, top, bottom, next: bottom + (content.why.length + 1) * LINE_HEIGHT + 3 * PADDING };
      top = block.next;
      return block;
    });

    this.canvas.style.width = `${BOX_RIGHT + 20}px`;
    this.canvas.style.height = `${top + 2 * LINE_HEIGHT}px`;
  }

  /**
   * @param {string} name
   * @param {Operation | undefined} operation
   * @param {Cycle["edges"][number] | undefined} edge
   * @returns {Content}
   */
  contentOf(name, operation, edge) {
    const wrapped = (/** @type {string} */ text, /** @type {number} */ left) => {
      const lines = this.labels.wrapped(text, BOX_RIGHT - left - 2 * PADDING);
      return lines.length > MAX_LINES ? [...lines.slice(0, MAX_LINES - 1), "…"] : lines;
    };

    const node = operation && nodeOf(operation);
    const who = operation && `${clientOf(operation)}${node ? ` at ${node}` : ""}, begun at ${clock(operation.invoked)}`;
    const steps = operation ? microOperations(operation) : [];
    return {
      operation,
      title: who ? `${name}: ${who}` : name,
      lines: steps.length > MAX_LINES ? wrapped(steps.join("; "), BOX_LEFT) : steps.map((step) => cut(step, 75)),
      kind: KINDS.get(edge?.kind ?? "") ?? edge?.kind ?? "",
      why: wrapped(plain(edge?.why ?? ""), DOWN_X),
    };
  }

  draw() {
    for (const block of this.blocks) {
      this.drawBox(block);
      this.drawEdge(block);
    }

    const { next } = this.blocks[this.blocks.length - 1];
    if (this.omitted)
      this.labels.write(`through ${this.omitted} more transactions`, [[BACK_X + 8, next + LINE_HEIGHT]]);
    return this.blocks.length;
  }

  /** @param {Block} block */
  drawBox({ title, lines, top, bottom }) {
    const { context: c, colours, labels } = this;
    c.fillStyle = colours.panel;
    c.fillRect(BOX_LEFT, top, BOX_RIGHT - BOX_LEFT, bottom - top);
    c.strokeStyle = colours.dim;
    c.lineWidth = 1;
    c.strokeRect(BOX_LEFT, top, BOX_RIGHT - BOX_LEFT, bottom - top);

    [title, ...lines].forEach((line, k) => {
      const y = top + PADDING + 11 + k * LINE_HEIGHT;
      labels.write(line, [[BOX_LEFT + PADDING, y]], { isBold: k === 0, isOnShape: true });
    });
  }

  /** @param {Block} block */
  drawEdge(block) {
    const { context: c, colours, labels } = this;
    const { kind, why, bottom, next } = block;
    const [first] = this.blocks;
    const middle = (first.top + first.bottom) / 2;

    /** @type {Point[]} */
    const points = [
      [DOWN_X, bottom],
      [DOWN_X, next],
    ];
    if (block === this.blocks.at(-1)) points.push([BACK_X, next], [BACK_X, middle], [BOX_LEFT, middle]);

    c.strokeStyle = c.fillStyle = colours.lost;
    c.lineWidth = 2;
    strokeLine(c, points);
    fillHead(c, [points[points.length - 2], points[points.length - 1]]);

    [kind, ...why].forEach((line, k) => {
      const y = bottom + 1.5 * PADDING + 11 + k * LINE_HEIGHT;
      labels.write(line, [[DOWN_X + 12, y]], k === 0 ? { colour: "lost", isBold: true } : {});
    });
  }

  /**
   * @param {Point} at
   * @returns {Found | null}
   */
  pick([x, y]) {
    const { operation } = this.blocks.find(({ top, bottom }) => y >= top && y <= bottom && x >= BOX_LEFT) ?? {};
    return operation
      ? { item: { kind: "operation", id: operation.index }, tip: operation.result ?? operation.value }
      : null;
  }
}

/**
 * Returns the reads and writes of a transaction in words: `read key 1: [2,3]`.
 * @param {Operation} operation
 * @returns {string[]}
 */
function microOperations({ value, result }) {
  const json = result ?? value;

  // It is taken apart as text, because parsing would round large integers.
  const steps = [...json.matchAll(/\["(r|w|append)",([^,[\]]+),(\[[^[\]]*\]|[^[\]]+)\]/g)];
  if (`[${steps.map(([step]) => step).join(",")}]` !== json) return [json];

  return steps.map(([, f, key, value]) =>
    f === "r" ? `read key ${key}: ${value}` : `${f === "w" ? "write" : f} ${value} to key ${key}`,
  );
}
