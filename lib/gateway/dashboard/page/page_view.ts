import type { Overview } from "../overview_types.ts";
import type { CallPanel } from "./call_panel.ts";
import type { RunPanel } from "./run_panel.ts";
import type { TracePanel } from "./trace_panel.ts";
import { callGraph } from "./call_graph.ts";
import { heading } from "./card_parts.ts";
import { dataTable } from "./data_table.ts";
import { siteTable } from "./site_table.ts";
import { timelineView } from "./timeline_view.ts";
import { type Child, h, type Shape } from "./virtual_dom.ts";
import type { LogPanel } from "./log_panel.ts";
import { nodeDiagram } from "./node_diagram.ts";
import type { PageState } from "./page_state.ts";
import { isFolded, serviceTable } from "./service_table.ts";
import { needsToken, statusSummary, tokenView } from "./status_summary.ts";

/** The dashboard's cards that keep their own state outside `PageState`. */
export interface Panels {
  readonly call: CallPanel;
  readonly traces: TracePanel;
  readonly runs: RunPanel;
  readonly logs: LogPanel;
}

/** The whole page. */
export function pageView(state: PageState, panels: Panels): Child {
  const { overview, outage } = state;
  const content = needsToken(outage)
    ? tokenView(state)
    : [statusSummary(state), overview && clusterView(state, overview, panels)];
  return [topBar(state), h("main", { class: outage && "stale" }, content)];
}

function topBar({ overview, hasToken }: PageState): Shape {
  const logo = h(
    "svg",
    { class: "logo", viewBox: "0 0 24 24", "aria-hidden": "true" },
    h("circle", { class: "membrane", cx: 12, cy: 12, r: 10 }),
    h("circle", { cx: 14.5, cy: 10, r: 3.6 }),
  );
  return h(
    "header",
    { id: "top" },
    h("span", { class: "brand" }, logo, "cell"),
    h("span", { class: "note" }, overview?.nodes.find(({ isSelf }) => isSelf)?.name),
    overview &&
      h("nav", {}, ["Call", "Traces", "Logs"].map((title) => h("button", { "data-card": title.toLowerCase() }, title))),
    hasToken && h("button", { key: "forget", id: "forget-token" }, "Forget token"),
    h("button", { key: "theme", id: "theme" }, "Light / dark"),
  );
}

function clusterView(state: PageState, overview: Overview, { call, traces, runs, logs }: Panels): Child {
  const { inventory, selected, pictureWidth } = state;
  const services = overview.services.filter((service) => !isFolded(service, selected));
  const names = new Set(services.map(({ name }) => name));
  const unfolded = { ...overview, services, calls: overview.calls.filter(({ to }) => names.has(to)) };
  const card = (id: string, ...content: Child[]): Shape => h("section", { key: id, id, class: "card" }, content);
  const nodes = h("div", { class: "regions" }, nodeDiagram(unfolded, inventory?.gauges ?? [], selected));
  const ofRuns = runs.view(state.time);
  return [
    inventory && inventory.sites.length > 0 && card("sites", siteTable(state, inventory)),
    h(
      "div",
      { key: "pictures", class: "pictures" },
      h(
        "div",
        { class: "stack" },
        inventory && inventory.data.length > 0 && card("data", dataTable(inventory.data, selected)),
        card("history", inventory ? timelineView(inventory, selected) : heading("History", "asking the nodes")),
      ),
      card("nodes", heading("Nodes", "one sign for each instance"), nodes),
    ),
    card("services", serviceTable(state, overview.services)),
    ofRuns && card("runs", ofRuns),
    card("calls", heading("Calls", "median time in the called service"), callGraph(unfolded, selected, pictureWidth)),
    h("section", { key: "call", id: "call", class: "card", tabindex: -1 }, call.view(overview)),
    h("section", { key: "traces", id: "traces", class: "card", tabindex: -1 }, traces.view()),
    h("section", { key: "logs", id: "logs", class: "card", tabindex: -1 }, logs.view(overview)),
  ];
}
