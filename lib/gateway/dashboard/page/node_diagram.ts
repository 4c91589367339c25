import type { GaugeRow } from "../inventory_types.ts";
import type { NodeRow, Overview, PlaceRow, ServiceRow } from "../overview_types.ts";
import { h, type Shape } from "./virtual_dom.ts";
import { bytesText, microsText, percentText } from "./number_format.ts";
import { linkTo, mark } from "./status_icons.ts";

/** The maximum number of instance marks per node. More instances are shown as a number. */
const MARKS_MAX = 6;
const STATES: { readonly [state: string]: string } = {
  failed: "has failed",
  suspect: "does not answer",
  left: "has left",
};

/** Regions as frames, their nodes as boxes, and in each the services that are deployed there with their instances. */
export function nodeDiagram(
  { nodes, services }: Overview,
  gauges: readonly GaugeRow[],
  selected: string | undefined,
): Shape[] {
  const places = Map.groupBy(
    services.flatMap((service) => service.places.map((place) => ({ service, place }))),
    ({ place }) => place.node,
  );
  const regions = [...Map.groupBy(nodes, ({ region }) => region)].sort(([a], [b]) => a < b ? -1 : 1);
  return regions.map(([region, members]) =>
    h(
      "section",
      { key: region, class: "region" },
      h("h3", {}, region),
      h(
        "div",
        { class: "nodes" },
        members.map((node) =>
          nodeView(
            node,
            gauges.filter((gauge) => gauge.node === node.name),
            (places.get(node.name) ?? []).map(({ service, place }) => placeView(service, place, selected)),
          )
        ),
      ),
    )
  );
}

function nodeView(node: NodeRow, gauges: readonly GaugeRow[], places: readonly Shape[]): Shape {
  const { name, zone, state, level, version, isSelf, rttMs, cpuShare, memoryBytes, note } = node;
  const distance = isSelf ? "this node" : rttMs === null ? "" : `${microsText(rttMs * 1000)} away`;
  const used = memoryBytes > 0 ? [`Services: CPU ${percentText(cpuShare)}`, bytesText(memoryBytes)] : [];
  const facts = [...(zone === "default" ? [] : [`zone ${zone}`]), ...used];
  return h(
    "div",
    { key: name, class: `node ${level}`, "data-node": name },
    h(
      "h4",
      {},
      mark(level),
      h("span", { class: "name", title: version === "" ? undefined : `cell ${version}` }, name),
      h("span", { class: "aside" }, STATES[state] ?? distance),
    ),
    gauges.map(gaugeView),
    facts.length > 0 && h("p", { class: "note" }, facts.join(" · ")),
    note !== null && h("p", { class: "note" }, note),
    h("ul", {}, places),
  );
}

function gaugeView({ title, level, bytes, freeBytes }: GaugeRow): Shape {
  const used = h("rect", { width: `${Math.max(0, 100 - 100 * freeBytes / bytes).toFixed(1)}%`, height: "100%" });
  const figures = h("span", {}, `${bytesText(freeBytes)} free of ${bytesText(bytes)}`);
  return h("div", { class: `gauge note ${level}` }, `${title} `, figures, h("svg", { "aria-hidden": "true" }, used));
}

function placeView({ name, instances }: ServiceRow, place: PlaceRow, selected: string | undefined): Shape {
  const { node, state, level, up, wanted, releases, near } = place;
  const here = instances.filter((instance) => instance.node === node);
  const marks = here.length > MARKS_MAX
    ? `${up} of ${wanted}`
    : here.map((instance) => mark(instance.level, `${instance.instance} is ${instance.state}`));
  return h(
    "li",
    { key: name },
    h(
      "a",
      {
        href: linkTo(name, selected),
        class: `place ${level}`,
        "aria-current": name === selected && "true",
        title: releases.length === 0 ? state : `${state}, release ${releases.join(" and ")}`,
      },
      h("span", { class: "name" }, name),
      near !== undefined && h("span", { class: "near", title: near }, "near callers"),
      h("span", { class: "marks" }, here.length === 0 ? state : marks),
    ),
  );
}
