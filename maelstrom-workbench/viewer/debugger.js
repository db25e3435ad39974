// The controls of the step debugger: what can happen next, operations of clients, and the steps so far.

import { by, make, section } from "./dom.js";
import { report } from "./report.js";

/** @param {[string, string]} link */
const anchor = ([text, href]) => make("a", { href }, text);

/**
 * Creates a form that begins an operation of a client: its type, its node, and its fields.
 * @param {string} at
 * @param {string[]} examples
 */
function operationForm(at, examples) {
  const requests = examples.map((text) => JSON.parse(text));
  const choice = (/** @type {string} */ name, /** @type {string[]} */ texts) =>
    make("select", { name, ariaLabel: name }, ...texts.map((text) => make("option", {}, text)));
  const types = requests.map(({ type }) => type);
  const kind = choice("operation", types);
  const node = choice("node", report.nodes);
  const fields = make("span");
  const showFields = () => {
    const { type: _, ...values } = requests[kind.selectedIndex];
    const inputs = Object.entries(values).map(([name, value]) =>
      make("label", {}, `${name} `, make("input", { name, value: JSON.stringify(value), size: 8 })),
    );
    fields.replaceChildren(...inputs);
  };
  kind.addEventListener("change", showFields);
  showFields();
  const form = make("form", {}, kind, " at ", node, " ", fields, " ", make("button", {}, "begin"));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const values = [...fields.querySelectorAll("input")].map((input) => {
      try {
        return [input.name, JSON.parse(input.value)];
      } catch {
        // Text without quotes.
        return [input.name, input.value];
      }
    });
    const body = JSON.stringify({ type: kind.value, ...Object.fromEntries(values) });
    location.search = `${at}&node=${encodeURIComponent(node.value)}&request=${encodeURIComponent(body)}`;
  });
  return form;
}

/** Shows the controls, if this page is the step debugger. */
export function showControls() {
  const controls = report.by_hand;
  by("by-hand").hidden = !controls;
  if (!controls) return;
  const { at, first_step, further, next, others, path, problem, requests, test, text } = controls;
  const steps = next.map(([subject, actions]) =>
    make("li", {}, subject, make("span", { className: "actions" }, ...actions.map(anchor))),
  );
  const [about, after] = text ?? [];
  const parts = [
    ...(problem ? [make("p", { className: "lost" }, problem)] : []),
    ...(about ? about.split("\n").map((line) => make("p", { className: "about" }, line)) : []),
    ...(after ? [make("p", {}, make("a", { id: "next", href: after }, "next →"))] : []),
    make("h2", {}, "A client begins"),
    operationForm(at, requests),
    make("h2", {}, "What happens next?"),
    make("ul", { id: "next-steps" }, ...steps),
    make("p", { className: "actions" }, ...further.map(anchor)),
    make("h2", {}, "Steps so far (click one to go back)"),
    make("ol", { start: first_step }, ...path.map((step) => make("li", {}, anchor(step)))),
    ...section("Other paths", others.map(anchor)),
    make("details", {}, make("summary", {}, "As a Rust test"), make("pre", {}, test)),
  ];
  by("by-hand").append(...parts);
  (document.getElementById("next") ?? by("next-steps").querySelector("a"))?.focus();
}
