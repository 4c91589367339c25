import type { Inventory, SiteRow } from "../inventory_types.ts";
import { heading, nodesText, tableHead, verdictView } from "./card_parts.ts";
import { durationText, rateText } from "./number_format.ts";
import type { PageState } from "./page_state.ts";
import { sparkline } from "./sparkline.ts";
import { linkTo, mark } from "./status_icons.ts";
import { type TimeAxis, timeAxis } from "./time_axis.ts";
import { type Child, h, type Shape } from "./virtual_dom.ts";

/** The maximum number of hosts shown for a site that is not selected. Hosts with a problem come first. */
const HOSTS_SHOWN_MAX = 3;
const COLUMNS = [
  { title: "Requests", kind: "calls", key: "requests" },
  { title: "Errors (5xx)", kind: "errors", key: "errors" },
] as const;

/** Each site with its hosts and their certificates, and the answers that its visitors got. */
export function siteTable(state: PageState, { sites, uncounted }: Inventory): Child {
  const axis = timeAxis(state, sites.map(({ requests }) => requests));
  const head = tableHead(["Site", "Hosts and certificates", ...COLUMNS.map(({ title }) => title)]);
  return [
    heading("Sites", [`the last ${axis.span}`, axis.agoMs > 0 && `, and rates ${durationText(axis.agoMs)} ago`]),
    h("table", { class: "rows" }, head, h("tbody", {}, sites.map((site) => siteView(state, site, axis)))),
    uncounted.length > 0 && h("p", { class: "note" }, `Requests at ${nodesText(uncounted)} are not counted.`),
  ];
}

function siteView({ overview, selected, pointer, graphs }: PageState, site: SiteRow, axis: TimeAxis): Shape {
  const { service } = site;
  const level = overview?.services.find(({ name }) => name === service)?.level ?? "off";
  const cells = COLUMNS.map(({ title, kind, key }) => {
    const total = site[key].reduce((sum, count) => sum + count, 0);
    // The current step is incomplete, so the right edge repeats the one before it.
    const values = Array.from(
      { length: axis.steps + 1 },
      (_, at) => site[key][Math.max(0, axis.steps - 1 - at)] ?? null,
    );
    const perSecond = (values[Math.round((pointer ?? 1) * axis.steps)] ?? 0) * 1000 / graphs.stepMs;
    const figures = [
      h("b", { class: total > 0 ? "some" : "none" }, total.toLocaleString("en-US")),
      total > 0 && h("span", { class: "note" }, `${rateText(perSecond)}/s`),
    ];
    const graph = sparkline(values, `${title} in the last ${axis.span}`, pointer, axis.marksOf(service));
    return h("td", { class: `graph ${kind}`, "data-title": title }, h("div", { class: "figures" }, figures), graph);
  });
  return h(
    "tr",
    { key: service, class: level, "data-site": service },
    h("th", { scope: "row" }, h("a", { href: linkTo(service, selected) }, mark(level), service)),
    h("td", { class: "hosts" }, hostsView(site, service === selected ? Infinity : HOSTS_SHOWN_MAX)),
    cells,
  );
}

function hostsView({ addresses }: SiteRow, shownMax: number): Child {
  if (addresses.length === 0) return h("span", { class: "note" }, "no published host");
  const rankOf = ({ certificate }: SiteRow["addresses"][number]): number => ["warn", "bad"].indexOf(certificate.level);
  const shown = addresses.toSorted((a, b) => rankOf(b) - rankOf(a)).slice(0, shownMax);
  return [
    shown.map(({ address, certificate }) => h("div", {}, h("span", {}, address), " ", verdictView(certificate))),
    addresses.length > shownMax && h("span", { class: "note" }, `and ${addresses.length - shownMax} more`),
  ];
}
