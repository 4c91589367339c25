import { expect, spyOn, test } from "bun:test";
import { HOUR, toCellError } from "../../base/mod.ts";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { createClient, type RpcClient } from "../client/mod.ts";
import {
  NUMBER,
  serviceOf,
  streaming,
  streamOf,
  type TestMethod,
  unary,
  until,
  VOID,
} from "../testing/test_service.ts";
import { Server } from "./server.ts";

const never = (): Promise<number> => new Promise(() => {});
const STREAM = streaming([], NUMBER, async function* () {
  yield await never();
});

function serve(name: string, method: TestMethod): { server: Server; client: RpcClient } {
  const service = serviceOf({ [name]: method });
  const server = new Server({ ...service, instance: "test" });
  const [here, there] = memoryLinks();
  server.accept(there);
  return { server, client: createClient(here, { schema: service.schema }) };
}

function hasLongCallLater(server: Server): boolean {
  server.statsWithTotals();
  const later = performance.now() + 2 * HOUR;
  const clock = spyOn(performance, "now").mockReturnValue(later);
  const { longestCallMs = 0 } = server.statsWithTotals();
  clock.mockRestore();
  return longestCallMs > HOUR;
}

test.each([["report", true], ["$cell_upload", true], ["watch", false], ["$cell_websocket", false], [
  "$cell_tcp",
  false,
]])(
  "a call of %s counts for the longest call: %p",
  async (name, counts) => {
    const isUnary = name === "report";
    const { server, client } = serve(name, isUnary ? unary([], VOID, never) : STREAM);
    const call = isUnary ? client.call(name, []) : Array.fromAsync(client.stream(name, []));
    await until(() => server.inFlight === 1);
    expect(hasLongCallLater(server)).toBe(counts);
    const [ending] = await Promise.all([call.catch(toCellError), server.drain(0)]);
    expect(ending).toHaveProperty("code", "UNAVAILABLE");
  },
);

test("a TCP connection counts from a query until its answer", async () => {
  const asked = Promise.withResolvers<void>();
  const answer = Promise.withResolvers<number>();
  async function* database(queries: AsyncIterable<number>): AsyncGenerator<number> {
    for await (const _ of queries) {
      asked.resolve();
      yield await answer.promise;
    }
  }
  async function* queries(): AsyncGenerator<number> {
    yield 1;
    await never();
  }
  const { server, client } = serve("$cell_tcp", streaming([streamOf(NUMBER)], NUMBER, database));
  const answered = client.stream("$cell_tcp", [queries()]).next();
  await asked.promise;
  expect(hasLongCallLater(server)).toBe(true);
  answer.resolve(2);
  await answered;
  expect([server.inFlight, hasLongCallLater(server)]).toEqual([1, false]);
  await server.drain(0);
});
