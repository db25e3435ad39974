// What a search matches: its text in any case, and a number only as a whole.

/**
 * Returns the pattern for a text, or `null` if the text is blank. `46` is then found in `46ms`, but not in `461`, `0.46` or `n46`.
 * @param {string} typed
 */
export function queryOf(typed) {
  const text = typed.trim();
  if (!text) return null;

  const before = /^\d/.test(text) ? String.raw`(?<![\p{L}\d]|\d\.)` : "";
  const after = /\d$/.test(text) ? String.raw`(?!\.?\d)` : "";
  return new RegExp(before + RegExp.escape(text) + after, "giu");
}

/**
 * @param {string} text
 * @param {RegExp} query
 */
export const matches = (text, query) => text.search(query) >= 0;

/**
 * Returns at most `most` characters of a text, among which is its first match.
 * @param {string} text
 * @param {RegExp} query
 * @param {number} most
 */
export function excerpt(text, query, most) {
  const start = Math.max(Math.min(text.search(query) - Math.floor(most / 2), text.length - most), 0);
  const end = start + most;
  return (start ? "…" : "") + text.slice(start, end) + (end < text.length ? "…" : "");
}
