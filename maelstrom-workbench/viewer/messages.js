// Messages: their outcomes and their causes.

import { duration, plain } from "./format.js";
import { clientOf, lowerBound, operationAt, report } from "./report.js";

/** @import { MessageColumns } from "./types.js" */

/** The codes of the columns `cause` and `end`, as `run_report/message_rows.rs` writes them. */
const CAUSE_TIMER = -1;
const ENDS = ["received", "lost", "partitioned", "receiver down", "in flight"];
const RECEIVED = ENDS.indexOf("received");
const IN_FLIGHT = ENDS.indexOf("in flight");

/** Messages are given by their position in the report. */
export const messages = {
  /** @type {MessageColumns} */
  all: /** @type {any} */ (null),
  count: 0,
  longest: 1,
  /** When each arrived or was stopped. For those still in flight, it is the end of the run. */
  arrivals: new Float64Array(),
  /** 1 for each that has no client at either end. */
  betweenNodes: new Uint8Array(),
  /** @type {boolean[]} For each word, whether it is the name of a client. */
  isClient: [],
  /** @type {number[]} What led to each: the message that was handled then, or the request it answers; or -1. */
  parents: [],

  read() {
    this.all = report.messages;
    this.count = this.all.id.length;
    const { sent, took, src, dest } = this.all;
    this.arrivals = new Float64Array(this.count).map((_, k) => (took[k] < 0 ? report.end : sent[k] + took[k]));
    for (let k = 0; k < this.count; k += 1) this.longest = Math.max(this.longest, this.arrival(k) - this.all.sent[k]);
    const { handled, cause, answers } = this.all;
    this.parents = handled.map((id, k) => this.at([id, cause[k], answers[k]].find((id) => id >= 0) ?? -1));
    this.isClient = this.all.words.map((word) => /^c\d+$/.test(word) && !report.nodes.includes(word));
    this.betweenNodes = new Uint8Array(this.count).map((_, k) =>
      Number(!this.isClient[src[k]] && !this.isClient[dest[k]]),
    );
  },

  /** @param {number} k */
  hasClient(k) {
    return !this.betweenNodes[k];
  },

  /**
   * @param {"src" | "dest" | "kind" | "text"} column
   * @param {number} k
   */
  word(column, k) {
    return this.all.words[this.all[column][k]];
  },
  /** @param {number} k */
  arrival(k) {
    return this.arrivals[k];
  },
  /** @param {number} k */
  isReceived(k) {
    return this.all.end[k] === RECEIVED;
  },
  /** @param {number} k */
  isInFlight(k) {
    return this.all.end[k] === IN_FLIGHT;
  },
  /** @param {number} k */
  isStopped(k) {
    return !this.isReceived(k) && !this.isInFlight(k);
  },
  /** @param {number} k */
  isByTimer(k) {
    return this.all.cause[k] === CAUSE_TIMER;
  },
  /**
   * Returns the position of the message with a number, or -1.
   * @param {number} id
   */
  at(id) {
    const k = lowerBound(this.count, (at) => this.all.id[at], id);
    return this.all.id[k] === id ? k : -1;
  },

  /** @param {(k: number) => boolean} test */
  where(test) {
    return [...this.all.id.keys()].filter(test);
  },

  /**
   * Returns a message with all that led to it, and all that it led to.
   * @param {number} k
   */
  chain(k) {
    const found = new Set([k]);
    // Each comes after the one that led to it.
    for (let at = k + 1; at < this.count; at += 1) if (found.has(this.parents[at])) found.add(at);
    for (let at = this.parents[k]; at >= 0; at = this.parents[at]) found.add(at);
    return found;
  },

  /**
   * Returns the messages in a time range.
   * @param {{ start: number, end: number }} range
   */
  within({ start, end }) {
    const key = (/** @type {number} */ k) => this.all.sent[k];
    const first = lowerBound(this.count, key, start - this.longest);
    const after = lowerBound(this.count, key, end);
    const shown = [];
    for (let k = first; k < after; k += 1) if (this.arrival(k) >= start) shown.push(k);
    return shown;
  },

  /**
   * Returns the copies of messages that were received in a time range.
   * @param {{ start: number, end: number }} range
   */
  copies({ start, end }) {
    return this.all.further_ends.flatMap(([id, outcome, took]) => {
      const k = this.at(id);
      const arrival = this.all.sent[k] + took;
      return outcome === RECEIVED && arrival >= start && arrival <= end ? [{ k, arrival }] : [];
    });
  },

  /** @param {number} k */
  end(k) {
    return ENDS[this.all.end[k]];
  },

  /**
   * Describes the outcome: `received after 2.1 ms`.
   * @param {number} k
   */
  outcome(k) {
    const fault = this.fault(k);
    const took = this.all.took[k] > 0 ? ` after ${duration(this.all.took[k])}` : "";
    return this.end(k) + took + (fault ? `, as ${plain(fault.what)}` : "");
  },

  /**
   * Returns the fault that stopped a message, if it is known.
   * @param {number} k
   */
  fault(k) {
    if (!this.isStopped(k)) return undefined;
    const [from, to] = [this.word("src", k), this.word("dest", k)];
    const has = (/** @type {string[]} */ names, /** @type {string} */ name) => !names.length || names.includes(name);
    return report.faults.findLast(
      ({ start, end, stops }) =>
        stops?.end === this.all.end[k] &&
        start <= this.arrival(k) &&
        (end ?? report.end) >= this.all.sent[k] &&
        stops.links.some(([senders, receivers]) => has(senders, from) && has(receivers, to)),
    );
  },

  /** Returns the messages without repetitions: those that timers sent again with the same content. */
  distinct() {
    const known = new Set();
    return this.where((k) => {
      const content = `${this.all.src[k]} ${this.all.dest[k]} ${this.all.text[k]}`;
      const isRepeated = this.isByTimer(k) && known.has(content);
      known.add(content);
      return !isRepeated;
    });
  },

  /**
   * Returns the name of a sender or receiver, as at its lane.
   * @param {"src" | "dest"} column
   * @param {number} k
   */
  party(column, k) {
    if (!this.isClient[this.all[column][k]]) return this.word(column, k);
    const operation = operationAt(this.all.operation[k]);
    return operation ? clientOf(operation) : "a client";
  },

  /** @param {number} k */
  content(k) {
    return `${this.word("kind", k)}(${this.word("text", k)})`;
  },

  /**
   * Describes a message: `n1 → n2 gossip(message: 7)`.
   * @param {number} k
   */
  describe(k) {
    return `${this.party("src", k)} → ${this.party("dest", k)} ${this.content(k)}`;
  },
};
