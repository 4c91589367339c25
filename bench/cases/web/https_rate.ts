import { readFileSync } from "node:fs";
import { CellError, sum } from "../../../lib/base/mod.ts";
import { makeCertificate } from "../../../test/gateway/public/public_setup.ts";
import { until } from "../../../test/harness/mod.ts";
import {
  type Case,
  compare,
  freePort,
  type Measurement,
  runTool,
  skipsWithout,
  takeTurns,
  type Target,
} from "../../harness/mod.ts";
import { cpuClockOf } from "../read_process_costs.ts";
import { startApp, startCaddy, startNginx, WebHome } from "./fronts.ts";
import type { Front } from "./web_client.ts";

const ROUNDS = { warmUps: 4, rounds: 9 };
const REQUESTS = 10_000;
const CONNECTIONS = 16;
const STREAMS = 4;

const METRICS = {
  rate: { metric: "requests", unit: "1/s" },
  cpuMicros: { metric: "CPU time of a request", unit: "us" },
  firstCpuMicros: { metric: "the gateway's part of it", unit: "us" },
};
type Sample = Record<keyof typeof METRICS, number>;

/** Every side writes an access log. Cell's CPU time is that of the gateway and the worker. */
export const webHttps: Case = {
  name: "web-https",
  summary: "answers of 1 KB over HTTP/2 and TLS, beside Caddy and nginx (needs h2load and openssl)",
  needsBinary: true,
  async measure(context) {
    if (skipsWithout(context, "h2load") || skipsWithout(context, "openssl")) return [];
    const folder = context.resources.temporaryDirectory();
    const port = freePort();
    const web = await WebHome.start(context, port);
    const { host, pids } = await web.deploy("program");
    const files = makeCertificate(folder, host);
    await web.home.cell("domains", "cert", host, files.chain, files.key);
    const tls = { ca: readFileSync(files.chain), serverName: host };
    await until(() => fetch(`https://127.0.0.1:${port}/`, { tls }).catch(() => false), "the certificate");
    const app = { ...await startApp(context), host };
    const fronts = {
      Cell: { port, host, pids },
      Caddy: await startCaddy(context, app, files),
      nginx: await startNginx(context, app, files),
    };
    type Side = keyof typeof fronts;
    const sides = Object.entries(fronts).flatMap(([name, front]) => front ? [[name, () => load(front, folder)]] : []);
    const samples = await takeTurns<Side, Sample>(ROUNDS, Object.fromEntries(sides));
    const row = (reference: Side, key: keyof Sample, target?: Target): Measurement[] => {
      if (fronts[reference] === undefined) return [];
      const values = (side: Side): number[] => samples[side].map((sample) => sample[key]);
      const about = { ...METRICS[key], reference, ...target && { target } };
      return [compare({ ours: values("Cell"), reference: values(reference) }, about)];
    };
    return [
      row("Caddy", "rate", { ratioMin: 1.5 }),
      row("Caddy", "cpuMicros", { ratioMax: 0.5 }),
      row("Caddy", "firstCpuMicros"),
      row("nginx", "rate"),
      row("nginx", "cpuMicros"),
    ].flat();
  },
};

async function load({ port, host, pids }: Front, folder: string): Promise<Sample> {
  const clocks = pids.map(cpuClockOf);
  const beforeMs = clocks.map((clock) => clock());
  const options = [`-n${REQUESTS}`, `-c${CONNECTIONS}`, `-m${STREAMS}`, `--connect-to=127.0.0.1:${port}`];
  const output = await runTool(["h2load", ...options, `https://${host}/`], folder);
  if (!output.includes(`status codes: ${REQUESTS} 2xx`) || !output.includes("Application protocol: h2")) {
    throw new CellError("INTERNAL", `requests over HTTP/2 at port ${port} failed:\n${output}`);
  }
  const used = clocks.map((clock, index) => (clock() - beforeMs[index]!) * 1000 / REQUESTS);
  return { rate: Number(/([\d.]+) req\/s/.exec(output)![1]), cpuMicros: sum(used), firstCpuMicros: used[0]! };
}
