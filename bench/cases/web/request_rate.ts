import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { CellError, sum } from "../../../lib/base/mod.ts";
import {
  type Case,
  compare,
  type Measurement,
  runTool,
  skipsWithout,
  takeTurns,
  type Target,
} from "../../harness/mod.ts";
import { cpuClockOf } from "../read_process_costs.ts";
import { startApp, startCaddy, startNginx, WebHome } from "./fronts.ts";
import type { Front } from "./web_client.ts";

const ROUNDS = { warmUps: 2, rounds: 9 };
const CONNECTIONS = 64;
/** Makes wrk end its output with a line of JSON. */
const REPORT = `function done(summary, latency)
  local e = summary.errors
  print(string.format("[%d,%d,%d,%d]", summary.requests, summary.duration, latency:percentile(99),
    e.connect + e.read + e.write + e.status + e.timeout))
end`;

const METRICS = {
  rate: { metric: "requests", unit: "1/s" },
  p99Ms: { metric: "p99", unit: "ms" },
  cpuMicros: { metric: "CPU time of a request", unit: "us" },
  firstCpuMicros: { metric: "the gateway's part of it", unit: "us" },
};
type Sample = Record<keyof typeof METRICS, number>;

/** The CPU time is that of the proxy: for Cell the gateway and the worker, which in a `fetch` export includes the application. */
export const webRate: Case = {
  name: "web-rate",
  summary: `answers of 1 KB on ${CONNECTIONS} connections, beside Caddy and nginx (needs wrk)`,
  needsBinary: true,
  async measure(context) {
    if (skipsWithout(context, "wrk")) return [];
    const folder = context.resources.temporaryDirectory();
    const web = await WebHome.start(context);
    const app = await startApp(context);
    const fronts = {
      program: await web.deploy("program"),
      Caddy: await startCaddy(context, app),
      fetch: await web.deploy("fetch"),
      nginx: await startNginx(context, app),
      "the application alone": app,
    };
    type Side = keyof typeof fronts;
    const sides = Object.entries(fronts).flatMap(([name, front]) =>
      front ? [[name, () => loadWithWrk(front, folder)]] : []
    );
    const samples = await takeTurns<Side, Sample>(ROUNDS, Object.fromEntries(sides));
    const row = (ours: Side, reference: Side, key: keyof Sample, target?: Target): Measurement[] => {
      if (fronts[reference] === undefined) return [];
      const values = (side: Side): number[] => samples[side].map((sample) => sample[key]);
      const about = { ...METRICS[key], metric: `${ours}: ${METRICS[key].metric}`, reference, ...target && { target } };
      return [compare({ ours: values(ours), reference: values(reference) }, about)];
    };
    return [
      row("program", "Caddy", "rate", { ratioMin: 1.3 }),
      row("program", "Caddy", "p99Ms", { ratioMax: 1 }),
      row("program", "Caddy", "cpuMicros"),
      row("fetch", "nginx", "rate", { ratioMin: 1 }),
      row("fetch", "nginx", "p99Ms"),
      row("fetch", "nginx", "cpuMicros"),
      row("fetch", "the application alone", "rate"),
      row("fetch", "the application alone", "cpuMicros"),
      row("fetch", "the application alone", "firstCpuMicros"),
    ].flat();
  },
};

/** Sends requests for a second. `folder` gets the script for wrk. */
export async function loadWithWrk({ port, host, pids }: Front, folder: string): Promise<Sample> {
  writeFileSync(join(folder, "report.lua"), REPORT);
  const clocks = pids.map(cpuClockOf);
  const beforeMs = clocks.map((clock) => clock());
  const options = ["-t1", `-c${CONNECTIONS}`, "-d1s", "-s", "report.lua", "-H", `Host: ${host}`];
  const output = await runTool(["wrk", ...options, `http://127.0.0.1:${port}/`], folder);
  const [requests, micros, p99Micros, errors] = JSON.parse(output.trim().split("\n").at(-1)!);
  if (errors > 0) throw new CellError("INTERNAL", `${errors} requests for ${host} failed:\n${output}`);
  const used = clocks.map((clock, index) => (clock() - beforeMs[index]!) * 1000 / requests);
  return { rate: requests / micros * 1e6, p99Ms: p99Micros / 1000, cpuMicros: sum(used), firstCpuMicros: used[0]! };
}
