import { expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { planRollback } from "./app/mod.ts";
import { plan, type Subject } from "./planner/mod.ts";
import { DistantAgent } from "./testing/distant_agent.ts";
import { FakeCluster } from "./testing/fake_cluster.ts";

function appOf(cluster: FakeCluster, count: number, version: number): Subject {
  const app = cluster.app(
    Object.fromEntries(Array.from({ length: count }, (_, index) => [`part${index}`, ""])),
    version,
  );
  mkdirSync(join(cluster.appFolder, ".git"));
  return app;
}

test.each(["first", "later"])("the plan of a %s deploy waits as often for twelve services as for two", async (kind) => {
  const costOf = async (count: number) => {
    await using cluster = new FakeCluster();
    if (kind === "later") await cluster.deploy(appOf(cluster, count, 1));
    const distant = new DistantAgent(cluster.context.agent);
    await using _ = await plan({ ...cluster.context, agent: distant.agent }, appOf(cluster, count, 2), {});
    // The status lists all services.
    return { roundTrips: distant.roundTrips, statuses: distant.calls.filter((name) => name === "status").length };
  };
  expect(await costOf(12)).toEqual(await costOf(2));
});

test("the plan of a rollback waits as often for twelve services as for two", async () => {
  const roundTripsOf = async (count: number): Promise<number> => {
    await using cluster = new FakeCluster();
    for (const version of [1, 2]) await cluster.deploy(appOf(cluster, count, version));
    const distant = new DistantAgent(cluster.context.agent);
    await using planned = await planRollback(
      { ...cluster.context, agent: distant.agent },
      "shop",
      true,
      async () => {},
    );
    expect(planned.changed).toHaveLength(count);
    return distant.roundTrips;
  };
  expect(await roundTripsOf(12)).toBe(await roundTripsOf(2));
});
