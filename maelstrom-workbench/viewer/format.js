// Times, numbers and verdicts as text.

export const VERDICTS = {
  valid: "✓ valid",
  invalid: "✕ invalid",
  unknown: "? unknown",
  running: "… running",
  aborted: "? aborted",
  newer: "? newer format",
};

/**
 * Formats a point in time: `1.28 ms`, `10.091 s`.
 * @param {number} us
 */
export function clock(us) {
  const size = Math.abs(us);
  if (size < 1e6) return `${(us / 1e3).toFixed(size < 1e5 ? 2 : 1)} ms`;
  return `${(us / 1e6).toFixed(3)} s`;
}

/**
 * Formats a length of time: `91 µs`, `2.4 ms`, `10.1 s`.
 * @param {number} us
 */
export function duration(us) {
  if (us < 1e3) return `${us} µs`;
  return us < 1e6 ? `${(us / 1e3).toFixed(us < 1e5 ? 1 : 0)} ms` : `${(us / 1e6).toFixed(1)} s`;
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
