import { afterEach, expect, spyOn, test } from "bun:test";
import { CellError, DAY } from "../base/mod.ts";
import type { EventType, WorkflowShape } from "../schema/mod.ts";
import { COMPARED_RUNS_AT_ONCE } from "./misfits.ts";
import { step, TestService, wait } from "./testing/test_service.ts";

let service: TestService;
afterEach(() => service[Symbol.dispose]());

const [TEXT, NUMBER, VOID] = (["string", "number", "undefined"] as const)
  .map((kind) => ({ type: { kind }, types: {} })) as [EventType, EventType, EventType];

function shapeOf(steps: WorkflowShape["steps"], key = TEXT): WorkflowShape {
  return { args: { type: { kind: "tuple", items: [{ type: key.type }] }, types: {} }, steps };
}

test("a retry repeats the step that failed the run, and not one whose failure the workflow has handled", async () => {
  const effects: string[] = [];
  let isBroken = true;
  const perform = (name: string): Promise<unknown> =>
    step(name, () => {
      effects.push(name);
      if (isBroken) throw new CellError("FAILED_PRECONDITION", `cannot ${name}`);
    });
  service = new TestService(() => perform("ship").catch(() => perform("refund")));
  await service.start("a");
  await service.advance(90 * DAY);
  expect(service.operator.runSummary()).toMatchObject({ failed: 1, lastFailed: { key: "a", error: "cannot refund" } });
  isBroken = false;
  expect(await service.operator.retryRuns({})).toBe(1);
  await service.result("a");
  expect(effects).toEqual(["ship", "refund", "refund"]);
  expect((await service.operator.runs({ key: "a" }, 1))[0]!.steps).toMatchObject([
    { name: "ship", state: "failed", attempts: 1, error: "cannot ship" },
    { name: "refund", state: "done", error: null },
  ]);
});

test("a retry repeats all steps that failed side by side, and no wait whose timeout was caught", async () => {
  let isBroken = true;
  const check = (): void => {
    if (isBroken) throw new CellError("FAILED_PRECONDITION", "broken");
  };
  service = new TestService(async (id: string) => {
    if (id === "steps") return await Promise.all([step("one", check), step("two", check)]);
    return await wait("confirmed", "3d").catch(check);
  });
  await Promise.all([service.start("steps"), service.start("wait")]);
  await service.advance(3 * DAY);
  isBroken = false;
  expect(await service.operator.retryRuns({})).toBe(2);
  await service.advance(0);
  expect([await service.state("steps"), await service.state("wait")]).toEqual(["done", "done"]);
});

test("a retry does not repeat a handled failure at which a broken release has thrown", async () => {
  const effects: string[] = [];
  const ship = (): Promise<unknown> =>
    step("ship", () => {
      effects.push("ship");
      throw new CellError("NOT_FOUND", "sold out");
    });
  const fn = (): Promise<unknown> => ship().catch(() => step("refund", () => {})).then(() => wait("rated"));
  service = new TestService(fn);
  await service.start("a");
  await service.advance(0);
  service.restart({ fn: ship });
  await service.send("a", "rated");
  await expect(service.result("a")).rejects.toThrow("sold out");
  service.restart({ fn });
  await service.operator.retryRuns({});
  await service.result("a");
  expect(effects).toEqual(["ship"]);
});

test("a cancelled run stores the step under way, begins no other, and goes on only for its key", async () => {
  const [began, charged] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const effects: string[] = [];
  service = new TestService(async () => {
    await step("charge", () => (began.resolve(), effects.push("charge"), charged.promise));
    await step("ship", () => void effects.push("ship"));
  });
  await service.start("a");
  await began.promise;
  expect(await service.operator.cancelRuns({ key: "a" })).toBe(1);
  await expect(service.result("a")).rejects.toMatchObject({ code: "CANCELLED" });
  charged.resolve();
  await service.advance(DAY);
  expect([effects, await service.operator.retryRuns({})]).toEqual([["charge"], 0]);
  await service.operator.retryRuns({ key: "a" });
  await service.result("a");
  expect(effects).toEqual(["charge", "ship"]);
});

const OLD = { charge: TEXT, "item *": TEXT, "wait confirmed": VOID, "wait note": TEXT, ship: TEXT };

async function serveWaitingRuns(): Promise<void> {
  service = new TestService(async () => {
    for (const name of ["charge", "item 1", "item 2", "of a library"]) await step(name, () => "done");
    await wait("confirmed");
  }, { shape: shapeOf(OLD) });
  await Promise.all([service.start("a"), service.start("b"), service.send("a", "note", "early")]);
  await service.advance(0);
}

test.each<[string, { [name: string]: EventType | undefined }, [string, number][]]>([
  ["adds a step", { audit: TEXT }, []],
  ["changes a step that no run has stored", { ship: NUMBER }, []],
  ["no longer reads a result", { charge: VOID }, []],
  ["spells a computed name out", { "item *": undefined, "item 1": TEXT, "item 2": TEXT }, []],
  ["renames a step beside a computed name", { charge: undefined, "*": TEXT }, [['the step "charge" is gone', 2]]],
  ["renames a step", { charge: undefined, pay: TEXT }, [['the step "charge" is gone', 2]]],
  ["renames the steps of a loop", { "item *": undefined, "line *": TEXT }, [['the step "item *" is gone', 2]]],
  ["renames a signal", { "wait confirmed": undefined }, [['the step "wait confirmed" is gone', 2]]],
  ["changes a result", { charge: NUMBER }, [['the step "charge" has another type: value: the running release', 2]]],
  ["changes a kept signal", { "wait note": NUMBER }, [['the step "wait note" has another type', 1]]],
])("a release that %s", async (_, changes, expected) => {
  await serveWaitingRuns();
  const steps = JSON.parse(JSON.stringify({ ...OLD, ...changes }));
  expect(await service.operator.runMisfits({ order: shapeOf(steps) }, false))
    .toEqual(
      expected.map(([problem, runs]) => ({ workflow: "order", problem: expect.stringContaining(problem), runs })),
    );
});

test("a release without the workflow, or with other arguments, fits only finished runs", async () => {
  await serveWaitingRuns();
  const misfits = (): Promise<unknown> =>
    Promise.all([{}, { order: shapeOf(OLD, NUMBER) }].map((next) => service.operator.runMisfits(next, false)));
  expect(await misfits()).toMatchObject([
    [{ problem: "the workflow is gone", runs: 2 }],
    [{ problem: expect.stringContaining("its arguments have changed"), runs: 2 }],
  ]);
  await service.operator.cancelRuns({});
  expect(await misfits()).toEqual([[], []]);
});

test.each([false, true])("a run goes on without a stored step only if that was accepted: %p", async (isAccepted) => {
  await serveWaitingRuns();
  const { charge: pay, ...others } = OLD;
  const shape = shapeOf({ ...others, pay });
  await service.operator.runMisfits({ order: shape }, isAccepted);
  let payments = 0;
  service.restart({ shape, fn: () => step("pay", () => ++payments) });
  await service.send("a", "confirmed");
  await service.advance(0);
  expect([await service.state("a"), payments]).toEqual(isAccepted ? ["done", 1] : ["failed", 0]);
  await service.operator.retryRuns({});
  expect(await service.result("a")).toBe(1);
});

test("a step that ends after its removal was accepted stays accepted", async () => {
  const [begun, charged] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
  const charge = (): Promise<string> => (begun.resolve(), charged.promise);
  service = new TestService(() => step("charge", charge).then(() => wait("confirmed")), { shape: shapeOf(OLD) });
  await service.start("a");
  await begun.promise;
  const { charge: _removed, ...others } = OLD;
  await service.operator.runMisfits({ order: shapeOf(others) }, true);
  charged.resolve("paid");
  await service.advance(0);
  service.restart({ shape: shapeOf(others), fn: () => wait("confirmed") });
  await service.send("a", "confirmed");
  await service.advance(0);
  expect(await service.state("a")).toBe("done");
});

test("lists and summaries read no arguments or results, and only the latest step of a run", async () => {
  const large = "x".repeat(10_000);
  service = new TestService(async (id: string) => {
    for (let index = 0; index < 100; index++) await step(`step ${index}`, () => large);
    if (id === "failed") throw new Error("broken");
    return large;
  });
  await Promise.all([service.start("done", large), service.start("failed", large)]);
  await service.advance(0);
  const { engine: { journal }, operator } = service;
  using all = spyOn(journal, "all");
  using get = spyOn(journal, "get");
  const readLength = (): number => JSON.stringify([all.mock.results, get.mock.results]).length;
  const failed = { key: "failed", step: "step 99", error: "broken" };
  expect(await operator.runs({}, 10)).toMatchObject([failed, { key: "done", step: "step 99", error: null }]);
  expect(operator.runSummary().lastFailed).toMatchObject(failed);
  expect(readLength()).toBeLessThan(2000);
  expect((await operator.runs({ key: "done" }, 10))[0]!.steps).toHaveLength(100);
  expect(readLength()).toBeLessThan(3 * large.length);
});

test("the check of a release lets the service go on between its runs, and counts each run once", async () => {
  const count = 2 * COMPARED_RUNS_AT_ONCE + 1;
  const shape = shapeOf({ "ship *": VOID, "wait confirmed": VOID });
  service = new TestService(async () => {
    await Promise.all([step("ship 1", () => {}), step("ship 2", () => {})]);
    await wait("confirmed");
  }, { shape });
  await Promise.all(Array.from({ length: count }, (_, index) => service.start(`${index}`)));
  await service.advance(0);
  const misfits = service.operator.runMisfits({ order: shapeOf({ "wait confirmed": VOID }) }, false);
  expect(await Promise.race([misfits, new Promise((resolve) => setImmediate(resolve, "a turn"))])).toBe("a turn");
  expect(await misfits).toEqual([{ workflow: "order", problem: 'the step "ship *" is gone', runs: count }]);
});
