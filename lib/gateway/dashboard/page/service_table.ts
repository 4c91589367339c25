import type { Point, Rates, ServiceRow } from "../overview_types.ts";
import { type Child, h, type Shape } from "./virtual_dom.ts";
import { durationText, microsText, NONE, rateText } from "./number_format.ts";
import { linkTo, mark } from "./status_icons.ts";
import type { PageState } from "./page_state.ts";
import { serviceDetails } from "./service_details.ts";
import { type GraphMark, sparkline } from "./sparkline.ts";
import { heading, searchInput, tableHead } from "./card_parts.ts";
import { type TimeAxis, timeAxis } from "./time_axis.ts";

const NODES_NAMED_MAX = 4;
const orNone = (value: number | null): string => value === null ? NONE : rateText(value);
/** The table's metric columns, in the order of a `Point`'s elements. */
const COLUMNS = [
  { title: "Calls/s", kind: "calls", text: orNone },
  { title: "Errors/s", kind: "errors", text: orNone },
  { title: "p50", kind: "latency", text: microsText },
  { title: "p99", kind: "latency", text: microsText },
] as const;

/** Every service with its figures now and as graphs. The selected one shows its instances and methods. */
export function serviceTable(state: PageState, services: readonly ServiceRow[]): Child {
  const axis = timeAxis(state);
  const caption = axis.agoMs === 0
    ? `last 5 s, and graphs of the last ${axis.span}; dashed lines are deploys`
    : `${durationText(axis.agoMs)} ago`;
  const { search, selected } = state;
  // The selected service stays, because links elsewhere on the page lead to its row.
  const found = services.filter(({ name }) => name.includes(search) || name === selected);
  const own = found.filter(({ isRole }) => !isRole);
  const roles = found.filter(({ isRole }) => isRole);
  const absence = search === ""
    ? ["Nothing runs yet. ", h("code", {}, "cell deploy FILE"), " starts a service."]
    : roles.length === 0 && "No service has such a name.";
  return [
    heading("Services", caption, searchInput("service-search", "Search services", "Search by name")),
    own.length === 0 ? absence && h("p", { class: "empty" }, absence) : tableOf(state, own, axis),
    roles.length > 0 && h(
      "details",
      { id: "roles", open: search !== "" || roles.some((role) => !isFolded(role, selected)) },
      h("summary", {}, `Cell's own roles: ${roles.map(({ name }) => name).join(", ")}`),
      tableOf(state, roles, axis),
    ),
  ];
}

/** Whether a service is one of Cell's own roles, and neither in trouble nor selected. */
export function isFolded({ name, isRole, level }: ServiceRow, selected: string | undefined): boolean {
  return isRole && name !== selected && (level === "ok" || level === "off");
}

function tableOf(state: PageState, services: readonly ServiceRow[], { steps, span, marksOf }: TimeAxis): Shape {
  const { graphs, pointer, selected, overview } = state;
  const titles = ["Service", "Up", "Where", ...COLUMNS.map(({ title }) => title)];
  const rows = services.map((service) => {
    const points = [...graphs.points.get(service.name) ?? [], pointOf(service)];
    const cells = COLUMNS.map((column, at) => {
      const values = [
        ...new Array<null>(steps + 1 - points.length).fill(null),
        ...points.map((point) => point[at] ?? null),
      ];
      return graphCell(column, values, span, pointer, marksOf(service.name));
    });
    return [
      serviceView(service, cells, selected),
      service.name === selected &&
      h(
        "tr",
        { key: "", class: "details" },
        h("td", { colspan: titles.length }, serviceDetails(service, overview!.calls)),
      ),
    ];
  });
  return h("table", { class: "services" }, tableHead(titles), h("tbody", {}, rows));
}

function pointOf({ callsPerSecond, errorsPerSecond, p50Micros, p99Micros }: Rates): Point {
  return [callsPerSecond, errorsPerSecond, p50Micros, p99Micros];
}

function serviceView(service: ServiceRow, graphs: readonly Shape[], selected: string | undefined): Shape {
  const { name, level, up, wanted, keep, places } = service;
  const releases = [...new Set(places.flatMap((place) => place.releases))].sort((a, b) => a - b);
  const about = [releases.length > 0 && `release ${releases.join(", ")}`, keep !== null && `keep ${keep}`];
  const more = places.length - NODES_NAMED_MAX;
  return h(
    "tr",
    { key: name, class: level, "data-service": name, "aria-current": name === selected && "true" },
    h(
      "th",
      { scope: "row" },
      h("a", { href: linkTo(name, selected), "aria-expanded": String(name === selected) }, mark(level), name),
      h("span", { class: "note" }, about.filter(Boolean).join(" · ")),
    ),
    h(
      "td",
      { class: up < wanted ? "up short" : "up" },
      wanted === 0 && up === 0 ? places[0]?.state ?? NONE : `${up} of ${wanted}`,
    ),
    h(
      "td",
      { class: "where" },
      places.slice(0, NODES_NAMED_MAX).map(({ node }) => node).join(", "),
      more > 0 && ` +${more}`,
    ),
    graphs,
  );
}

function graphCell(
  { title, kind, text }: (typeof COLUMNS)[number],
  values: readonly (number | null)[],
  span: string,
  pointer: number | undefined,
  marks: readonly GraphMark[],
): Shape {
  const value = values[Math.round((pointer ?? 1) * (values.length - 1))] ?? null;
  const most = Math.max(0, ...values.map((one) => one ?? 0));
  return h(
    "td",
    { class: `graph ${kind}`, "data-title": title },
    h(
      "div",
      { class: "figures" },
      h("b", { class: value ? "some" : "none" }, text(value)),
      most > 0 && h("span", { class: "note" }, `max ${text(most)}`),
    ),
    sparkline(values, `${title} in the last ${span}`, pointer, marks),
  );
}
