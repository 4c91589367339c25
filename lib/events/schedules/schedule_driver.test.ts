import { expect, test } from "bun:test";
import { join } from "node:path";
import { HOUR } from "../../base/mod.ts";
import { until } from "../../../test/harness/until.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { assertPublishable, type Outcome, plainOutcome } from "../core/mod.ts";
import { type ScheduleRecord, withRun } from "../schedule_core/mod.ts";
import { type DriverPorts, ScheduleDriver } from "./schedule_driver.ts";
import { ScheduleFile } from "./schedule_file.ts";
import { hasValidVersion } from "./shared_records.ts";

const SCHEDULE = { handler: "shop.report", rule: "", next: () => Infinity, sinceMs: 0, timeoutMs: HOUR };
const RECORD = withRun({ rule: "", covered: [], runs: [], last: null }, { id: "x", atMs: 0, publisher: "a" });

function fileIn(home: TestHome): ScheduleFile {
  return new ScheduleFile(join(home.folder, "schedules"), expect.unreachable);
}

const refuse = (): Promise<never> => Promise.reject(new Error("the queue is full"));

/** The driver of a new agent on the node "a". */
class Agent implements Disposable {
  record = RECORD;
  readonly driver: ScheduleDriver;

  constructor(home: TestHome, publish: DriverPorts["publish"] = () => Promise.resolve(undefined)) {
    const swap = (next: ScheduleRecord): Promise<boolean> => Promise.resolve((this.record = next, true));
    this.driver = new ScheduleDriver(SCHEDULE, 0, {
      self: "a",
      file: fileIn(home),
      records: { read: () => Promise.resolve({ record: this.record, swap }), askPeers: () => Promise.resolve([]) },
      view: () => ({ wallMs: 0, steadyMs: 0, hosts: ["a", "b"], live: ["a", "b"], isMember: () => true }),
      retries: () => 1,
      publish,
      log: () => {},
    });
  }

  /** Delivers an attempt to the process `pid`, whose handler would end with `result`. */
  async deliver(result: Outcome["result"], pid = process.pid): Promise<string> {
    const call = (): Promise<Outcome> => Promise.resolve(plainOutcome(result));
    return (await this.driver.deliver({ id: "x", publishedAtMs: 0 }, pid, call)).result;
  }

  [Symbol.dispose](): void {
    this.driver.close();
  }
}

test("only failures use up retries, and after the last one a second event does not start the run again", async () => {
  await using home = new TestHome();
  using agent = new Agent(home);
  expect(await agent.deliver("returned")).toBe("returned");
  for (const result of ["failed", "rejected", "done"]) expect(await agent.deliver("failed")).toBe(result);
});

test("a run that outlives its agent goes only to its own process", async () => {
  await using home = new TestHome();
  fileIn(home).setAttempt(SCHEDULE.handler, process.pid);
  using agent = new Agent(home);
  expect(await agent.deliver("done", process.pid + 1)).toBe("refused");
  expect(await agent.deliver("done")).toBe("done");
  expect(fileIn(home).attemptOf(SCHEDULE.handler)).toBeUndefined();
});

test("a node that cannot store events takes a command's run back, and passes a scheduled one on", async () => {
  await using home = new TestHome();
  using agent = new Agent(home, refuse);
  await expect(agent.driver.open("y", 0, refuse)).rejects.toThrow("full");
  await until(() => agent.record.runs[0]!.publisher === "b", "another publisher");
  expect(agent.record.runs).toHaveLength(1);
});

test("a dead letter is retried only after its runner has ended the run", async () => {
  await using home = new TestHome();
  using agent = new Agent(home);
  agent.record = { ...RECORD, runs: [{ ...RECORD.runs[0]!, runner: "b" }] };
  await expect(agent.driver.open("x", 0, refuse)).rejects.toThrow("Try again");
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
