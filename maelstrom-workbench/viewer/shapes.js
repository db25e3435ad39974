// Shapes that several drawings have. They use the context's colours.

/** @import { Line, Point } from "./types.js" */

const HEAD_LENGTH = 7;

/**
 * @param {CanvasRenderingContext2D} c
 * @param {Point[]} points
 */
export function strokeLine(c, points) {
  c.beginPath();
  c.moveTo(...points[0]);
  for (const point of points.slice(1)) c.lineTo(...point);
  c.stroke();
}

/**
 * Draws the head of an arrow at the end of a line.
 * @param {CanvasRenderingContext2D} c
 * @param {Line} line
 */
export function fillHead(c, [[x0, y0], [x, y]]) {
  const angle = Math.atan2(y - y0, x - x0);
  const length = HEAD_LENGTH + c.lineWidth;

  c.beginPath();
  c.moveTo(x, y);
  for (const side of [-0.35, 0.35]) c.lineTo(x - length * Math.cos(angle + side), y - length * Math.sin(angle + side));
  c.fill();
}

/**
 * @param {CanvasRenderingContext2D} c
 * @param {Point} centre
 * @param {number} radius
 */
export function strokeCross(c, [x, y], radius) {
  c.beginPath();
  for (const side of [-radius, radius]) {
    c.moveTo(x - radius, y - side);
    c.lineTo(x + radius, y + side);
  }
  c.stroke();
}

/**
 * @param {CanvasRenderingContext2D} c
 * @param {Point} centre
 * @param {number} radius
 */
export function strokeBox(c, [x, y], radius) {
  c.strokeRect(x - radius, y - radius, 2 * radius, 2 * radius);
}

/**
 * @param {CanvasRenderingContext2D} c
 * @param {Point} centre
 * @param {number} radius
 */
export function fillCircle(c, [x, y], radius) {
  c.beginPath();
  c.arc(x, y, radius, 0, 2 * Math.PI);
  c.fill();
}

/**
 * Returns the point at a part of a line, from 0 to 1.
 * @param {Line} line
 * @param {number} part
 * @returns {Point}
 */
export const along = ([[x0, y0], [x1, y1]], part) => [x0 + (x1 - x0) * part, y0 + (y1 - y0) * part];

/**
 * @param {Point} point
 * @param {Line} line
 */
export function distance([x, y], line) {
  const [[x0, y0], [x1, y1]] = line;
  const part = ((x - x0) * (x1 - x0) + (y - y0) * (y1 - y0)) / ((x1 - x0) ** 2 + (y1 - y0) ** 2 || 1);
  const nearest = along(line, Math.max(0, Math.min(1, part)));
  return Math.hypot(x - nearest[0], y - nearest[1]);
}
