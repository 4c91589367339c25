import { join } from "node:path";
import { type Case, compare, compileFloor, freePort, HelloService, interleave, LoadClient } from "../harness/mod.ts";

const ROUNDS = { warmUps: 3, rounds: 11 };
const CALLS_PER_ROUND = 2_000;
const ROUND_MS = 500;
const IN_FLIGHT = 64;
const START_MS_MAX = 20_000;

/** A call through the gateway to a service in a further process, beside a server that only echoes the body. */
export const gateway: Case = {
  name: "gateway",
  summary: "a call over HTTP through the gateway, beside a bare hono echo",
  needsBinary: true,
  async measure(context) {
    const { resources, binary } = context;
    const service = new HelloService(context);
    await service.start();
    const clientOf = async (port: number): Promise<LoadClient> => {
      const program = resources.start([
        process.execPath,
        join(import.meta.dir, "../load/http_client.ts"),
        String(port),
      ]);
      await program.answer();
      return new LoadClient(program);
    };
    const port = freePort();
    const role = resources.start([binary, "gateway", "--http", String(port), "--consul", "false", "--dns", "false"], {
      env: { CELL_HOME: service.home },
    });
    for (const deadline = performance.now() + START_MS_MAX; performance.now() < deadline; await Bun.sleep(10)) {
      role.assertRunning();
      if (await fetch(`http://127.0.0.1:${port}/healthz`).catch(() => false)) break;
    }
    const echoPort = freePort();
    await resources.start([compileFloor("hono_echo.ts", resources), String(echoPort)]).answer();
    const [ours, echo] = [await clientOf(port), await clientOf(echoPort)];

    const rate = (client: LoadClient) => () => client.callsPerSecond(IN_FLIGHT, ROUND_MS);
    const p50 = (client: LoadClient) => async () => (await client.latency(CALLS_PER_ROUND)).p50Micros;
    const rates = await interleave(ROUNDS, rate(ours), rate(echo));
    const latencies = await interleave(ROUNDS, p50(ours), p50(echo));
    const reference = "bare hono echo";
    return [
      compare(latencies, { metric: "p50 of a request", unit: "us", reference, target: { ratioMax: 1.5 } }),
      compare(rates, {
        metric: `requests with ${IN_FLIGHT} connections`,
        unit: "calls/s",
        reference,
        target: { ratioMin: 0.5 },
      }),
    ];
  },
};
