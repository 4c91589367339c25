import type { Point, Rates, ServiceRow } from "../overview_types.ts";
import { type Child, h, type Shape } from "./virtual_dom.ts";
import { durationText, microsText, NONE, rateText } from "./number_format.ts";
import { linkTo, mark } from "./status_icons.ts";
import type { PageState } from "./page_state.ts";
import { serviceDetails } from "./service_details.ts";
import { sparkline } from "./sparkline.ts";

/** The minimum number of points that a graph spans, even if the gateway has just started. */
const POINTS_MIN = 12;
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
  const { graphs, pointer, selected, overview } = state;
  const count = Math.max(POINTS_MIN, ...[...graphs.points.values()].map(({ length }) => length));
  const agoMs = pointer === undefined ? 0 : (count - Math.round(pointer * count)) * graphs.stepMs;
  const span = durationText(count * graphs.stepMs).replace("60 min", "hour");
  const caption = agoMs === 0 ? `last 5 s, and graphs of the last ${span}` : `${durationText(agoMs)} ago`;
  const heading = h("header", {}, h("h2", {}, "Services"), h("span", { class: "note" }, caption));
  if (services.length === 0) {
    return [
      heading,
      h("p", { class: "empty" }, "Nothing runs yet. ", h("code", {}, "cell deploy FILE"), " starts a service."),
    ];
  }
  const titles = ["Service", "Up", "Where", ...COLUMNS.map(({ title }) => title)];
  const rows = services.map((service) => {
    const points = [...graphs.points.get(service.name) ?? [], pointOf(service)];
    const cells = COLUMNS.map((column, at) => {
      const values = [
        ...new Array<null>(count + 1 - points.length).fill(null),
        ...points.map((point) => point[at] ?? null),
      ];
      return graphCell(column, values, span, pointer);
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
  const head = h("thead", {}, h("tr", {}, titles.map((title) => h("th", { scope: "col" }, title))));
  return [heading, h("table", { class: "services" }, head, h("tbody", {}, rows))];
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
    sparkline(values, `${title} in the last ${span}`, pointer),
  );
}
