import { join } from "node:path";
import { logFailure, withoutRepeats } from "../../base/mod.ts";
import { cacheDirectory } from "../../host/home/mod.ts";
import type { Gateway, StartedPart } from "../context/mod.ts";
import { assertObserves } from "../access/mod.ts";
import type { ClusterPoller } from "../poller/mod.ts";
import { keptFindings } from "../../service/findings/mod.ts";
import { CONTENT_TYPES, exposition, formatFor } from "./exposition.ts";
import { readTotals, writeTotals } from "./totals_file.ts";
import { metricFamilies } from "./metric_families.ts";

/** Adds `GET /metrics`. Each request polls the processes. */
export function serveMetrics(
  { name, routes, view, requests, settings, log }: Gateway,
  poller: ClusterPoller,
): StartedPart {
  const path = join(cacheDirectory(), `${name}-totals.json`);
  const totals = readTotals(path, performance.now());
  const logOnce = withoutRepeats(log);
  const save = (): void =>
    logFailure(
      logOnce,
      "warn: the totals of /metrics will begin again with the gateway",
      () => writeTotals(path, totals),
    );

  let pids: number[] = [];
  poller.onReport((report, ended, nowMs) => {
    totals.enter(report, ended, nowMs);
    const before = pids;
    pids = report.readings.map(({ pid }) => pid);
    // Save only when a process has exited. The counters of a live process can be read again.
    if (ended.length > 0 || before.some((pid) => !pids.includes(pid))) save();
  });

  routes.get("/metrics", async (c) => {
    const { grant } = c.env;
    assertObserves(grant);
    const report = await poller.pollHere();
    const accounts = totals.accounts.filter(({ service }) => grant.maySee(service));
    const kept = poller.kept.filter(({ name }) => grant.maySee(name));
    const format = formatFor(c.req.header("accept"));
    const answered = requests.counts.filter(({ service }) => grant.maySee(service));
    // Ignore an error here: the metric `cell_agent_up` reports an agent that does not answer.
    const status = settings.isPublic ? await view.agent?.publicNode().catch(() => null) : null;
    const domains = (status?.domains ?? []).filter(({ services }) => services.some((service) => grant.maySee(service)));
    const findings = [...report.findings, ...kept.flatMap(keptFindings)]
      .filter(({ service }) => service === undefined || grant.maySee(service));
    const sources = { accounts, kept, answered, domains, findings, report, cluster: view.state };
    const text = exposition(metricFamilies(sources), format);
    return c.body(text, 200, { "Content-Type": CONTENT_TYPES[format], "Cache-Control": "no-store" });
  });
  return { stop: save };
}
