/** Schedules with real agents. `test/home_stage/schedule_storm.story.ts` has reboots and partitions. */
import { expect, test } from "bun:test";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { healthOf } from "../../lib/service/findings/mod.ts";
import type { Finding, ScheduleStatus } from "../../lib/service/agent_api/mod.ts";
import { ClusterNode, shareFolder, TestCluster, until } from "../harness/mod.ts";
import { loggedRuns, tickSource } from "./schedule_fixture.ts";

const LIMIT_MS = 4 * MINUTE;
/** Half a year away. */
const RARELY = `0 3 1 ${(new Date().getMonth() + 6) % 12 + 1} *`;

async function runNow(node: ClusterNode, handler: string): Promise<string> {
  return (await node.ok(["events", "run", handler])).stdout.trim();
}

async function untilResult(node: ClusterNode, id: string, hasSucceeded = true): Promise<void> {
  await until(
    async () => {
      const { schedules } = await node.json<{ schedules: ScheduleStatus[] }>(["events", "--json"]);
      return schedules.some(({ last }) => last?.id === id && (last.error === null) === hasSucceeded);
    },
    `the result of ${id}`,
    MINUTE,
  );
}

test.concurrent("an occurrence runs once on two nodes with a store, and not early", async () => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {} });
  const ann = cluster.node("ann");
  const log = join(shareFolder(ann, cluster.node("bob")), "runs");
  await ann.ok(["deploy", "consensus"]);
  for (const node of cluster.nodes) {
    const { stderr } = await node.deploy("clock", tickSource("* * * * *", log));
    expect(stderr).toMatch(/clock\.tick runs next at \d{4}-.*:00 Europe\/Berlin/);
  }
  const { id, scheduledAt, startedAt } = await until(() => loggedRuns(log)[0], "the first run", 2 * MINUTE);
  expect([scheduledAt % MINUTE, startedAt >= scheduledAt]).toEqual([0, true]);
  await until(
    async () => (await ann.ok(["events"])).stdout.includes('clock.tick  cron "* * * * *"  last ok'),
    "its result",
  );
  expect(loggedRuns(log).filter((run) => run.id === id)).toHaveLength(1);
}, LIMIT_MS);

test.concurrent("a run that outlives its agent is not repeated, and the next one waits for it", async () => {
  await using node = new ClusterNode("one");
  const log = join(shareFolder(node), "runs");
  await node.up();
  const work = 'fs.writeFileSync(log + ".begun", ""); while (!fs.existsSync(log + ".go")) await Bun.sleep(20);';
  await node.deploy("clock", tickSource(RARELY, log, work).replace("{ cron", "{ timeoutMs: 300_000, cron"));
  const ids = [await runNow(node, "clock.tick"), await runNow(node, "clock")];
  await until(() => existsSync(`${log}.begun`), "the run to begin");
  await node.killAgent();
  await node.up();
  writeFileSync(`${log}.go`, "");
  await untilResult(node, ids[1]!);
  const runs = loggedRuns(log);
  expect(runs.map(({ id }) => id)).toEqual(ids);
  expect(runs[1]!.startedAt).toBeGreaterThanOrEqual(runs[0]!.endedAt);
}, LIMIT_MS);

test.concurrent("a program that exits with 3 is a dead letter and a problem, until a retry succeeds", async () => {
  await using node = new ClusterNode("one");
  await node.up();
  const mended = join(node.home, "data/cleanup/mended");
  mkdirSync(join(node.folder, "cleanup"));
  const config =
    `[cell]\ncommand = ["sh", "-c", "echo run $CELL_EVENT_ID; test -e ${mended} || exit 3"]\nretries = 1\n`;
  node.write("cleanup/cell.toml", `${config}cron = "0 0 31 4 *"`);
  expect((await node.cell(["deploy", "cleanup"])).stderr).toMatch(/cell\.toml:4.*never matches/);
  node.write("cleanup/cell.toml", `${config}cron = "${RARELY}"`);
  expect((await node.ok(["deploy", "cleanup", "--min", "0"])).stderr).toContain("cleanup.run runs next at");
  const id = await runNow(node, "cleanup");
  await untilResult(node, id, false);
  const problems = async () => String(healthOf(await node.ask<Finding[]>("findings")).problems);
  expect(await problems()).toMatch(/cleanup: the run of cleanup\.run .* has failed: .*exited with code 3/);
  await until(
    async () => (await node.ok(["logs", "cleanup"])).stdout.split(`run ${id}`).length > 2,
    "two attempts in the log",
  );
  await until(async () => (await problems()).includes("cleanup: cleanup.run has dead letters: 1 "), "the dead letter");
  writeFileSync(mended, "");
  await node.ok(["events", "retry", id]);
  await untilResult(node, id);
  await until(async () => !(await problems()).includes("cleanup.run"), "no warning");
}, LIMIT_MS);

test.concurrent("a run from a node without the service fails once, and a drop clears its warning", async () => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {} });
  const ann = cluster.node("ann");
  const bob = cluster.node("bob");
  mkdirSync(join(bob.folder, "slow"));
  bob.write(
    "slow/cell.toml",
    `[cell]\ncommand = ["sleep", "600"]\ncron = "${RARELY}"\nrun_timeout = "1s"\nretries = 0`,
  );
  expect((await bob.ok(["deploy", "slow"])).stderr).toContain("Try: cell events run slow.run");
  await until(async () => (await ann.ok(["events"])).stdout.includes("slow.run  cron"), "the schedule on ann");
  const id = await runNow(ann, "slow");
  await untilResult(ann, id, false);
  await until(async () => (await bob.ok(["logs", "slow"])).stdout.includes("(run_timeout)"), "the reason in the log");
  const countDead = async (): Promise<number> =>
    (await ann.ok(["events", "dead"])).stdout.split("slow.run ").length - 1;
  await until(async () => await countDead() > 0, "the dead letter");
  expect(await countDead()).toBe(1);
  await ann.ok(["events", "drop", id]);
  await until(
    async () => !String(healthOf(await bob.ask<Finding[]>("findings")).problems).includes("slow.run"),
    "no warning",
    MINUTE,
  );
}, LIMIT_MS);

test("a wrong schedule is refused with its file and line", async () => {
  await using node = new ClusterNode("one");
  await node.up();
  node.write(
    "wrong.ts",
    `import { method } from "cell";
export const a = method({ cron: "61 * * * *" }, () => {});
export const b = method({ cron: "@daily", timeZone: "Berlin" }, () => {});
export const c = method({ cron: "0 0 30 2 *" }, () => {});
export const d = method({ cron: "@daily" }, (n: number) => {});`,
  );
  expect((await node.cell(["deploy", "wrong.ts"])).stderr)
    .toMatch(/ts:2:.*no cron expression.*ts:3:.*no time zone.*ts:4:.*never matches.*ts:5:.*no parameter/s);
}, LIMIT_MS);

test("cell test moves the time for schedules and delayed events", async () => {
  await using node = new ClusterNode("one");
  node.write(
    "time.test.ts",
    `import { expect, test } from "bun:test";
import { context, event, method } from "cell";
import { mockClock, mockEvent } from "cell/test";
const reminder = event<number>("reminder");
const report = method({ cron: "0 3 * * *" }, () => reminder.later(context().event!.scheduledAt!, { after: "25h", key: "k" }));
test("time", async () => {
  using events = mockEvent(reminder);
  using clock = mockClock({ now: "2027-03-01T00:00Z", schedules: [report] });
  await reminder.later(1, { at: new Date("2027-03-02T00:00Z") });
  await reminder.later(2, { after: "4h", key: "k" });
  await clock.advance("23h");
  expect(events.published).toEqual([]);
  await clock.advance("2d");
  expect([events.published, new Date().toISOString()]).toEqual([[1], "2027-03-03T23:00:00.000Z"]);
});`,
  );
  await node.ok(["test", "time.test.ts"]);
}, LIMIT_MS);
