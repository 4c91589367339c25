import { join } from "node:path";
import { toCellError } from "../../base/mod.ts";
import { cacheDirectory } from "../../host/home/mod.ts";
import type { Gateway, StartedPart } from "../gateway.ts";
import { assertObserves } from "../grant.ts";
import type { Survey } from "../survey/mod.ts";
import { CONTENT_TYPES, exposition, formatFor } from "./exposition.ts";
import { readLedger, writeLedger } from "./ledger_file.ts";
import { metricFamilies } from "./metric_families.ts";

/** Adds `GET /metrics`. Each request looks at the processes anew. */
export function serveMetrics({ name, routes, view, requests, log }: Gateway, survey: Survey): StartedPart {
  const path = join(cacheDirectory(), `${name}-totals.json`);
  const ledger = readLedger(path, performance.now());
  let warning = "";
  const save = (): void => {
    try {
      writeLedger(path, ledger);
    } catch (error) {
      const { message } = toCellError(error);
      if (message !== warning) log(`warn: the totals of /metrics will begin again with the gateway: ${message}`);
      warning = message;
    }
  };

  let pids: number[] = [];
  survey.onReport((report, ended, nowMs) => {
    ledger.enter(report, ended, nowMs);
    const before = pids;
    pids = report.readings.map(({ pid }) => pid);
    // A live process can tell its counters again, so only an end is worth a write.
    if (ended.length > 0 || before.some((pid) => !pids.includes(pid))) save();
  });

  routes.get("/metrics", async (c) => {
    const { grant } = c.env;
    assertObserves(grant);
    const report = await survey.lookHere();
    const accounts = ledger.accounts.filter(({ service }) => grant.maySee(service));
    const kept = survey.kept.filter(({ name }) => grant.maySee(name));
    const format = formatFor(c.req.header("accept"));
    const answered = requests.counts.filter(({ service }) => grant.maySee(service));
    const text = exposition(metricFamilies({ accounts, kept, answered, report, cluster: view.state }), format);
    return c.body(text, 200, { "Content-Type": CONTENT_TYPES[format], "Cache-Control": "no-store" });
  });
  return { stop: save };
}
