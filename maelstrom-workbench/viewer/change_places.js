// The reader's place in the table of changes. The table is one stop for the Tab key, and the arrow keys move within it.

import { by } from "./dom.js";

/**
 * What a button stands for, also in a table that is made again: the keys of its steps, or the text of its row.
 * @typedef {{ steps: number[], time: number, text?: string }} Key
 */

/**
 * A button, with its distance from the top of the view in pixels.
 * @typedef {Key & { top: number, left?: number, hasFocus: boolean }} Place
 */

/** @type {WeakMap<Element, Key>} */
export const keyOf = new WeakMap();

export const buttons = () => [...by("changes").querySelectorAll("button")];

const stop = () => by("changes").querySelector('button[tabindex="0"]');

/** @param {Element} element */
const topOf = (element) => element.getBoundingClientRect().top - by("changes").getBoundingClientRect().top;

/** @param {Element | undefined} button the one that the Tab key is to stop at */
export function setStop(button) {
  stop()?.setAttribute("tabindex", "-1");
  button?.setAttribute("tabindex", "0");
}

/**
 * Returns the place of the Tab key's stop if that is in view, and otherwise of the first button that is.
 * @returns {Place | undefined}
 */
export function placeOf() {
  const { clientHeight, scrollLeft } = by("changes");
  const isInView = (/** @type {HTMLElement} */ it) => topOf(it) + it.offsetHeight > 0 && topOf(it) < clientHeight;

  const all = buttons().filter((it) => keyOf.has(it));
  const button = all.find((it) => it.tabIndex === 0 && isInView(it)) ?? all.find(isInView) ?? all.at(-1);
  const key = button && keyOf.get(button);
  const hasFocus = by("changes").contains(document.activeElement);
  return key && { ...key, top: topOf(button), left: scrollLeft, hasFocus };
}

/**
 * Returns to a place. If its step is hidden now, the one that is nearest in time stands in.
 * @param {Place} place
 */
export function goTo({ steps, time, text, top, left, hasFocus }) {
  const distanceOf = (/** @type {Element} */ button) => {
    const key = keyOf.get(button);
    if (!key) return Infinity;

    const isSame = steps.length ? key.steps.includes(steps[steps.length - 1]) : key.text === text && key.time === time;
    return isSame ? -1 : Math.abs(key.time - time);
  };
  const [button] = buttons().sort((a, b) => distanceOf(a) - distanceOf(b));
  if (!button) return;

  setStop(button);
  by("changes").scrollTop += topOf(button) - top;
  if (left !== undefined) by("changes").scrollLeft = left;
  if (hasFocus) button.focus({ preventScroll: left !== undefined });
}

/** @param {KeyboardEvent} event */
export function moveFocus(event) {
  const all = buttons();
  const from = all.indexOf(/** @type {HTMLButtonElement} */ (event.target));
  const places = { ArrowUp: from - 1, ArrowDown: from + 1, Home: 0, End: all.length - 1 };

  const next = all[/** @type {Record<string, number>} */ (places)[event.key]];
  if (!next || from < 0) return;

  event.preventDefault();
  setStop(next);

  // Focusing alone scrolls only to a button that is wholly out of view. The text of a row that is too wide is at its left end.
  const isTooWide = next.offsetWidth > by("changes").clientWidth;
  next.focus({ preventScroll: true });
  next.scrollIntoView({ block: "nearest", inline: isTooWide ? "start" : "nearest" });
}
