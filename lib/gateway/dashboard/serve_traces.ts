import { answerWithin, jsonText, SECOND } from "../../base/mod.ts";
import { assertObserves, type Grant } from "../access/mod.ts";
import type { Gateway } from "../context/mod.ts";
import { JSON_HEADERS } from "../http_mapping/mod.ts";
import type { ClusterPoller } from "../poller/mod.ts";
import { buildTraces, hasFailed, slowestOf } from "./build_traces.ts";
import { SpanCollector } from "./span_collector.ts";
import type { Trace, TracesAnswer } from "./trace_types.ts";

/** How long traces are cached for requests with the same token. It is also the longest wait for a node. */
const SHARED_MS = SECOND / 2;

/** Adds `/_cell/traces?service=NAME&id=TRACE&failed`. Only such a request makes the gateway fetch spans. */
export function serveTraces({ routes }: Gateway, poller: ClusterPoller): void {
  const collector = new SpanCollector(() => poller.spanSources());
  const shared = new Map<Grant, Promise<Trace[]>>();
  const tracesFor = async (grant: Grant): Promise<Trace[]> => {
    await answerWithin(collector.collect(performance.now()), SHARED_MS);
    setTimeout(() => shared.delete(grant), SHARED_MS).unref();
    return buildTraces(collector.spans, (service) => grant.maySee(service));
  };
  routes.get("/_cell/traces", async ({ env: { grant }, req }) => {
    assertObserves(grant);
    const { service, id, failed } = req.query();
    if (!shared.has(grant)) shared.set(grant, tracesFor(grant));
    const traces = await shared.get(grant)!;
    const slowest = slowestOf(failed === undefined ? traces : traces.filter(hasFailed), service);
    const chosen = traces.find(({ summary }) => summary.id === (id ?? slowest[0]?.id)) ?? null;
    const answer: TracesAnswer = { slowest, chosen, missing: collector.missing };
    return new Response(jsonText(answer), { headers: JSON_HEADERS });
  });
}
