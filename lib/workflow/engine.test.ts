import { afterEach, expect, setSystemTime, spyOn, test } from "bun:test";
import { CellError, DAY } from "../base/mod.ts";
import { EXECUTIONS_MAX } from "./engine.ts";
import { CRASHES_MAX, STEPS_MAX } from "./execution.ts";
import { KEPT_SIGNALS_MAX, type StepRow } from "./run_table.ts";
import { sleep, step, TestService, wait } from "./testing/test_service.ts";
import { VALUE_LENGTH_MAX } from "./values.ts";

let service: TestService;
afterEach(() => service[Symbol.dispose]());

/** The order of the manual. */
function serveOrder(effects: string[]): TestService {
  return service = new TestService(async (id: string) => {
    await step("charge", () => void effects.push(`charge ${id}`));
    try {
      await wait("confirmed", "3d");
      return await step("ship", () => (effects.push(`ship ${id}`), "shipped"));
    } catch {
      return await step("refund", () => (effects.push(`refund ${id}`), "refunded"));
    }
  });
}

test("a run goes on at its signal, or at its timeout, and repeats no step after a restart", async () => {
  const effects: string[] = [];
  serveOrder(effects);
  await Promise.all([service.start("a"), service.start("b")]);
  await service.advance(DAY);
  expect([await service.state("a"), service.engine.running]).toEqual(["waiting", 0]);
  service.restart();
  await service.send("a", "confirmed");
  expect(await service.result("a")).toBe("shipped");
  await service.advance(2 * DAY - 1);
  expect(await service.state("b")).toBe("waiting");
  await service.advance(1);
  expect(await service.result("b")).toBe("refunded");
  expect(effects).toEqual(["charge a", "charge b", "ship a", "refund b"]);
});

test("the same key starts nothing again until its run has been kept for 30 days", async () => {
  const effects: string[] = [];
  serveOrder(effects);
  await service.send("a", "confirmed");
  await service.send("a", "confirmed");
  expect(await Promise.all([service.start("a"), service.start("a")])).toEqual(["running", "running"]);
  await service.advance(29 * DAY);
  expect(await service.start("a")).toBe("done");
  await service.advance(2 * DAY);
  await expect(service.state("a")).rejects.toMatchObject({ code: "NOT_FOUND" });
  await service.start("a");
  await service.advance(0);
  expect(effects, "the second signal went with the first run").toEqual(["charge a", "ship a", "charge a"]);
});

test("an early signal is kept as long as its run lasts, and each wait takes the next", async () => {
  service = new TestService(async () => {
    await sleep("long", "90d");
    return [await wait("vote"), await wait("vote")];
  });
  await service.start("a");
  for (const vote of [1n, new Date(5)]) await service.send("a", "vote", vote);
  await service.advance(90 * DAY);
  expect(await service.result("a")).toEqual([1n, new Date(5)]);
});

test("results keep their types, and are the same in the first execution as in later ones", async () => {
  const bytes = new Uint8Array(100_000).subarray(2, 5);
  const value = [
    new Date(7),
    5n,
    2n ** 80n,
    bytes,
    new Float32Array(bytes.buffer, 8, 2),
    Buffer.from("a"),
    new Map([[1, new Set(["x"])]]),
    undefined,
    null,
    NaN,
  ];
  const seen: unknown[] = [];
  service = new TestService(async () => {
    seen.push(await step("values", () => ({ value, [Symbol.for("cell.carried")]: {} })));
    await sleep("pause", 1);
  });
  await service.start("a");
  await service.advance(1);
  expect(seen).toStrictEqual([{ value }, { value }]);
  expect(service.engine.table.stepsOf(1).find(({ name }) => name === "values")!.outcome!.length).toBeLessThan(400);
});

test("a step is retried with the same once, and then throws into the workflow", async () => {
  const attempts: [once: string, atMs: number][] = [];
  service = new TestService(
    () =>
      step("flaky", (once) => {
        attempts.push([once, Date.now()]);
        throw new TypeError("no route");
      }).catch((error: Error) => `${error.name}: ${error.message}`),
    { retries: 2 },
  );
  await service.start("a");
  await service.advance(DAY);
  expect(await service.result("a")).toBe("TypeError: no route");
  expect(new Set(attempts.map(([once]) => once)).size).toBe(1);
  const pausesMs = attempts.slice(1).map(([, atMs], index) => atMs - attempts[index]![1]);
  expect(pausesMs.map((ms) => Math.round(ms / 1000))).toEqual([1, 2]);
});

test("once follows from the service, the workflow, the key and the name, in every version", async () => {
  service = new TestService(() => Promise.all(["charge", "ship"].map((name) => step(name, (once) => once))));
  await Promise.all([service.start("a"), service.start("b")]);
  const all = [await service.result("a"), await service.result("b")].flat();
  expect(new Set(all).size).toBe(4);
  // Python: uuid.uuid5(UUID("7c1d5f0e-3b8a-4e62-9a47-d2c6b1f08e35"), '["shop","order","a","charge"]')
  expect(all[0]).toBe("465ab173-82ad-50ca-8978-67c490c3b265");
});

test("an error that is not retryable ends a step at once, and keeps its code and data", async () => {
  let attempts = 0;
  service = new TestService(() =>
    step("charge", () => {
      attempts++;
      throw new CellError("FAILED_PRECONDITION", "declined", { data: { cents: 5n } });
    })
  );
  await service.start("a");
  await expect(service.result("a")).rejects.toMatchObject({ code: "FAILED_PRECONDITION", data: { cents: 5n } });
  expect([attempts, await service.state("a")]).toEqual([1, "failed"]);
});

test("a timeout aborts the signal, and the attempt fails although the step returns", async () => {
  const hang = (_: string, signal: AbortSignal): Promise<unknown> => new Promise((resolve) => signal.onabort = resolve);
  service = new TestService(() => step("slow", hang), { retries: 0, timeoutMs: 1 });
  await service.start("a");
  await expect(service.result("a")).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED" });
});

test("a race has the same winner after both sides have ended", async () => {
  const winners: unknown[] = [];
  service = new TestService(async () => {
    winners.push(await Promise.race([wait("late").then(() => "signal"), sleep("limit", "1h").then(() => "time")]));
    await sleep("first", "1d");
    await sleep("second", "1d");
  });
  await service.start("a");
  await service.advance(DAY);
  await service.send("a", "late");
  await service.advance(2 * DAY);
  expect(await service.state("a")).toBe("done");
  expect(winners).toEqual(["time", "time", "time", "time"]);
});

test("times and signals that came while the service was down count in their order", async () => {
  const named = (name: string, promise: Promise<unknown>): Promise<string> =>
    promise.then(() => name, () => `no ${name}`);
  service = new TestService(() =>
    Promise.all([
      Promise.race([named("long", sleep("long", "30m")), named("short", sleep("short", "15m"))]),
      named("late", wait("late", "15m")),
      Promise.race([named("approved", wait("approved")), named("rejected", wait("rejected"))]),
    ])
  );
  await service.start("a");
  await service.advance(0);
  setSystemTime(Date.now() + DAY);
  await Promise.all(["late", "rejected", "approved"].map((signal) => service.send("a", signal)));
  expect(await service.result("a")).toEqual(["short", "no late", "rejected"]);
});

test("a run that awaits something else beside a wait goes on", async () => {
  const other = Promise.withResolvers<void>();
  service = new TestService(async () => {
    const confirmed = wait("confirmed");
    await other.promise;
    return [await step("ask", () => "asked"), await confirmed];
  });
  await service.start("a");
  await service.advance(0);
  other.resolve();
  await other.promise;
  await service.advance(0);
  expect(service.engine.table.stepsOf(1).map(({ state }) => state)).toEqual(["done", "waiting"]);
  await service.send("a", "confirmed", "yes");
  expect(await service.result("a")).toEqual(["asked", "yes"]);
});

test.each<[string, () => Promise<unknown>, string]>([
  ["a repeated name", async () => void await Promise.all([1, 2].map(() => step("ship", () => {}))), "In a loop"],
  ["a step within a step", () => step("outer", () => step("inner", () => {})), "within another step"],
  ["a wait beside one that has lost a race", async () => {
    await Promise.race([wait("paid"), step("remind", () => {})]);
    await wait("paid");
  }, "would take the signal"],
  ["a bad duration", () => sleep("pause", "soon"), 'such as "3d"'],
  [
    "a result that is no data",
    () => step("get", () => ({ answer: new Response() })),
    "instance of Response at .answer",
  ],
  ["a result that is too large", () => step("get", () => "x".repeat(VALUE_LENGTH_MAX)), "more than 4 MiB"],
  ["too many steps", async () => {
    await Promise.all(Array.from({ length: STEPS_MAX + 1 }, (_, index) => sleep(`${index}`, "1d")));
  }, "at most 10000 steps"],
])("%s fails the run, and no catch sees it", async (_, mistake, message) => {
  let wasCaught = false;
  service = new TestService(() => mistake().catch(() => wasCaught = true));
  await service.start("a");
  await expect(service.result("a")).rejects.toThrow(message);
  expect([wasCaught, await service.state("a")]).toEqual([false, "failed"]);
});

test("no step begins before the copies have the earlier results, and their absence fails no step", async () => {
  const effects: string[] = [];
  serveOrder(effects);
  service.durable = () => Promise.reject(new CellError("UNAVAILABLE", "no copy is in sync"));
  await service.start("a");
  await service.elapse(CRASHES_MAX * 2, 1000);
  expect([effects, await service.state("a")]).toEqual([[], "running"]);
  service.durable = () => undefined;
  await service.advance(1000);
  expect(effects).toEqual(["charge a"]);
});

test("a step is not stored as done before the copies have what it wrote to other files", async () => {
  let writes = 0;
  service = new TestService(() => step("write", () => ++writes));
  service.otherWrites = () =>
    writes === 1 ? Promise.reject(new CellError("UNAVAILABLE", "no copy is in sync")) : undefined;
  await service.start("a");
  await service.elapse(10, 1000);
  expect(await service.result("a")).toBe(2);
});

test("a full disk refuses new runs, and the others go on when there is room", async () => {
  const effects: string[] = [];
  serveOrder(effects);
  await service.start("a");
  await service.advance(0);
  service.engine.journal.get("PRAGMA max_page_count = 1");
  const [signalled, started] = await Promise.allSettled([
    service.send("a", "confirmed"),
    service.start("b", "x".repeat(99_999)),
  ]);
  expect([signalled.status, started.status]).toEqual(["rejected", "rejected"]);
  service.engine.journal.get("PRAGMA max_page_count = 99999");
  await service.advance(3 * DAY);
  expect(effects).toEqual(["charge a", "refund a"]);
});

test("a step that ends its process again and again fails its run", async () => {
  let attempts = 0;
  service = new TestService(() => step("crash", () => (attempts++, service.crashed())));
  await service.start("a");
  while (await service.state("a") !== "failed") await service.elapse(1, 60_000);
  await expect(service.result("a")).rejects.toThrow(`has ended ${CRASHES_MAX} times`);
  expect(attempts).toBe(CRASHES_MAX);
});

test("runs beyond the limit wait in the journal for their turn", async () => {
  let most = 0;
  service = new TestService(() => step("count", () => most = Math.max(most, service.engine.running)));
  const keys = Array.from({ length: 2 * EXECUTIONS_MAX + 1 }, (_, index) => `${index}`);
  await Promise.all(keys.map((key) => service.start(key)));
  await Promise.all(keys.map((key) => service.result(key)));
  expect(most).toBe(EXECUTIONS_MAX);
});

test("keys and kept signals have limits", async () => {
  serveOrder([]);
  for (const key of ["x".repeat(257), "\ud800"]) {
    await expect(service.start(key)).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
  }
  await Promise.all(Array.from({ length: KEPT_SIGNALS_MAX }, () => service.send("a", "confirmed")));
  await expect(service.send("a", "confirmed")).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
});

test("a stop waits for the step under way, begins no other, and releases those who wait for a result", async () => {
  const [began, charged] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
  const effects: string[] = [];
  service = new TestService(async () => {
    const receipt = await step("charge", () => (began.resolve(), effects.push("charge"), charged.promise));
    return await step("ship", () => (effects.push("ship"), receipt));
  });
  await service.start("a");
  await began.promise;
  const waited = service.result("a").catch((error: CellError) => error.code);
  const stopped = service.engine.stop(Promise.resolve(), DAY);
  charged.resolve("receipt");
  await stopped;
  expect([await waited, effects]).toEqual(["UNAVAILABLE", ["charge"]]);
  service.restart();
  expect([await service.result("a"), effects]).toEqual(["receipt", ["charge", "ship"]]);
});

test.each([["steps", (name: string) => step(name, () => {})], ["sleeps", (name: string) => sleep(name, "1h")]])(
  "a replay of many %s side by side does not compare each with all others",
  async (_, perform) => {
    const count = 400;
    service = new TestService(async () => {
      await Promise.all(Array.from({ length: count }, (_, index) => perform(`${index}`)));
      await sleep("last", "1h");
    });
    await service.start("a");
    await service.advance(0);
    const { table } = service.engine;
    const stepsOf = table.stepsOf.bind(table);
    let reads = 0;
    const counted = (row: StepRow): StepRow =>
      new Proxy(row, { get: (...access) => (reads++, Reflect.get(...access)) });
    using _spy = spyOn(table, "stepsOf").mockImplementation((run) => stepsOf(run).map(counted));
    await service.advance(DAY);
    expect(await service.state("a")).toBe("done");
    expect(reads).toBeLessThan(150 * count);
  },
);
