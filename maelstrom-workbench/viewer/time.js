// The time axis: which part of the run is visible, and where a time is on it.

import { filter } from "./filter.js";
import { messages } from "./messages.js";
import { endOf, lowerBound, report } from "./report.js";

/** @import { Fold, Span } from "./types.js" */

/** The shortest visible time, in µs. */
const MIN_LENGTH = 20;
/** The least room beside a time that is zoomed to, in µs. */
const MIN_ROOM = 1000;
/** The time after the last movement until everything is drawn in detail, in ms. */
const REST = 120;
/** @type {Fold[]} */
const NO_FOLDS = [];

/** All drawings share this axis. Times are in µs. */
export const time = {
  start: 0,
  end: 1,
  first: 0,
  last: 1,
  /** Whether events have similar distances, whatever the time between them. */
  isEven: false,
  /** @type {Fold[]} The long times between the steps of the story, in order, if they are to take little room. */
  folds: [],
  /** Whether the open drawing has folds. */
  mayFold: true,
  /** Whether the visible part is moving. Then drawings have fewer details. */
  isMoving: false,
  /** @type {number[]} The times of events, and their places on an even axis. */
  events: [],
  /** @type {number[]} */
  places: [],
  /** @type {(() => void)[]} */
  listeners: [],
  timer: 0,

  /**
   * Lets the axis begin with the first thing that is drawn.
   * @param {Span[]} spans times that it has in any case
   */
  fit(spans) {
    const { sent } = messages.all;
    const firsts = [sent.find((_, k) => !filter.isFolded(k)), report.operations[0]?.invoked];
    const first = Math.min(...firsts.filter((at) => at !== undefined), ...spans.flat(), report.end);
    const last = Math.max(...spans.flat(), report.end, first + 1000);
    const margin = Math.ceil((last - first) * 0.002);

    this.first = first - margin;
    // A run often ends with its failure, whose marks need room.
    this.last = last + margin * (spans.length ? 20 : 1);
    this.events = [];
    this.setEven(this.isEven);
  },

  /** @param {boolean} isEven */
  setEven(isEven) {
    this.isEven = isEven;
    if (!isEven || this.events.length) return;
    const ofMessages = filter.shown(messages.distinct()).flatMap((k) => [messages.all.sent[k], messages.arrival(k)]);
    const ofOperations = report.operations.flatMap((operation) => [operation.invoked, endOf(operation)]);
    const ofSteps = report.story.map((step) => step.time);
    const times = new Set([this.first, ...ofMessages, ...ofOperations, ...ofSteps, this.last]);
    this.events = [...times].sort((a, b) => a - b);
    let place = 0;
    this.places = this.events.map((at, k) => {
      // A gap is at most five times as wide as the distance between simultaneous events.
      const isMargin = k === 1 || k === this.events.length - 1;
      if (k) place += isMargin ? 1.5 : 1 + Math.min(4, Math.log2(1 + (at - this.events[k - 1]) / 200));
      return place;
    });
  },
  /** The folds that the axis has now. */
  get shownFolds() {
    return this.isEven || !this.mayFold ? NO_FOLDS : this.folds;
  },
  /** @param {number} us */
  place(us) {
    return this.isEven ? interpolate(this.events, this.places, us) : folded(this.shownFolds, us);
  },
  /** @param {number} place */
  at(place) {
    return this.isEven ? interpolate(this.places, this.events, place) : unfolded(this.shownFolds, place);
  },
  /**
   * Returns the fold that has all of a time range.
   * @param {number} from
   * @param {number} to
   */
  foldOf(from, to) {
    return this.shownFolds.find(({ start, end }) => start < from && to < end);
  },
  /**
   * @param {number} start
   * @param {number} end
   * @param {Fold[]} folds
   */
  show(start, end, folds = []) {
    // Zooming into a fold opens it.
    this.folds = folds.some((fold) => fold.start < start && end < fold.end) ? [] : folds;

    const length = Math.min(Math.max(end - start, MIN_LENGTH), this.last - this.first);
    this.start = Math.min(Math.max(start, this.first), this.last - length);
    this.end = this.start + length;
    this.changed();
  },
  /**
   * Moves both ends, given as places on the axis.
   * @param {number} start
   * @param {number} end
   */
  move(start, end) {
    const [first, last] = [this.place(this.first), this.place(this.last)];
    const length = Math.min(end - start, last - first);
    const from = Math.min(Math.max(start, first), last - length);
    this.isMoving = true;
    clearTimeout(this.timer);
    this.timer = setTimeout(() => {
      this.isMoving = false;
      this.changed();
    }, REST);
    this.show(this.at(from), this.at(from + length), this.folds);
  },
  /** @param {number} part */
  pan(part) {
    const [start, end] = [this.place(this.start), this.place(this.end)];
    this.move(start + part * (end - start), end + part * (end - start));
  },
  /**
   * Zooms around a point, given as a part of the visible range.
   * @param {number} factor
   * @param {number} part
   */
  zoom(factor, part = 0.5) {
    const [start, end] = [this.place(this.start), this.place(this.end)];
    const at = start + part * (end - start);
    this.move(at - (at - start) * factor, at + (end - at) * factor);
  },
  /**
   * Moves the visible part so that it has a time.
   * @param {number} from
   * @param {number} to
   */
  reveal(from, to = from) {
    if (from >= this.start && to <= this.end && !this.foldOf(from, to)) return;

    // The scale stays that of what is not folded.
    const visible = this.shownFolds.length ? this.place(this.end) - this.place(this.start) : this.end - this.start;
    const length = Math.max(visible, (to - from) * 1.2);
    if (to - from > visible / 2 && to - from < 1e6) this.show(from - length * 0.1, from + length * 0.9);
    else this.show(from - length / 2, from + length / 2);
  },
  /**
   * Zooms in on a time that is too short to see, and leaves room for its causes and effects.
   * @param {number} from
   * @param {number} to
   */
  zoomTo(from, to) {
    const room = Math.max(to - from, MIN_ROOM) * 2;
    if (!this.isEven && this.end - this.start > 4 * room) this.show(from - room, to + room);
  },
  changed() {
    for (const listener of this.listeners) listener();
  },
};

/**
 * Returns the place of a time on an axis with folds.
 * @param {Fold[]} folds
 * @param {number} us
 */
function folded(folds, us) {
  let place = us;
  for (let k = 0; k < folds.length && folds[k].start < us; k += 1) {
    const { start, end, width } = folds[k];
    place -= (Math.min(us, end) - start) * (1 - width / (end - start));
  }
  return place;
}

/**
 * Returns the time at a place on an axis with folds.
 * @param {Fold[]} folds
 * @param {number} place
 */
function unfolded(folds, place) {
  let us = place;
  for (const { start, end, width } of folds) {
    if (us > start) us += Math.min(us - start, width) * ((end - start) / width - 1);
  }
  return us;
}

/**
 * Maps a value between two sorted lists, linearly between their items.
 * @param {number[]} from
 * @param {number[]} to
 * @param {number} value
 */
function interpolate(from, to, value) {
  const after = lowerBound(from.length, (at) => from[at], value);
  const k = Math.min(Math.max(after, 1), from.length - 1);
  const part = (value - from[k - 1]) / (from[k] - from[k - 1] || 1);
  return to[k - 1] + part * (to[k] - to[k - 1]);
}
