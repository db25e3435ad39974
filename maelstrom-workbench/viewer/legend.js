// The legend below the diagram: statuses, and a button for each type of message, which hides and shows it.

import { by, make } from "./dom.js";
import { HUES } from "./drawing.js";
import { filter } from "./filter.js";
import { cut, plural } from "./format.js";
import { statuses } from "./statuses.js";

/** The number of types that have a button, besides those of the set-up. */
const MAX_TYPES = 60;

/**
 * Returns the name of the colour of the type at a position.
 * @param {number} position
 */
export const hueOf = (position) => `hue-${position % HUES}`;

/**
 * @param {string} className
 * @param {string} colour
 */
const swatch = (className, colour) => make("i", { className, style: `background: var(--${colour})` });

/**
 * Creates a button that is pressed while something is shown.
 * @param {{ title: string, isShown: () => boolean, toggle: () => void }} behaviour
 * @param {(Node | string)[]} content
 */
function toggleButton({ title, isShown, toggle }, ...content) {
  const button = make("button", { type: "button", title, onclick: toggle }, ...content);
  const update = () => {
    button.ariaPressed = String(isShown());
  };

  filter.listeners.push(update);
  update();
  return button;
}

/**
 * @param {import("./filter.js").MessageType} type
 * @param {number} position
 */
function typeButton({ name, kinds, count }, position) {
  const isShown = () => !filter.hidden.has(name);
  const toggle = () => {
    const others = [...filter.hidden].filter((other) => other !== name);
    filter.set(isShown() ? [...others, name] : others, filter.showsSetUp);
  };

  const title = `Hide or show ${kinds.join(" and ")}: ${plural(count, "message")}`;
  return toggleButton({ title, isShown, toggle }, swatch("type", hueOf(position)), cut(name, 32));
}

function setUpButton() {
  const behaviour = {
    title: "Show or fold away the messages before the first operation, such as init",
    isShown: () => filter.showsSetUp,
    toggle: () => filter.set(filter.hidden, !filter.showsSetUp),
  };
  return Object.assign(toggleButton(behaviour, "set-up"), { id: "set-up" });
}

export function showLegend() {
  const kinds = statuses.kinds.filter(({ name }) => name);
  const types = filter.types.filter(({ count }) => count).slice(0, MAX_TYPES);

  by("legend").append(
    ...kinds.map(({ name, tint }) => make("span", {}, swatch("status", tint), cut(name, 20))),
    ...types.map(typeButton),
    ...(filter.setUp.includes(1) ? [setUpButton()] : []),
  );
}
