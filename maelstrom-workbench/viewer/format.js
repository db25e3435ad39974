// Times, numbers and verdicts as text.

export const VERDICTS = {
  valid: "✓ valid",
  invalid: "✕ invalid",
  unknown: "? unknown",
  running: "… running",
  aborted: "? aborted",
  newer: "? newer format",
};

/** A string in double quotes, which may be a node's data, or else code in backticks. */
export const CODE = /"(?:[^"\\\n]|\\.)*"|`([^`\n]+)`/g;

/** @type {{ unit: string | null }} What a millisecond stands for in a history without times: `line`. */
export const axis = { unit: null };

/**
 * Returns a sentence without the backticks around its code.
 * @param {string} text
 */
export const plain = (text) => text.replace(CODE, (whole, code) => code ?? whole);

/**
 * Returns a text without the sequences that colour it in a terminal.
 * @param {string} text
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: such a sequence begins with one.
export const withoutEscapes = (text) => text.replace(/\u001b\[[0-?]*[ -/]*[@-~]/g, "");

/**
 * Formats a point in time: `1.28 ms`, `10.091 s`, or `line 7`.
 * @param {number} us
 */
export function clock(us) {
  if (axis.unit) return `${axis.unit} ${Math.round(us / 1e3)}`;
  const size = Math.abs(us);
  if (size < 1e6) return `${(us / 1e3).toFixed(size < 1e5 ? 2 : 1)} ms`;
  return `${(us / 1e6).toFixed(3)} s`;
}

/**
 * Formats a point in time for an axis, without zeros at the end: `400 ms`, `2.5 s`.
 * @param {number} us
 */
export const roundClock = (us) => clock(us).replace(/-?\d+\.\d+/, (number) => String(Number(number)));

/**
 * Formats a length of time: `91 µs`, `2.4 ms`, `10.1 s`.
 * @param {number} us
 */
export function duration(us) {
  if (axis.unit) return plural(Math.round(us / 1e3), axis.unit === "line" ? "line" : "place");
  if (us < 1e3) return `${us} µs`;
  if (us >= 1e6) return `${(us / 1e6).toFixed(1)} s`;

  // Milliseconds are rounded down, as in the sentences of the story.
  return `${us < 1e5 ? (Math.floor(us / 100) / 10).toFixed(1) : Math.floor(us / 1e3)} ms`;
}

/**
 * @param {number} count
 * @param {string} noun
 */
export const plural = (count, noun) => `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;

/**
 * Returns at most `most` characters of a text, and `…` if it was cut.
 * @param {string} text
 * @param {number} most
 */
export const cut = (text, most) => (text.length > most ? `${text.slice(0, most - 1)}…` : text);

/**
 * Formats a time range: `from 1.200 s to 1.350 s`, `from 1.200 s on`, or `at 1.200 s`.
 * @param {number} start
 * @param {number | null} end
 */
export function interval(start, end) {
  if (end == null) return `from ${clock(start)} on`;
  return clock(start) === clock(end) ? `at ${clock(start)}` : `from ${clock(start)} to ${clock(end)}`;
}
