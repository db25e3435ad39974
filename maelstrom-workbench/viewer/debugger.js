// The controls of the step debugger: what can happen next, operations of clients, and the steps so far.

import { by, make, prose, section } from "./dom.js";
import { clock, cut, plain, plural, withoutEscapes } from "./format.js";
import { report } from "./report.js";

/** @import { Anchor, Menu, MenuEntry } from "./types.js" */

/** @param {[string, string]} link */
const anchor = ([text, href]) => make("a", { href }, text);

/**
 * Creates the link to a step. Its fields are in its title.
 * @param {Anchor} link
 */
const stepAnchor = ({ label, title, address }) => make("a", { href: address, title }, label);

/**
 * Creates the row of a message or a node, with what can happen to it. The fields of a message unfold.
 * @param {MenuEntry} entry
 */
function row({ subject, name, fields, actions }) {
  const heading = fields
    ? make("details", {}, make("summary", { title: cut(fields, 500) }, name), make("pre", {}, fields))
    : make("span", {}, name);

  const links = actions.map(({ label, title, address }) =>
    make("a", { href: address, title, ariaLabel: `${title}: ${subject}` }, label),
  );

  const item = make("li", {}, heading, make("span", { className: "actions" }, ...links));
  item.dataset.subject = subject;
  return item;
}

/**
 * Creates a list for the messages of each link, and one for the nodes.
 * @param {MenuEntry[]} next
 */
function nextSteps(next) {
  const linkOf = (/** @type {MenuEntry} */ { route }) => route ?? "";
  const links = [...new Set(next.map(linkOf))].sort(
    (a, b) => Number(!a) - Number(!b) || a.localeCompare(b, "en", { numeric: true }),
  );

  return links.map((link) => {
    const entries = next.filter((entry) => linkOf(entry) === link);
    const name = make("h3", {}, link || "nodes");
    return make("div", {}, name, make("ul", {}, ...entries.map(row)));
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

/**
 * Creates the list of what happened before the first step that a person can choose.
 * @param {Menu["earlier"]} earlier
 */
function earlierSteps({ listed, unlisted }) {
  if (!listed.length) return [];

  const steps = listed.map(([time, text]) => make("li", {}, `${clock(time)}: `, ...prose(text)));
  return [
    make("h2", {}, "Earlier in the test's run"),
    ...(unlisted ? [make("p", {}, `The list leaves out ${plural(unlisted, "step")}.`)] : []),
    make("ul", { id: "earlier-steps" }, ...steps),
  ];
}

/**
 * Replaces the verdict on the steps so far, which would be taken for that of the failing run.
 * @param {string} failure
 */
function announce(failure) {
  const text = `The test's run went on to fail: ${withoutEscapes(failure)}`;

  document.title = `no failure yet: ${report.info.workload}`;
  by("verdict").textContent = "no failure yet";
  by("verdict").className = "unknown";
  by("cause").replaceChildren(...prose(text));
  by("cause").title = plain(text);
}

/** Shows the controls, if this page is the step debugger. */
export function showControls() {
  const { by_hand: controls, menu } = report;
  by("by-hand").hidden = !controls;
  if (!controls || !menu) return;
  const { at, first_step, further, problem, requests, test, text } = controls;
  const { earlier, failure, follow, next, others, path } = menu;
  if (failure !== null && report.verdict !== "invalid") announce(failure);

  const [about, after] = text ?? [];
  const choices = [
    ...(problem ? [make("p", { className: "lost" }, ...prose(problem))] : []),
    ...(about ? about.split("\n").map((line) => make("p", { className: "about" }, ...prose(line))) : []),
    ...(after ? [make("p", {}, make("a", { id: "next", href: after }, "next →"))] : []),
    ...(follow.length ? [make("p", { id: "follow" }, ...follow.map(stepAnchor))] : []),
    ...(requests.length ? [make("h2", {}, "A client begins"), operationForm(at, requests)] : []),
    ...(next.length ? [make("h2", {}, "What happens next?")] : []),
    make("div", { id: "next-steps" }, ...nextSteps(next)),
    make("p", { id: "further-steps", className: "actions" }, ...further.map(anchor)),
    ...section("Other paths", others.map(stepAnchor)),
    ...(test ? [make("details", {}, make("summary", {}, "As a Rust test"), make("pre", {}, test))] : []),
  ];
  const past = [
    ...earlierSteps(earlier),
    make("h2", {}, "Steps so far (click one to go back)"),
    make("ol", { start: first_step }, ...path.map((step) => make("li", {}, stepAnchor(step)))),
  ];

  // Each part scrolls by itself, so that the last steps are always in view.
  by("by-hand").append(make("div", { id: "choices" }, ...choices), make("div", { id: "past", tabIndex: 0 }, ...past));
  by("past").scrollTop = by("past").scrollHeight;

  // Scrolling to the link would hide the beginning of a long caption.
  const first = ["#next", "#follow a", "#next-steps a", "#further-steps a"].map((it) => document.querySelector(it));
  first.find((link) => link instanceof HTMLElement)?.focus({ preventScroll: true });
}
