import type { Inventory, TimelineRow } from "../inventory_types.ts";
import { heading, nodesText, timeView } from "./card_parts.ts";
import { type Child, h, type Shape } from "./virtual_dom.ts";

/** The latest entries of `cell history`: all of them, or the ones about the selected service and the nodes. */
export function timelineView({ timeline, unasked }: Inventory, selected: string | undefined): Child {
  const rows = timeline.filter(({ service }) => selected === undefined || service === null || service === selected);
  const command = h("code", {}, "cell history", selected && ` ${selected}`);
  return [
    heading("History", [command, " goes further back"]),
    rows.length === 0
      ? h("p", { class: "empty" }, "No recent entries.")
      : h("ul", { tabindex: 0, "aria-label": "History" }, rows.map(rowView)),
    unasked.length > 0 && h("p", { class: "note" }, `The entries of ${nodesText(unasked)} are missing.`),
  ];
}

function rowView({ time, kind, service, node, text }: TimelineRow): Shape {
  const place = service !== null && node !== null && h("span", { class: "note" }, ` · ${node}`);
  // `bdi` keeps right-to-left text in a commit's subject from reordering the names around it.
  const sentence = h("span", {}, h("b", {}, service ?? node), " ", h("bdi", {}, text), place);
  return h("li", { key: time, "data-kind": kind }, timeView(time), " ", sentence);
}
