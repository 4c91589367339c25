/**
 * Like `cell_client.ts`, with `callSync` in place of `await`. `bun sync_client.ts SERVICE` with the CELL_HOME of the service;
 * a request per line of stdin.
 */
import { connectService } from "../../lib/service/mod.ts";
import { answerRequests } from "./stdin_protocol.ts";

const [name = ""] = process.argv.slice(2);
const service = await connectService(name, { transport: "shm" });
const args = [{ name: "World" }] as const;
const expected = "Hello, World!";

/** The end of a call is the beginning of the next. */
function backToBack(count: number): Float64Array {
  const micros = new Float64Array(count);
  let started = performance.now();
  for (let index = 0; index < count; index++) {
    const { greeting } = service.callSync("greet", args) as { greeting: string };
    const ended = performance.now();
    micros[index] = (ended - started) * 1_000;
    started = ended;
    if (greeting !== expected) throw new Error(`expected "${expected}", found ${JSON.stringify(greeting)}`);
  }
  return micros;
}

await answerRequests({
  latenciesMicros: (count) => Promise.resolve(backToBack(count)),
  transport: () => service.transport(),
});
await service.close();
