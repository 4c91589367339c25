import type { CallRow, Rates, ServiceRow } from "../overview_types.ts";
import { type Child, h, type Shape } from "./virtual_dom.ts";
import { bytesText, durationText, microsText, NONE, percentText, rateText } from "./number_format.ts";
import { tableHead } from "./card_parts.ts";
import { mark } from "./status_icons.ts";

const RATES = ["Calls/s", "Errors/s", "p50", "p99"];

/** The instances, methods and callers of one service. */
export function serviceDetails({ name, notes, instances, methods }: ServiceRow, calls: readonly CallRow[]): Child {
  const reasons = instances.flatMap(({ instance, node, reason }) =>
    reason === null ? [] : `${instance} on ${node}: ${reason}`
  );
  return [
    [...notes, ...reasons].map((line) => h("p", { class: "remark" }, line)),
    table(
      ["Instance", "Node", "State", "Release", "Up for", "Restarts", ...RATES, "CPU", "Memory"],
      instances.map((row) => [
        [mark(row.level), row.instance],
        row.node,
        row.state,
        String(row.release ?? NONE),
        durationText(row.uptimeMs),
        String(row.restarts),
        ...rateCells(row),
        percentText(row.cpuShare),
        bytesText(row.memoryBytes),
      ]),
    ),
    h(
      "div",
      { class: "pair" },
      table(["Method", ...RATES, "Codes"], methods.map((row) => [row.method, ...rateCells(row), row.codes.join(", ")])),
      table(
        ["Caller", ...RATES],
        calls.filter(({ to }) => to === name)
          .map((row) => [row.from === "" ? "shell" : row.from === "*" ? "others" : row.from, ...rateCells(row)]),
      ),
    ),
  ];
}

function rateCells({ callsPerSecond, errorsPerSecond, p50Micros, p99Micros }: Rates): string[] {
  return [rateText(callsPerSecond), rateText(errorsPerSecond), microsText(p50Micros), microsText(p99Micros)];
}

/** Renders a table. It scrolls sideways on a phone, so it is focusable for keyboard users. */
function table(titles: readonly string[], rows: readonly (readonly Child[])[]): Shape | false {
  return rows.length > 0 && h(
    "div",
    { key: titles[0], class: "scrolls", tabindex: 0, role: "group", "aria-label": `${titles[0]}s` },
    h(
      "table",
      {},
      tableHead(titles),
      h("tbody", {}, rows.map((cells) => h("tr", {}, cells.map((cell) => h("td", {}, cell))))),
    ),
  );
}
