import { expect, spyOn, test } from "bun:test";
import { HOUR } from "../../base/mod.ts";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { createClient } from "../client/mod.ts";
import { NUMBER, serviceOf, streaming, unary, until, VOID } from "../testing/test_service.ts";
import { Server } from "./server.ts";

const never = (): Promise<number> => new Promise(() => {});
const STREAM = streaming([], NUMBER, async function* () {
  yield await never();
});

test.each([["report", true], ["$cell_upload", true], ["watch", false], ["$cell_websocket", false], [
  "$cell_tcp",
  false,
]])(
  "a call of %s counts for the longest call: %p",
  async (name, counts) => {
    const isUnary = name === "report";
    const service = serviceOf({ [name]: isUnary ? unary([], VOID, never) : STREAM });
    const server = new Server({ ...service, instance: "test" });
    const [here, there] = memoryLinks();
    server.accept(there);
    const client = createClient(here, { schema: service.schema });
    const call = (isUnary ? client.call(name, []) : Array.fromAsync(client.stream(name, []))).catch(() => {});
    await until(() => server.statsWithTotals().inFlight === 1);
    const later = performance.now() + 2 * HOUR;
    const clock = spyOn(performance, "now").mockReturnValue(later);
    const { longestCallMs = 0 } = server.statsWithTotals();
    clock.mockRestore();
    expect(longestCallMs > HOUR).toBe(counts);
    await Promise.all([server.drain(0), call]);
  },
);
