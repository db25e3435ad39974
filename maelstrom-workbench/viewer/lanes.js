// The lanes of the diagram: some processes of clients, the other clients together, nodes, and services.

import { filter } from "./filter.js";
import { messages } from "./messages.js";
import { clientOf, operationAt, report } from "./report.js";

/** @import { Operation } from "./types.js" */

/** The height of a status band and of an operation's bar, in pixels. */
export const BAND = 16;
/** The number of processes with lanes of their own. */
const MAX_PROCESSES = 6;
/** The greatest height of a client's lane, and of any other, in pixels. */
const MAX_CLIENT_HEIGHT = 76;
const MAX_HEIGHT = 190;

/** Lanes are given by their position, from the top. */
export const lanes = {
  /** @type {string[]} */
  names: [],
  /** @type {number[]} The processes that have a lane. */
  processes: [],
  firstNode: 0,
  /** The lanes of each message's sender and receiver. */
  from: new Int16Array(),
  to: new Int16Array(),
  top: 0,
  clientHeight: 1,
  nodeHeight: 1,

  find() {
    const { words, src, dest, operation } = messages.all;
    const all = [...new Map(report.operations.map((it) => [it.process, it])).values()];
    const own = (all.length <= MAX_PROCESSES ? all : ofFailure()).sort((a, b) => a.process - b.process);
    this.processes = own.map(({ process }) => process);

    const isAnonymous = (/** @type {number} */ index, /** @type {number} */ k) =>
      messages.hasClient(k) && !filter.isFolded(k) && !operationAt(index);
    const hasOthers = own.length < all.length || operation.some(isAnonymous);
    const clients = [...own.map(clientOf), ...(hasOthers ? [own.length ? "other clients" : "clients"] : [])];
    this.firstNode = clients.length;

    const parties = [...new Set([...new Set(src), ...new Set(dest)])].filter((word) => !messages.isClient[word]);
    const servers = [...new Set([...report.nodes, ...parties.map((word) => words[word])])];
    this.names = [...clients, ...servers];

    const serverLanes = new Map(servers.map((name, k) => [name, clients.length + k]));
    const laneOf = (/** @type {number} */ word, /** @type {number} */ k) =>
      messages.isClient[word] ? this.ofOperation(operationAt(operation[k])) : (serverLanes.get(words[word]) ?? 0);
    this.from = Int16Array.from(src, laneOf);
    this.to = Int16Array.from(dest, laneOf);
  },

  /** @param {Operation | undefined} operation */
  ofOperation(operation) {
    const lane = this.processes.indexOf(operation?.process ?? -1);
    return lane < 0 ? Math.max(this.firstNode - 1, 0) : lane;
  },

  /** @param {string} name */
  ofNode(name) {
    return this.names.indexOf(name, this.firstNode);
  },

  /** @param {number} lane */
  isNode(lane) {
    return lane >= this.firstNode && lane < this.firstNode + report.nodes.length;
  },

  /**
   * Shares the room between two heights.
   * @param {number} top
   * @param {number} bottom
   */
  fit(top, bottom) {
    const servers = this.names.length - this.firstNode;
    const equal = (bottom - top) / this.names.length;

    this.top = top;
    this.clientHeight = servers
      ? Math.min(Math.max(equal * 0.6, 32), equal, MAX_CLIENT_HEIGHT)
      : Math.min(equal, MAX_CLIENT_HEIGHT);
    this.nodeHeight = Math.min((bottom - top - this.firstNode * this.clientHeight) / (servers || 1), MAX_HEIGHT);
  },

  /** @param {number} lane */
  height(lane) {
    return lane < this.firstNode ? this.clientHeight : this.nodeHeight;
  },

  /**
   * Returns the height of a lane's line. Labels are above it, so it is below the middle.
   * @param {number} lane
   */
  y(lane) {
    const [top, bottom] = this.extent(lane);
    const middle = (top + bottom) / 2;
    return lane < this.firstNode ? Math.max(Math.min(bottom - BAND / 2, middle + BAND / 2), middle) : middle;
  },

  /**
   * Returns the top and the bottom of a lane.
   * @param {number} lane
   * @returns {[number, number]}
   */
  extent(lane) {
    const clients = Math.min(lane, this.firstNode);
    const top = this.top + clients * this.clientHeight + (lane - clients) * this.nodeHeight;
    return [top, top + this.height(lane)];
  },

  /**
   * Returns the lane at a height, or -1.
   * @param {number} y
   */
  at(y) {
    return y < this.top ? -1 : this.names.findIndex((_, lane) => y < this.extent(lane)[1]);
  },
};

/** Returns an operation of each process that the failure is about, the last ones if there are many. */
function ofFailure() {
  const ofSteps = report.story.flatMap(({ target }) => (target.kind === "operation" ? target.id : []));
  const operations = [...ofSteps, ...report.evidence].flatMap((index) => operationAt(index) ?? []);

  return [...new Map(operations.reverse().map((it) => [it.process, it])).values()].slice(0, MAX_PROCESSES);
}
