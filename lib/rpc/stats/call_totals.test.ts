import { expect, test } from "bun:test";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { CellError } from "../../base/mod.ts";
import type { CallTotals } from "../../net/wire/mod.ts";
import { CALLERS_MAX, CallerStatsTable } from "./caller_stats.ts";
import { createClient, createServer, type RpcClient } from "../mod.ts";
import type { ServerOptions } from "../server/server_options.ts";
import { NUMBER, serviceOf, streaming, unary, VOID } from "../testing/test_service.ts";

const SERVICE = serviceOf({
  check: unary([NUMBER], NUMBER, (number: number) => {
    if (number % 10 === 0) throw new CellError("NOT_FOUND", "a round number");
    return number;
  }),
  slow: unary([], VOID, () => Bun.sleep(5)),
  hang: unary([], VOID, () => new Promise(() => {})),
  feed: streaming([], NUMBER, async function* () {
    yield 1;
    await new Promise(() => {});
  }),
});

/** Returns a function that makes clients of one server. */
function serve(options: Partial<ServerOptions> = {}): (callerService?: string) => RpcClient {
  const server = createServer({ ...SERVICE, instance: "test", ...options });
  return (callerService) => {
    const [there, here] = memoryLinks();
    server.accept(there);
    return createClient(here, { schema: SERVICE.schema, ...(callerService !== undefined && { callerService }) });
  };
}

async function totalsOf(client: RpcClient): Promise<CallTotals> {
  return (await client.stats("totals")).totals!;
}

function countsOf({ outcomes }: CallTotals): { [outcome: string]: number } {
  return Object.fromEntries(
    outcomes.map(({ method, code, durations }) => [`${method} ${code}`, durations.counts.reduce((a, b) => a + b, 0)]),
  );
}

test("totals count every call under its code at every moment, although most fast calls are not timed", async () => {
  const client = serve()();
  let good = 0;
  let bad = 0;
  for (let number = 0; number < 5000; number++) {
    await client.call("check", [number]).then(() => good++, () => bad++);
    if (number % 97 === 1) {
      expect(countsOf(await totalsOf(client))).toEqual({ "check OK": good, "check NOT_FOUND": bad });
    }
  }
  expect(await client.stats()).toMatchObject({ calls: 5000, errors: 500 });
  expect(await client.stats()).not.toHaveProperty("totals");
  await client.close();
});

test("a reader of counters gets the totals without the figures of each method", async () => {
  const client = serve()();
  await client.call("check", [1]);
  const all = await client.stats("totals");
  expect(Object.keys(all.methods)).toContain("check");
  expect(await client.stats("counters")).toEqual({ ...all, uptimeMs: expect.any(Number), methods: {} });
  await client.close();
});

test("a call is in the bucket of its duration, and counts for the service that made it", async () => {
  const connect = serve();
  const shop = connect("shop");
  const again = connect("shop");
  const shell = connect();
  await Promise.all([shop.call("slow", []), again.call("slow", []), shell.call("check", [0]).catch(() => {})]);
  await Promise.all([shop.close(), again.close()]);
  const { outcomes, callers } = await totalsOf(shell);
  const { durations } = outcomes.find(({ method }) => method === "slow")!;
  expect(durations.upperMicros[0]).toBeGreaterThan(3000);
  expect(durations.sumMicros).toBeGreaterThan(6000);
  expect(callers.toSorted((a, b) => a.calls - b.calls)).toMatchObject([
    { service: "", calls: 1, errors: 1 },
    { service: "shop", calls: 2, errors: 0, durations },
  ]);
  await shell.close();
});

test("a request that is refused for the server's limit counts as a failed call", async () => {
  const client = serve({ limits: { callsMax: 1 } })();
  await Promise.allSettled([client.call("slow", []), client.call("slow", [])]);
  expect(countsOf(await totalsOf(client))).toEqual({ "slow OK": 1, "slow RESOURCE_EXHAUSTED": 1 });
  await client.close();
});

test("a call whose deadline passes counts as that, whichever side notices first", async () => {
  const client = serve()();
  await client.hello();
  await Promise.allSettled(Array.from({ length: 10 }, () => client.call("hang", [], { timeoutMs: 20 })));
  expect(Object.keys(countsOf(await totalsOf(client))).filter((outcome) => outcome.includes("CANCELLED"))).toEqual([]);
  await client.close();
});

test("a reader that leaves a stream causes no error", async () => {
  const client = serve()();
  for await (const _ of client.stream("feed", [])) break;
  expect(countsOf(await totalsOf(client))).toEqual({ "feed OK": 1 });
  await client.close();
});

test("callers beyond the limit, and names that no service has, share one tally", () => {
  const byService = new CallerStatsTable();
  byService.of("x".repeat(1000)).calls++;
  for (let number = 0; number < 1000; number++) byService.of(`caller-${number}`).calls++;
  byService.of("caller-0").calls++;
  const totals = byService.totals();
  expect(totals.length).toBe(CALLERS_MAX);
  expect(totals.slice(0, 2)).toMatchObject([{ service: "*", calls: 1002 - CALLERS_MAX }, { calls: 2 }]);
});
