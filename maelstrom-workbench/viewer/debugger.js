// The controls of the step debugger: what can happen next, operations of clients, and the steps so far.

import { by, make, prose, section } from "./dom.js";
import { cut } from "./format.js";
import { report } from "./report.js";

/** @import { Controls } from "./types.js" */

/** A message as traces have it: its link, its kind, and its fields. */
const MESSAGE = /^(\S+ → \S+): (\S+)(?: (.*))?$/s;

/** The words on the links of actions. Their titles have the full text. */
const SHORT = new Map([
  ["deliver a copy", "copy"],
  ["lose", "drop"],
  ["fire a timer", "timer"],
  ["fire only the next", "next timer"],
  ["kill and restart", "kill"],
  ["cut off", "isolate"],
  ["connect again", "reconnect"],
]);

/**
 * Traces number their clients, which the history knows as processes. One name is enough.
 * @param {string} text
 */
const withoutClients = (text) =>
  text.replace(/(?<=^|up to | → )c\d+(?= → |: )/g, (name) => (report.nodes.includes(name) ? name : "client"));

/** @param {[string, string]} link */
const anchor = ([text, href]) => make("a", { href }, text);

/**
 * Creates the link to a step. Its fields are in its title.
 * @param {[string, string]} link
 */
const stepAnchor = ([text, href]) => make("a", { href, title: text }, withoutClients(text).replace(/ \{.*/s, ""));

/**
 * Creates the row of a message or a node, with what can happen to it. The fields of a message unfold.
 * @param {Controls["next"][number]} entry
 */
function row([subject, actions]) {
  const [, , kind = subject, fields] = MESSAGE.exec(subject) ?? [];
  const name = fields
    ? make("details", {}, make("summary", { title: cut(fields, 500) }, kind), make("pre", {}, fields))
    : make("span", {}, kind);

  const links = actions.map(([title, href]) => {
    const text = SHORT.get(title) ?? title.replace("deliver with ", "");
    return make("a", { href, title, ariaLabel: `${title}: ${subject}` }, text);
  });

  const item = make("li", {}, name, make("span", { className: "actions" }, ...links));
  item.dataset.subject = subject;
  return item;
}

/**
 * Creates a list for the messages of each link, and one for the nodes.
 * @param {Controls["next"]} next
 */
function nextSteps(next) {
  const linkOf = (/** @type {Controls["next"][number]} */ [subject]) => MESSAGE.exec(subject)?.[1] ?? "";
  const links = [...new Set(next.map(linkOf))].sort(
    (a, b) => Number(!a) - Number(!b) || a.localeCompare(b, "en", { numeric: true }),
  );

  return links.map((link) => {
    const rows = next.filter((entry) => linkOf(entry) === link).map(row);
    const name = make("h3", {}, withoutClients(`${link}: `).slice(0, -2) || "nodes");
    return make("div", {}, name, make("ul", {}, ...rows));
  });
}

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
  const [about, after] = text ?? [];
  const parts = [
    ...(problem ? [make("p", { className: "lost" }, ...prose(problem))] : []),
    ...(about ? about.split("\n").map((line) => make("p", { className: "about" }, ...prose(line))) : []),
    ...(after ? [make("p", {}, make("a", { id: "next", href: after }, "next →"))] : []),
    make("h2", {}, "A client begins"),
    operationForm(at, requests),
    make("h2", {}, "What happens next?"),
    make("div", { id: "next-steps" }, ...nextSteps(next)),
    make("p", { className: "actions" }, ...further.map(anchor)),
    make("h2", {}, "Steps so far (click one to go back)"),
    make("ol", { start: first_step }, ...path.map((step) => make("li", {}, stepAnchor(step)))),
    ...section("Other paths", others.map(stepAnchor)),
    make("details", {}, make("summary", {}, "As a Rust test"), make("pre", {}, test)),
  ];
  by("by-hand").append(...parts);
  (document.getElementById("next") ?? by("next-steps").querySelector("a"))?.focus();
}
