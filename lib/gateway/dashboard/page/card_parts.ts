import type { Verdict } from "../inventory_types.ts";
import { mark } from "./status_icons.ts";
import { type Attributes, type Child, h, type Shape } from "./virtual_dom.ts";

const NODES_NAMED_MAX = 4;
const DAY_FORMAT = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short" });

/** The title of a card, with a note beside it, and perhaps a control at the far end. */
export function heading(title: string, note: Child, control?: Shape): Shape {
  const end = control && h("div", { class: "controls at-end" }, control);
  return h("header", {}, h("h2", {}, title), h("span", { class: "note" }, note), end);
}

/** A field for words to search for. */
export function searchInput(id: string, label: string, placeholder: string, more: Attributes = {}): Shape {
  const plain = { autocapitalize: "off", spellcheck: "false" };
  return h("input", { id, type: "search", maxlength: 200, placeholder, "aria-label": label, ...plain, ...more });
}

/** The title of a card, with controls beside it. */
export function controlsHeading(title: string, ...controls: Child[]): Shape {
  return h("header", {}, h("h2", {}, title), h("div", { class: "controls" }, controls));
}

/** The titles of a table's columns. */
export function tableHead(titles: readonly string[]): Shape {
  return h("thead", {}, h("tr", {}, titles.map((title) => h("th", { scope: "col" }, title))));
}

/** A state with its icon, and its detail on a line below. */
export function verdictView({ level, text, detail }: Verdict): Child {
  return [h("span", { class: `state ${level}` }, mark(level, ""), text), detail && h("p", { class: "note" }, detail)];
}

/** Names the first few nodes, and counts the others. */
export function nodesText(nodes: readonly string[]): string {
  const more = nodes.length - NODES_NAMED_MAX;
  return nodes.slice(0, NODES_NAMED_MAX).join(", ") + (more > 0 ? ` and ${more} more` : "");
}

/** A time of day in the browser's zone, with its date unless that is today. */
export function timeView(epochMs: number): Shape {
  const date = new Date(epochMs);
  const day = date.toDateString() === new Date().toDateString() ? "" : `${DAY_FORMAT.format(date)} `;
  return h("time", { datetime: date.toISOString() }, day + date.toTimeString().slice(0, 8));
}
