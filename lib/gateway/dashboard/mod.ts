/**
 * The dashboard at `/`. It should show within five seconds that something is wrong, and where.
 *
 * **The gateway evaluates, and the page only draws.** Every second the gateway turns the nodes' reports into an
 * `Overview` (`build_overview.ts`) with a list of findings (`state_findings.ts`). Both are pure functions. The page puts
 * the findings first, and marks their service and node in every chart.
 *
 * **The user's sites, data, machines and history come next**, as an `Inventory` (`build_inventory.ts`). It changes
 * slowly, so `inventory_collector.ts` asks for it every few seconds, once for all open pages, over the poller's
 * connections. A site's requests are counted by the gateways, because a worker never sees those of an outage.
 *
 * **There are two streams of JSON lines.** `/_cell/live` sends the history and then one overview per second, and
 * `/_cell/logs` sends the log lines of all nodes. The page reads them with `fetch`, because an EventSource cannot send
 * a token. Both contain only the services that the token may see. The page's files hold no data and need no token.
 *
 * **Past log lines are searched on the nodes** (`log_search.ts`). The page asks for the newest that match, and for older
 * ones on request. The search and the stream overlap, and `page/log_lines.ts` shows a line that both give once.
 *
 * **Traces are collected only while a page requests them** (`serve_traces.ts`). Each process records a few spans
 * (`lib/rpc/recording`). `span_collector.ts` keeps the latest ones of all nodes, and `build_traces.ts` joins those that
 * a token may see.
 *
 * **Runs of workflows** are read from the selected service, through the agent (`serve_runs.ts`).
 *
 * **The form makes ordinary calls.** `method_forms.ts` turns types into fields, and the page posts to `/SERVICE/METHOD`
 * like any client, so the gate and the access lists need no second implementation.
 *
 * **The page consists of plain modules** (`page/`), type-checked against the DOM. A macro strips their types while Cell
 * is built. `page/virtual_dom.ts` is the only place that touches the document, and it writes only text and attributes.
 * The page's content security policy forbids HTML from strings, so a name or a log line cannot become markup.
 */
export { serveDashboard } from "./serve_dashboard.ts";
export { serveForms } from "./serve_forms.ts";
export { serveRuns } from "./serve_runs.ts";
export { serveTraces } from "./serve_traces.ts";
export { buildOverview } from "./build_overview.ts";
export type { ClusterFinding } from "./overview_types.ts";
