import type { DataRow } from "../inventory_types.ts";
import { heading, tableHead, verdictView } from "./card_parts.ts";
import { linkTo } from "./status_icons.ts";
import { type Child, h } from "./virtual_dom.ts";

/** Each service's data, with its copies and its last backup. */
export function dataTable(data: readonly DataRow[], selected: string | undefined): Child {
  const rows = data.map(({ service, summary, copies, backup }) =>
    h(
      "tr",
      { key: service, class: summary.level, "data-copied": service },
      h("th", { scope: "row" }, h("a", { href: linkTo(service, selected) }, service)),
      h("td", { "data-title": "Copies" }, verdictView(summary)),
      h("td", { class: "copies" }, copies.map((copy) => [verdictView(copy), " "])),
      h("td", { "data-title": "Last backup" }, verdictView(backup)),
    )
  );
  const head = tableHead(["Service", "Copies", "Where", "Last backup"]);
  return [heading("Data", null), h("table", { class: "rows" }, head, h("tbody", {}, rows))];
}
