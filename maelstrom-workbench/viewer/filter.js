// Which messages the diagram has: their types with a colour each, those that are hidden, and the set-up.

import { messages } from "./messages.js";
import { report } from "./report.js";

/** What the type of a reply has after that of its request. */
const REPLY = /_?(?:ok|Ok|[Rr]esponse|[Rr]esp|[Rr]eply)$/;

/**
 * A type of message, together with that of its replies.
 * @typedef {{ name: string, kinds: string[], count: number }} MessageType
 */

export const filter = {
  /** @type {MessageType[]} The position of each is the number of its colour. */
  types: [],
  /** The position of each message's type. */
  typeOf: new Int32Array(),
  /** @type {Set<string>} The names of hidden types. */
  hidden: new Set(),
  /** @type {Set<string>} The fields and the nodes that the table of changes hides. */
  hiddenFields: new Set(),
  /** @type {Set<string>} */
  hiddenNodes: new Set(),
  /** Whether the table of changes folds repeated steps. */
  foldsRepeats: true,
  /** 1 for each message of the set-up, such as `init`. */
  setUp: new Uint8Array(),
  showsSetUp: false,
  /** @type {(() => void)[]} */
  listeners: [],

  read() {
    const { operation, sent } = messages.all;
    const begin = report.operations[0]?.invoked ?? Infinity;
    const isSetUp = (/** @type {number} */ index, /** @type {number} */ k) =>
      index < 0 &&
      messages.hasClient(k) &&
      (sent[k] < begin || /^(init|topology)(_ok)?$/.test(messages.word("kind", k)));

    this.setUp = Uint8Array.from(operation, (index, k) => Number(isSetUp(index, k)));
    this.showsSetUp = this.doesSetUpMatter();
    this.findTypes();
  },

  /** Whether the set-up is all that happened, has failed, or is a step to the failure. */
  doesSetUpMatter() {
    // In the step debugger, the `init` of a restarted node may just not have been delivered yet.
    const isMissing = (/** @type {number} */ k) => (report.by_hand ? messages.isStopped(k) : !messages.isReceived(k));
    const isWrong = (/** @type {number} */ isSetUp, /** @type {number} */ k) =>
      isSetUp && (isMissing(k) || messages.word("kind", k) === "error");
    const isStep = report.story.some(({ target }) => target.kind === "message" && this.setUp[messages.at(target.id)]);

    return !report.operations.length || isStep || this.setUp.some(isWrong);
  },

  findTypes() {
    const { kind: kinds, words } = messages.all;
    const known = new Set([...new Set(kinds)].map((word) => words[word]));
    /** @type {Map<string, MessageType>} */
    const byName = new Map();
    /** @type {Map<number, MessageType>} */
    const byWord = new Map();

    for (const word of new Set(kinds)) {
      const request = words[word].replace(REPLY, "");
      const name = known.has(request) ? request : words[word];
      const type = byName.get(name) ?? { name, kinds: [], count: 0 };
      type.kinds.push(words[word]);
      byName.set(name, type);
      byWord.set(word, type);
    }

    const types = kinds.map((word) => /** @type {MessageType} */ (byWord.get(word)));
    for (let k = 0; k < types.length; k += 1) types[k].count += 1 - this.setUp[k];

    // The first colour is the calmest. In the step debugger, types keep their colours from one page to the next.
    this.types = [...byName.values()].sort((a, b) =>
      report.by_hand ? Number(!a.count) - Number(!b.count) : b.count - a.count,
    );
    const positions = new Map(this.types.map((type, position) => [type, position]));
    this.typeOf = Int32Array.from(types, (type) => positions.get(type) ?? 0);
  },

  /** @param {number} k */
  isFolded(k) {
    return !this.showsSetUp && this.setUp[k] === 1;
  },

  /**
   * Returns the messages that are neither folded away nor of a hidden type.
   * @param {number[]} all
   */
  shown(all) {
    const isHidden = this.types.map(({ name }) => this.hidden.has(name));
    return all.filter((k) => !isHidden[this.typeOf[k]] && !this.isFolded(k));
  },

  /**
   * @param {Iterable<string>} hidden
   * @param {boolean} showsSetUp
   */
  set(hidden, showsSetUp) {
    this.hidden = new Set(hidden);
    this.showsSetUp = showsSetUp;
    for (const listener of this.listeners) listener();
  },

  /**
   * Makes sure that a message is drawn.
   * @param {number} k
   */
  reveal(k) {
    if (this.shown([k]).length) return;

    const { name } = this.types[this.typeOf[k]];
    const others = [...this.hidden].filter((other) => other !== name);
    this.set(others, this.showsSetUp || this.isFolded(k));
  },
};
