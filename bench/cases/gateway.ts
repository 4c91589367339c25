import { join } from "node:path";
import {
  type Case,
  compare,
  compileBaseline,
  freePort,
  HelloService,
  interleave,
  LoadClient,
  takeTurns,
} from "../harness/mod.ts";

const ROUNDS = { warmUps: 3, rounds: 11 };
const CALLS_PER_ROUND = 2_000;
const ROUND_MS = 300;
const IN_FLIGHT = 64;
const START_MS_MAX = 20_000;

/** A call through the gateway to a service in a further process, beside a server that echoes the body, and one that relays. */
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
    const role = resources.start([
      binary,
      "gateway",
      "--no-tokens",
      "--http",
      String(port),
      "--consul",
      "false",
      "--dns",
      "false",
    ], {
      env: { CELL_HOME: service.home },
    });
    for (const deadline = performance.now() + START_MS_MAX; performance.now() < deadline; await Bun.sleep(10)) {
      role.assertRunning();
      if (await fetch(`http://127.0.0.1:${port}/healthz`).catch(() => false)) break;
    }
    const echoPort = freePort();
    await resources.start([compileBaseline("hono_echo.ts", resources), String(echoPort)]).answer();
    const socket = join(resources.temporaryDirectory(), "echo.sock");
    await resources.start([compileBaseline("echo_server.ts", resources), socket, "1", "1"]).answer();
    const relayPort = freePort();
    await resources.start([compileBaseline("hono_relay.ts", resources), String(relayPort), socket]).answer();
    const ours = await clientOf(port);
    const echo = await clientOf(echoPort);
    const relay = await clientOf(relayPort);

    const rate = (client: LoadClient) => () => client.callsPerSecond(IN_FLIGHT, ROUND_MS);
    const p50 = (client: LoadClient) => async () => (await client.latency(CALLS_PER_ROUND)).p50Micros;
    const rates = await interleave(ROUNDS, rate(ours), rate(echo));
    // The rounds above have warmed the other two.
    await rate(relay)();
    const latencies = await takeTurns(ROUNDS, { ours: p50(ours), echo: p50(echo), relay: p50(relay) });
    const reference = "bare hono echo";
    const latency = { metric: "p50 of a request", unit: "us" };
    return [
      compare({ ours: latencies.ours, reference: latencies.echo }, {
        ...latency,
        reference,
        target: { ratioMax: 1.5 },
      }),
      compare({ ours: latencies.ours, reference: latencies.relay }, {
        ...latency,
        reference: "hono with a raw round trip to a further process",
      }),
      compare(rates, {
        metric: `requests with ${IN_FLIGHT} connections`,
        unit: "calls/s",
        reference,
        target: { ratioMin: 0.5 },
      }),
    ];
  },
};
