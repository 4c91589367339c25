import type { LiveLine } from "../../lib/gateway/dashboard/overview_types.ts";
import { AgentHome, type Case, compare, freePort, interleave, LoadClient } from "../harness/mod.ts";

const ROUNDS = { warmUps: 2, rounds: 9 };
/** Long enough to have polls of the gateway in it. */
const ROUND_MS = 1500;
const IN_FLIGHT = 64;
/** Each needs a service that has not failed yet. */
const FAULTS = { warmUps: 0, rounds: 7 };
const FAILS = 'export function fail(): void { throw new Error("down"); }';
const SEEN_MS_MAX = 5000;
const WAIT_MS_MAX = 20_000;

/** How soon the dashboard tells of a fault, and what looking costs. */
export const dashboard: Case = {
  name: "dashboard",
  summary: "the time until the dashboard shows a fault, and the cost of looking",
  needsBinary: true,
  async measure(context) {
    const home = await AgentHome.up(context);
    await home.cell("deploy", home.writeHello("hello"));
    const port = freePort();
    await home.cell("deploy", "gateway", "--no-tokens", "--http", String(port), "--consul", "false", "--dns", "false");
    const url = `http://127.0.0.1:${port}`;
    const client = new LoadClient(home.startClient("cell_client.ts", "hello"));
    await client.program.answer();

    const rates = await interleave(ROUNDS, async () => {
      const page = await fetch(`${url}/_cell/live`);
      const rate = await client.callsPerSecond(IN_FLIGHT, ROUND_MS);
      await page.body!.cancel();
      return rate;
    }, () => client.callsPerSecond(IN_FLIGHT, ROUND_MS));

    const ps = () => timed(() => home.cell("ps", "--json"));
    const scrapes = await interleave(ROUNDS, () => timed(async () => (await fetch(`${url}/metrics`)).text()), ps);

    let faults = 0;
    const seen = await interleave(FAULTS, async () => {
      const service = `fault-${++faults}`;
      await home.cell("deploy", home.writeHello(service, FAILS));
      const page = await fetch(`${url}/_cell/live`, { signal: AbortSignal.timeout(WAIT_MS_MAX) });
      // Faults come at any moment between two polls.
      await Bun.sleep(1000 + 1000 * faults / FAULTS.rounds);
      await (await fetch(`${url}/${service}/fail`, { method: "POST" })).text();
      return await timed(() => untilTroubled(page, service));
    }, ps);

    return [
      compare(seen, {
        metric: "from a failed call to its trouble",
        unit: "ms",
        reference: "one cell ps",
        target: { valueMax: SEEN_MS_MAX },
      }),
      compare(rates, { metric: "calls of a service, dashboard open", unit: "calls/s", reference: "closed" }),
      compare(scrapes, { metric: "a scrape of /metrics", unit: "ms", reference: "one cell ps" }),
    ];
  },
};

async function timed(run: () => Promise<unknown>): Promise<number> {
  const startedAtMs = performance.now();
  await run();
  return performance.now() - startedAtMs;
}

async function untilTroubled(page: Response, service: string): Promise<void> {
  let rest = "";
  for await (const text of page.body!.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + text).split("\n");
    rest = lines.pop()!;
    const findings = lines.flatMap((line) => (JSON.parse(line) as LiveLine).overview.findings);
    if (findings.some((finding) => finding.service === service)) return;
  }
  throw new Error(`the dashboard ended before it told of ${service}`);
}
