import { expect, spyOn, test } from "bun:test";
import { KIB } from "../../base/mod.ts";
import { settled } from "../../base/testing/mod.ts";
import { QUEUE_HIGH_BYTES } from "../../net/mod.ts";
import {
  BYTES,
  collect,
  connect,
  failure,
  NUMBER,
  numbers,
  streaming,
  streamOf,
  type TestMethod,
  unary,
  UNKNOWN,
  until,
} from "../../rpc/testing/test_service.ts";
import { takeLinks, testOverTransports } from "../../rpc/testing/test_transports.ts";
import type { WriteCoverage } from "../../service/agent_api/mod.ts";
import { OutputGate, UNCOVERED_WAIT_MS } from "./output_gate.ts";

/** A gate whose syncs the test ends. */
class Stage {
  isWritten = false;
  unsynced: string[] | undefined = [];
  hasLease = true;
  isSoleCopy = false;
  coverage: WriteCoverage = { hasFollowers: true, uncovered: null };
  readonly syncs: PromiseWithResolvers<void>[] = [];
  readonly gate = new OutputGate("demo", {
    hasChanged: () => [this.isWritten, this.isWritten = false][0]!,
    unsyncedPaths: () => this.unsynced,
    hasLease: () => this.hasLease,
    isSoleCopy: () => this.isSoleCopy,
    sync: () => this.syncs[this.syncs.push(Promise.withResolvers()) - 1]!.promise.then(() => this.coverage),
    syncBlocking: () => this.coverage,
  });

  async endSync(error?: string): Promise<void> {
    await until(() => this.syncs.length > 0);
    const { resolve, reject } = this.syncs.shift()!;
    if (error === undefined) resolve();
    else reject(new Error(error));
    await settled();
  }

  connect(side: "server" | "client", methods: Record<string, TestMethod>): ReturnType<typeof connect> {
    const links = takeLinks();
    const index = side === "server" ? 0 : 1;
    links[index] = this.gate.wrap(links[index], side);
    return connect(methods, { links });
  }
}

test("the gate starts closed, and an output waits only for the first sync that began after its writes", async () => {
  const stage = new Stage();
  const first = stage.gate.check()!;
  await settled();
  expect(stage.gate.check()).toBe(first);
  stage.isWritten = true;
  const second = stage.gate.check()!;
  stage.isWritten = true;
  expect(stage.gate.check()).toBe(second);
  await stage.endSync();
  expect([first.outcome, second.outcome]).toEqual(["synced", undefined]);
  await stage.endSync();
  expect(stage.gate.check()).toBeUndefined();
});

test("a failed sync also fails the outputs that wait for the next one", async () => {
  const stage = new Stage();
  stage.gate.check();
  await settled();
  stage.isWritten = true;
  const later = stage.gate.check()!;
  await stage.endSync("too few copies");
  expect(later.outcome).toMatchObject({ code: "UNAVAILABLE" });
});

test("without the lease a read fails, although its sync succeeds", async () => {
  const stage = new Stage();
  stage.gate.syncBlocking();
  stage.hasLease = false;
  const failed = failure(stage.gate.durable());
  await stage.endSync();
  expect((await failed).message).toContain("lease");
});

test("a write during the encoding holds the answer, and a later change of the value is not sent", async () => {
  const stage = new Stage();
  stage.gate.syncBlocking();
  let count = 1;
  const value = {
    get count(): number {
      stage.isWritten = true;
      return count;
    },
  };
  await using pair = stage.connect("server", { get: unary([], UNKNOWN, () => value) });
  const answer = pair.client.call("get", []);
  await until(() => stage.syncs.length > 0);
  count++;
  await stage.endSync();
  expect(await answer).toEqual({ count: 1 });
});

testOverTransports("answers are held with back-pressure, and a drain waits for them", async () => {
  const stage = new Stage();
  const bytes = 300 * KIB;
  await using pair = stage.connect("server", { get: unary([NUMBER], BYTES, (n) => new Uint8Array(bytes).fill(n)) });
  const got: unknown[] = [];
  const get = async (n: number) => got.push((await pair.client.call("get", [n]) as Uint8Array).at(-1));
  const calls = [get(0)];
  await until(() => stage.syncs.length > 0);
  await pair.client.stats();
  calls.push(...[1, 2, 3, 4, 5, 6].map(get));
  await until(() => !pair.serverLink.writable);
  expect(pair.serverLink.queuedBytes).toBeLessThan(QUEUE_HIGH_BYTES + bytes);
  expect(got).toEqual([]);
  await stage.endSync();
  await Promise.all(calls);
  expect(got).toEqual([0, 1, 2, 3, 4, 5, 6]);

  stage.isWritten = true;
  const last = get(7);
  await until(() => stage.syncs.length > 0);
  const drained = pair.server.drain(0);
  await until(() => pair.client.draining);
  await stage.endSync();
  await Promise.all([last, drained]);
});

testOverTransports("a failed sync ends a stream on both sides, and the gate stays closed", async () => {
  const stage = new Stage();
  let isReturned = false;
  await using pair = stage.connect("server", {
    count: streaming([NUMBER], NUMBER, (end) => numbers(end, () => isReturned = true)),
  });
  const failed = failure(pair.client.stream("count", [1e9]).next());
  await stage.endSync("too few copies");
  const message = "the latest writes of demo may not have been copied: too few copies";
  expect(await failed).toMatchObject({ code: "UNAVAILABLE", message, data: undefined });
  await until(() => isReturned);
  const items = collect(pair.client.stream("count", [3]));
  await stage.endSync();
  expect(await items).toEqual([0, 1, 2]);
});

testOverTransports("a nested call and its stream do not arrive unless the sync succeeds", async () => {
  const stage = new Stage();
  await using pair = stage.connect("client", { take: unary([streamOf(NUMBER)], UNKNOWN, collect) });
  const failed = failure(pair.client.call("take", [numbers(3)]));
  await stage.endSync("too few copies");
  expect((await failed).code).toBe("UNAVAILABLE");
  const answer = pair.client.call("take", [numbers(3)]);
  expect((await pair.client.stats()).calls).toBe(0);
  await stage.endSync();
  expect(await answer).toEqual([0, 1, 2]);
});

test("a held request counts as not started when its connection is lost", async () => {
  const stage = new Stage();
  await using pair = stage.connect("client", { get: unary([], NUMBER, () => 1) });
  await pair.client.isStream("get");
  const failed = failure(pair.client.call("get", []));
  pair.serverLink.destroy();
  expect((await failed).data).toEqual({ started: false });
});

const MAPPED: WriteCoverage = { hasFollowers: true, uncovered: { path: "table", reason: "it is mapped" } };

test("an output outwaits a brief mapping, during which the program's syncs go on", async () => {
  const stage = new Stage();
  using _stillClock = spyOn(performance, "now").mockReturnValue(0);
  const output = stage.gate.check()!;
  const programSync = stage.gate.arrived();
  stage.coverage = MAPPED;
  await stage.endSync();
  await programSync;
  expect(output.outcome).toBeUndefined();
  stage.coverage = { hasFollowers: true, uncovered: null };
  await stage.endSync();
  expect([output.outcome, stage.gate.check()]).toEqual(["synced", undefined]);
});

test("each output fails while the followers lack a file, although no event shows a write", async () => {
  const stage = new Stage();
  using clock = spyOn(performance, "now").mockReturnValue(0);
  stage.coverage = MAPPED;
  const first = stage.gate.check()!;
  await stage.endSync();
  clock.mockReturnValue(UNCOVERED_WAIT_MS);
  await stage.endSync();
  const second = stage.gate.check()!;
  await stage.endSync();
  for (const { outcome } of [first, second]) {
    expect(String(outcome)).toContain('"table" cannot be copied: it is mapped');
  }
  expect(() => stage.gate.syncBlocking()).toThrow("cannot be copied");
});

test("a mapping of a sole copy is checked again when the service gets followers", async () => {
  const stage = new Stage();
  stage.isSoleCopy = true;
  stage.coverage = { hasFollowers: false, uncovered: null };
  stage.gate.onMapping();
  stage.gate.check();
  await stage.endSync();
  expect(stage.gate.check()).toBeUndefined();
  stage.isSoleCopy = false;
  for (const hasFollowers of [false, true]) {
    expect(stage.gate.check()).toBeDefined();
    stage.coverage = { hasFollowers, uncovered: null };
    await stage.endSync();
  }
  expect(stage.gate.check()).toBeUndefined();
});

test("a journal waits for the writes to other files, and not for its own", async () => {
  const stage = new Stage();
  stage.unsynced = ["runs", "runs-wal"];
  expect(stage.gate.durableBesides("runs")).toBeUndefined();
  for (const unsynced of [["runs-wal", "orders.db-wal"], undefined]) {
    Object.assign(stage, { unsynced, isWritten: true });
    const copied = stage.gate.durableBesides("runs");
    await stage.endSync();
    await expect(copied).resolves.toBeUndefined();
  }
});
