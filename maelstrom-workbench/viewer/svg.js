// A drawing context that writes SVG: it has the methods and properties of a canvas that the drawings use.

/** What XML can't hold, even as an entity. */
const FORBIDDEN = /[\p{Cc}\p{Cs}\uFFFE\uFFFF]/gu;

/** @param {unknown} value */
const text = (value) =>
  String(value)
    .replace(FORBIDDEN, " ")
    .replace(/[&<>"]/g, (sign) => `&#${sign.charCodeAt(0)};`);
const round = (/** @type {number} */ value) => Math.round(value * 10) / 10;

/** @typedef {{ file(width: number, height: number): string }} SvgFile returns the whole drawing */

/** @param {CanvasRenderingContext2D} canvas for the width of texts */
export function newSvg(canvas) {
  /** @type {string[]} */
  const elements = [];
  let path = "";
  let dashes = "";
  const add = (/** @type {string} */ tag, /** @type {string} */ attributes, content = "") =>
    elements.push(`<${tag} ${attributes} opacity="${svg.globalAlpha}">${content}</${tag}>`);
  /** @type {(value: string, x: number, y: number, paint: string) => void} */
  const write = (value, x, y, paint) => {
    const anchor = { left: "start", center: "middle", right: "end" }[svg.textAlign];
    const style = `font:${text(svg.font)}`;
    add("text", `x="${round(x)}" y="${round(y)}" text-anchor="${anchor}" style="${style}" ${paint}`, text(value));
  };
  const svg = /** @satisfies {Partial<CanvasRenderingContext2D> & SvgFile} */ ({
    fillStyle: "#000",
    strokeStyle: "#000",
    globalAlpha: 1,
    lineWidth: 1,
    font: canvas.font,
    textAlign: "left",
    save() {},
    /** Ends a clip. */
    restore() {
      elements.push("</g>");
    },
    clip() {
      elements.push(`<clipPath id="clip"><path d="${path}"/></clipPath><g clip-path="url(#clip)">`);
    },
    beginPath() {
      path = "";
    },
    moveTo(...at) {
      path += `M${at.map(round)}`;
    },
    lineTo(...at) {
      path += `L${at.map(round)}`;
    },
    bezierCurveTo(...at) {
      path += `C${at.map(round)}`;
    },
    arc(x, y, radius) {
      path += `M${round(x - radius)},${round(y)}a${radius},${radius} 0 1 0 ${2 * radius},0a${radius},${radius} 0 1 0 ${-2 * radius},0`;
    },
    rect(x, y, width, height) {
      path += `M${round(x)},${round(y)}h${round(width)}v${round(height)}h${round(-width)}z`;
    },
    setLineDash(lengths) {
      dashes = String(lengths);
    },
    fill() {
      add("path", `d="${path}" fill="${text(svg.fillStyle)}"`);
    },
    stroke() {
      const line = `stroke="${text(svg.strokeStyle)}" stroke-width="${svg.lineWidth}" stroke-dasharray="${dashes}"`;
      add("path", `d="${path}" fill="none" ${line}`);
    },
    fillRect(...box) {
      svg.beginPath();
      svg.rect(...box);
      svg.fill();
    },
    strokeRect(...box) {
      svg.beginPath();
      svg.rect(...box);
      svg.stroke();
    },
    measureText(value) {
      canvas.font = svg.font;
      return canvas.measureText(value);
    },
    fillText(value, x, y) {
      write(value, x, y, `fill="${text(svg.fillStyle)}"`);
    },
    strokeText(value, x, y) {
      write(value, x, y, `fill="none" stroke="${text(svg.strokeStyle)}" stroke-width="${svg.lineWidth}"`);
    },
    file(width, height) {
      return `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}">${elements.join("")}</svg>`;
    },
  });
  return svg;
}
