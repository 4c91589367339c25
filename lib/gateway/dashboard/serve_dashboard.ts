import { extname } from "node:path";
import { answerWithin, CellError, SECOND } from "../../base/mod.ts";
import { RECENT_MS_MAX } from "../../service/inspect/mod.ts";
import type { Gateway, StartedPart } from "../context/mod.ts";
import { assertObserves, type Grant } from "../access/mod.ts";
import type { ClusterPoller } from "../poller/mod.ts";
import { buildOverview } from "./build_overview.ts";
import { pageFiles } from "./embed_page.ts" with { type: "macro" };
import { InventoryFeed } from "./inventory_feed.ts";
import type { Inventory } from "./inventory_types.ts";
import { jsonLinesStream, type LineSource } from "./json_lines_stream.ts";
import { BATCH_MS, LogFeed } from "./log_feed.ts";
import { logFilterOf, pageSearchOf } from "./log_query.ts";
import { searchAllLogs } from "./log_search.ts";
import type { LiveLine, LogAnswer, Overview } from "./overview_types.ts";
import { ServiceHistory, STEP_MS } from "./service_history.ts";

/** The maximum number of open dashboard streams. Each page uses two, and a third while it searches. */
const STREAMS_MAX = 64;
/** The maximum number of streams per token, so that one token cannot use them all. */
const STREAMS_PER_GRANT_MAX = 32;
const SHARED_MS = SECOND / 2;
/** How long a first line waits for the inventory, so that the cards do not move once they are drawn. */
const FIRST_INVENTORY_MS_MAX = SECOND / 4;
/** A quiet log sends an empty batch this often, so that proxies keep the stream open. */
const QUIET_MS_MAX = 10 * SECOND;
const TYPES: { readonly [extension: string]: string } = {
  ".ts": "text/javascript",
  ".css": "text/css",
  ".html": "text/html",
};
/** The Content-Security-Policy: no external resources, inline scripts or styles, HTML from strings, or framing. */
const POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; " +
  "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

/** Adds the page at `/` and its streams, and keeps the history until the gateway stops. */
export function serveDashboard(gateway: Gateway, poller: ClusterPoller): StartedPart {
  const { routes, view, services, requests, stopping } = gateway;
  const files = new Map(pageFiles());
  const history = new ServiceHistory();
  const inventories = new InventoryFeed(gateway, poller);
  const timer = setInterval(() => {
    history.add(poller.nodes().flatMap(({ work }) => work(STEP_MS)));
    inventories.onStep();
  }, STEP_MS);
  stopping.addEventListener("abort", () => clearInterval(timer));

  const streams = new Set<{ readonly grant: Grant }>();
  const stream = (grant: Grant, everyMs: number, open: () => LineSource): Response => {
    const own = [...streams].filter((other) => other.grant === grant);
    if (streams.size >= STREAMS_MAX || own.length >= STREAMS_PER_GRANT_MAX) {
      throw new CellError("RESOURCE_EXHAUSTED", `too many dashboards are open at this gateway: close one`);
    }
    const source = open();
    const place = { grant };
    streams.add(place);
    const dispose = (): void => {
      streams.delete(place);
      source[Symbol.dispose]();
    };
    return jsonLinesStream({ ...source, [Symbol.dispose]: dispose }, everyMs, [grant.revoked, stopping]);
  };

  // Pages with the same token share an overview, because building one blocks the gateway's calls.
  const overviews = new WeakMap<Grant, { overview: Overview; atMs: number }>();
  const overviewFor = (grant: Grant): Overview => {
    const known = overviews.get(grant);
    if (known !== undefined && performance.now() - known.atMs < SHARED_MS) return known.overview;
    const { kept, rttMs } = poller;
    const usualP99Micros = (service: string) => history.usualP99Micros(service);
    const missed = requests.missed(RECENT_MS_MAX);
    const sources = { nodes: poller.nodes(), catalog: view.state.instances, kept, missed, rttMs, usualP99Micros };
    const overview = buildOverview({ ...sources, roles: services.roles }, (service) => grant.maySee(service));
    overviews.set(grant, { overview, atMs: performance.now() });
    return overview;
  };

  const live = (grant: Grant): LineSource => {
    const watching = poller.watch();
    let steps = 0;
    let sent: Inventory | undefined;
    const next = (): LiveLine => {
      const part = history.since(steps, (service) => grant.maySee(service));
      steps = history.steps;
      void inventories.refresh();
      const latest = inventories.inventoryFor(grant);
      const inventory = latest === sent ? undefined : latest;
      sent = latest;
      return { overview: overviewFor(grant), history: part, time: Date.now(), ...inventory && { inventory } };
    };
    return { next, [Symbol.dispose]: () => watching[Symbol.dispose]() };
  };

  routes.get("/", () => pageFile(files, "index.html"));
  routes.get("/_cell/page/:name", (c) => pageFile(files, c.req.param("name")));
  routes.get("/_cell/live", async ({ env: { grant }, req }) => {
    assertObserves(grant);
    // Open no stream for HEAD: the runtime would neither read nor cancel its body, so it would stay open.
    if (req.raw.method === "HEAD") return new Response();
    // Poll now, since the last poll may be seconds old. Ignore a failure, which the dashboard shows as a problem.
    await Promise.allSettled([poller.pollHere(), answerWithin(inventories.refresh(), FIRST_INVENTORY_MS_MAX)]);
    if (req.raw.signal.aborted) return new Response();
    return stream(grant, SECOND, () => live(grant));
  });
  routes.get("/_cell/logs", ({ env: { grant }, req }) => {
    const filter = logFilterOf(req.query(), grant);
    if (req.raw.method === "HEAD") return new Response();
    return stream(grant, BATCH_MS, () => batchesOf(new LogFeed(poller, filter)));
  });
  routes.get("/_cell/log-search", ({ env: { grant }, req }) => {
    const search = pageSearchOf(req.query(), grant);
    if (req.raw.method === "HEAD") return new Response();
    return stream(grant, BATCH_MS, () => answerOf((signal) => searchAllLogs(poller, search, signal)));
  });
  return { methods: { recentRequests: () => inventories.recentRequests() } };
}

function batchesOf(feed: LogFeed): LineSource {
  let sentAtMs = -Infinity;
  const next = (): object | undefined => {
    const nowMs = performance.now();
    const batch = feed.take(nowMs);
    if (batch.rows.length === 0 && nowMs - sentAtMs < QUIET_MS_MAX) return undefined;
    sentAtMs = nowMs;
    return batch;
  };
  return { next, [Symbol.dispose]: () => feed[Symbol.dispose]() };
}

/** Sends empty lines until the answer is there, because proxies close a connection that is quiet during a long search. */
function answerOf(search: (signal: AbortSignal) => Promise<LogAnswer>): LineSource {
  const ending = new AbortController();
  let answer: LogAnswer | undefined;
  void search(ending.signal).then((found) => answer = found);
  return { next: () => answer ?? {}, isDone: () => answer !== undefined, [Symbol.dispose]: () => ending.abort() };
}

function pageFile(files: ReadonlyMap<string, string>, name: string): Response {
  const text = files.get(name);
  if (text === undefined) throw new CellError("NOT_FOUND", "the dashboard has no such file");
  return new Response(text, {
    headers: {
      "Content-Type": `${TYPES[extname(name)]}; charset=utf-8`,
      "Content-Security-Policy": POLICY,
      "X-Content-Type-Options": "nosniff",
      "Referrer-Policy": "no-referrer",
      "Cache-Control": "no-cache",
    },
  });
}
