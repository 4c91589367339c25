import { type Case, compare, type LoadClient, ServiceProcess, takeTurns } from "../../harness/mod.ts";
import type { StreamAnswer, StreamRequest } from "../../load/stream_client.ts";
import { assertTransports, startSides } from "./shm_and_socket_setup.ts";

const ROUNDS = { warmUps: 3, rounds: 9 };
const READINGS = 400_000;
const BATCH_SIZE = 100;

/** Small typed values from a generator in one process to a loop in another. */
export const stream: Case = {
  name: "shm-stream",
  summary: "typed items of one stream, beside a Unix socket and the generator alone",
  needsBinary: true,
  async measure(context) {
    const service = (): ServiceProcess =>
      new ServiceProcess(context, {
        source: "bench/services/readings.ts",
        ask: async (client) => void await Array.fromAsync(client.stream("single", [1])),
      });
    const sides = await startSides(service, "stream_client.ts");
    // A loop that has seen only one kind of stream is faster.
    const others = await startSides(service, "stream_client.ts");
    const samples = await takeTurns(ROUNDS, {
      shm: () => rate(sides.shm, "single"),
      uds: () => rate(sides.uds, "single"),
      batched: () => rate(others.shm, { batchSize: BATCH_SIZE }),
      local: () => rate(others.uds, "local"),
    });
    assertTransports(sides);
    others.shm.assertTransport("shm");
    const about = { metric: "items of a stream", unit: "1/s", reference: "the generator alone, in one process" };
    return [
      compare({ ours: samples.shm, reference: samples.local }, { ...about, target: { valueMin: 10_000_000 } }),
      compare({ ours: samples.shm, reference: samples.uds }, { ...about, reference: "the same over a Unix socket" }),
      compare({ ours: samples.batched, reference: samples.local }, {
        ...about,
        metric: `the same values in arrays of ${BATCH_SIZE}`,
      }),
    ];
  },
};

async function rate(client: LoadClient, source: StreamRequest["source"]): Promise<number> {
  const answer = await client.program.ask({ source, count: READINGS } satisfies StreamRequest) as StreamAnswer;
  client.transport = answer.transport;
  return answer.readingsPerSecond;
}
