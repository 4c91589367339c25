import { expect, test } from "bun:test";
import { join } from "node:path";
import { HOUR } from "../../base/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { assertPublishable, type Outcome, plainOutcome } from "../core/mod.ts";
import { withRun } from "../schedule_core/mod.ts";
import { ScheduleDriver } from "./schedule_driver.ts";
import { ScheduleFile } from "./schedule_file.ts";
import { hasValidVersion } from "./shared_records.ts";

const SCHEDULE = { handler: "shop.report", rule: "", next: () => Infinity, sinceMs: 0, timeoutMs: HOUR };
const RECORD = withRun({ rule: "", covered: [], runs: [], last: null }, { id: "x", atMs: 0, publisher: "a" });

function fileIn(home: TestHome): ScheduleFile {
  return new ScheduleFile(join(home.folder, "schedules"), expect.unreachable);
}

/** Has a new agent deliver an attempt to the process `pid`, whose handler would end with `result`. */
async function deliver(home: TestHome, pid: number, attempt: number, result: Outcome["result"]): Promise<string> {
  const driver = new ScheduleDriver(SCHEDULE, 0, {
    self: "a",
    file: fileIn(home),
    records: {
      read: () => Promise.resolve({ record: RECORD, swap: () => Promise.resolve(true) }),
      clocks: () => Promise.resolve([]),
    },
    view: () => ({ wallMs: 0, steadyMs: 0, hosts: ["a"], live: ["a"], isMember: () => true }),
    retries: () => 1,
    publish: () => Promise.resolve(undefined),
    log: expect.unreachable,
  });
  const outcome = await driver.deliver(
    { id: "x", publishedAtMs: 0, attempt },
    pid,
    () => Promise.resolve(plainOutcome(result)),
  );
  driver.close();
  return outcome.result;
}

test("after its last retry, a second event of a run does not start it again", async () => {
  await using home = new TestHome();
  expect(await deliver(home, process.pid, 1, "failed")).toBe("failed");
  expect(await deliver(home, process.pid, 2, "failed")).toBe("rejected");
  expect(await deliver(home, process.pid, 1, "failed")).toBe("done");
});

test("a run that outlives its agent goes only to its own process", async () => {
  await using home = new TestHome();
  fileIn(home).setAttempt(SCHEDULE.handler, process.pid);
  expect(await deliver(home, process.pid + 1, 1, "done")).toBe("refused");
  expect(await deliver(home, process.pid, 1, "done")).toBe("done");
  expect(fileIn(home).attemptOf(SCHEDULE.handler)).toBeUndefined();
});

test("a member's copy of a schedule cannot overrule the store", async () => {
  await using home = new TestHome();
  const copy = { handler: SCHEDULE.handler, version: 1, isInStore: true, record: RECORD };
  fileIn(home).put(copy, true);
  expect(fileIn(home).confirmedCopyOf(copy.handler)).toEqual(copy);
  fileIn(home).offer({ ...copy, version: 9 });
  expect(fileIn(home).confirmedCopyOf(copy.handler)).toBeUndefined();
  expect([2, 2.5, 2 ** 53].map((version) => hasValidVersion({ ...copy, version }))).toEqual([true, false, false]);
});

test("nobody publishes with the name or the id of a scheduled run", () => {
  expect(() => assertPublishable("order", "cron-20270301T0300-x", new Uint8Array())).toThrow("are for schedules");
  expect(() => assertPublishable("cell.cron", "12345678", new Uint8Array())).toThrow("are for schedules");
});
