/** Reads and checks the streams of `bench/services/readings.ts`: `bun stream_client.ts SERVICE`, a request per line of stdin. */
import { assert, SECOND } from "../../lib/base/mod.ts";
import { connectService } from "../../lib/service/mod.ts";
import { type Reading, single } from "../services/readings.ts";

/** "local" runs the service's generator in this process, without Cell. */
export interface StreamRequest {
  source: "single" | "local" | { batchSize: number };
  count: number;
}

/** The answer to a `StreamRequest`. */
export interface StreamAnswer {
  readingsPerSecond: number;
  transport: string | undefined;
}

const service = await connectService(process.argv[2]!);

/** Resolves to the number of readings that came in order. */
async function read({ source, count }: StreamRequest): Promise<number> {
  let next = 0;
  if (typeof source === "object") {
    for await (const batch of service.stream("batched", [count, source.batchSize]) as AsyncIterable<Reading[]>) {
      for (const { index } of batch) if (index === next) next++;
    }
  } else {
    const readings = source === "local" ? single(count) : service.stream("single", [count]) as AsyncIterable<Reading>;
    for await (const { index } of readings) if (index === next) next++;
  }
  return next;
}

console.log(JSON.stringify({ ready: true }));
for await (const line of console) {
  if (line === "") continue;
  const request: StreamRequest = JSON.parse(line);
  const startedMs = performance.now();
  assert(await read(request) === request.count, "all readings arrive in order");
  const readingsPerSecond = request.count * SECOND / (performance.now() - startedMs);
  console.log(JSON.stringify({ readingsPerSecond, transport: service.transport() } satisfies StreamAnswer));
}
await service.close();
