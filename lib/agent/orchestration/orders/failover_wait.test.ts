import { expect, mock, spyOn, test } from "bun:test";
import { SECOND } from "../../../base/mod.ts";
import type { Fleet } from "../../../fleet/mod.ts";
import { FailoverWait } from "./failover_wait.ts";

/**
 * Returns after how many seconds a caller is given up, if no instance ever starts. `ownerAt` returns the node that has
 * the lease at a second. Each poll takes one second.
 */
async function secondsWaited(
  ownerAt: (second: number) => string | undefined,
  isInMinority = false,
  holder: { state: string; reason: string | null } = { state: "starting", reason: null },
): Promise<number> {
  let second = 0;
  using _now = spyOn(performance, "now").mockImplementation(() => second * SECOND);
  const reportOf = (id: string) => ({ node: { id }, isFresh: true, status: { hasLease: id === ownerAt(second) } });
  const fleet = {
    plan: () => ({
      size: { keep: "exactly-one" },
      releases: [{}],
      reports: new Map(["attic", "cellar"].map((id) => [id, reportOf(id)])),
    }),
    view: { isInMinority, report: () => ({ service: { holders: [holder], problems: [] } }) },
    stepped: { after: () => Promise.resolve(void second++) },
    ended: new AbortController().signal,
  };
  const wait = new FailoverWait({
    fleet: fleet as unknown as Fleet,
    isHere: () => false,
    isElsewhere: () => false,
    wake: mock(),
  });
  const error = await wait.untilRunning("notes").catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: "FAILED_PRECONDITION" });
  return second;
}

test("callers wait 20 s for a node to take over", async () => {
  expect(await secondsWaited(() => undefined)).toBe(21);
  expect(await secondsWaited(() => "attic")).toBe(21);
  expect(await secondsWaited((second) => second < 5 ? "attic" : undefined)).toBe(21);
});

test("callers also wait for the start of the service on the node that has taken over", async () => {
  expect(await secondsWaited((second) => second < 18 ? undefined : "cellar")).toBe(56);
  expect(await secondsWaited((second) => second < 18 ? "attic" : "cellar")).toBe(56);
});

test("without a majority, callers wait only in the agent's first 10 s, unless a node here has the lease", async () => {
  expect(await secondsWaited(() => undefined, true)).toBe(11);
  expect(await secondsWaited(() => "attic", true)).toBe(21);
});

test("callers wait for an owner that pauses to restore its data, but not for a node with a problem", async () => {
  expect(await secondsWaited(() => "attic", false, { state: "skipped", reason: null })).toBe(21);
  expect(await secondsWaited(() => "attic", false, { state: "skipped", reason: "the disk is full" })).toBe(0);
});

test("a wait notices an instance at once, and does not compute a plan for each poll", async () => {
  using _now = spyOn(performance, "now").mockReturnValue(0);
  let polls = 0;
  const fleet = {
    plan: mock(() => ({ size: { keep: "exactly-one" }, releases: [{}], reports: new Map() })),
    view: { report: () => ({ service: { holders: [{ state: "starting" }] } }) },
    stepped: { after: () => Promise.resolve(void polls++) },
    ended: new AbortController().signal,
  };
  await new FailoverWait({
    fleet: fleet as unknown as Fleet,
    isHere: () => false,
    isElsewhere: () => polls >= 100,
    wake: mock(),
  })
    .untilRunning("notes");
  expect(polls).toBe(100);
  expect(fleet.plan.mock.calls.length).toBeLessThan(10);
});
