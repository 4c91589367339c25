import { type Case, compare, HelloService, takeTurns } from "../../harness/mod.ts";
import { figure } from "./shm_and_socket_setup.ts";

const ROUNDS = { warmUps: 8, rounds: 21 };
const CALLS_PER_ROUND = 50_000;
const P50_RATIO_MAX = 0.5;
const P99_MICROS_MAX = 5;

/** `callSync` beside `await call`: two clients that take turns on one server. */
export const synchronous: Case = {
  name: "shm-sync",
  summary: "a synchronous call over shared memory, beside the same call awaited",
  needsBinary: true,
  async measure(context) {
    const service = new HelloService(context);
    await service.start();
    const blocking = await service.startClient("sync_client.ts", "auto");
    const awaiting = await service.startClient("cell_client.ts", "auto");
    const samples = await takeTurns(ROUNDS, {
      ours: () => blocking.latency(CALLS_PER_ROUND),
      reference: () => awaiting.latency(CALLS_PER_ROUND),
    });
    awaiting.assertTransport("shm");
    const micros = { unit: "us", reference: "the same call awaited" };
    return [
      compare(figure(samples, (one) => one.p50Micros), {
        ...micros,
        metric: "p50 of callSync",
        target: { ratioMax: P50_RATIO_MAX },
      }),
      compare(figure(samples, (one) => one.p99Micros), {
        ...micros,
        metric: "p99 of callSync",
        target: { valueMax: P99_MICROS_MAX },
      }),
    ];
  },
};
