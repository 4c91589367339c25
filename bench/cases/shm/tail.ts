import { type Case, compare, HelloService, median, takeTurns } from "../../harness/mod.ts";

const WARM_UPS = 15;
const ROUNDS = 100;
const CALLS = 30_000;

/** How far one caller's slow calls and slow rounds lie above its usual ones. */
export const tail: Case = {
  name: "shm-tail",
  summary: `one caller's mean, p99 and slowest of ${ROUNDS} rounds, beside its median`,
  needsBinary: true,
  async measure(context) {
    const service = new HelloService(context);
    await service.start();
    const client = await service.startClient("cell_client.ts", "auto");
    const { rounds } = await takeTurns({ warmUps: WARM_UPS, rounds: ROUNDS }, { rounds: () => client.latency(CALLS) });
    client.assertTransport("shm");
    const medians = rounds.map(({ p50Micros }) => p50Micros);
    const about = { unit: "us", reference: "the p50 of the same calls" };
    const row = (metric: string, ours: number[], ratioMax: number) =>
      compare({ ours, reference: medians }, { ...about, metric, target: { ratioMax } });
    return [
      row("mean of a call", rounds.map(({ meanMicros }) => meanMicros!), 1.3),
      row("p99 of a call", rounds.map(({ p99Micros }) => p99Micros), 4),
      {
        metric: `p50 of the slowest of ${ROUNDS} rounds`,
        unit: "us",
        value: Math.max(...medians),
        reference: "the median round",
        referenceValue: median(medians),
        target: { ratioMax: 5 },
      },
    ];
  },
};
