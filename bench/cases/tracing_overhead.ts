import { AgentHome, type Case, compare, interleave, LoadClient } from "../harness/mod.ts";

const ROUNDS = { warmUps: 2, rounds: 9 };
const CALLS_PER_ROUND = 200_000;

/** The cost of traces to the fastest call that there is. */
export const traces: Case = {
  name: "traces",
  summary: "a call of a service that sends traces, beside one that sends none",
  needsBinary: true,
  async measure(context) {
    await using collector = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      fetch: (request) => request.arrayBuffer().then(() => Response.json({})),
    });
    const home = await AgentHome.up(context);
    const callerOf = async (service: string, ...args: string[]): Promise<() => Promise<number>> => {
      await home.cell("deploy", home.writeHello(service), ...args);
      const client = new LoadClient(home.startClient("cell_client.ts", service));
      await client.program.answer();
      return async () => (await client.latency(CALLS_PER_ROUND)).p50Micros;
    };
    const traced = await callerOf("traced", "--env", `OTEL_EXPORTER_OTLP_ENDPOINT=${collector.url}`);
    const comparison = await interleave(ROUNDS, traced, await callerOf("plain"));
    return [
      compare(comparison, { metric: "p50 of a call, 1 % sampled", unit: "us", reference: "without a collector" }),
    ];
  },
};
