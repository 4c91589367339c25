import { expect, test } from "bun:test";
import { until } from "../../../test/harness/mod.ts";
import type * as Api from "../role_api.ts";
import { TestMembers } from "../testing/mod.ts";
import { isLed, MemberSurvey, mostAdvanced, restoreOn } from "./member_survey.ts";

test("of two survivors the one that is ahead begins the new store, and all other members join it", async () => {
  await using members = await TestMembers.start(5);
  const client = await members.connect();
  await members.stop(1);
  await client.call("write", [{ key: "a", value: "kept" }]);
  const { lease } = await client.call("lease", [{ ttl_secs: 60 }]) as Api.Lease;
  const held = await client.call("queue", [{ prefix: "lock/", lease }]) as { fence: number };
  await client.call("read", [{ key: "a" }]);
  await Promise.all([2, 3, 4, 5].map((number) => members.stop(number)));
  for (const number of [1, 2]) await members.start(number);

  await using survey = new MemberSurvey("consensus");
  const reports = await survey.ask();
  expect(reports.filter(isLed)).toEqual([]);
  const best = mostAdvanced(reports)!;
  expect(best.status.member).toMatch(/\.2\./);
  // A member refuses until it has missed a leader for some seconds.
  await until(
    () => restoreOn(best, best.client.stream("snapshot", [{ consistency: "stale" }])).catch(() => undefined),
    "the restore to be accepted",
  );
  for (const number of [3, 4, 5]) await members.start(number);
  await members.untilVoters(5);
  expect(await client.call("read", [{ key: "a" }])).toMatchObject({ value: "kept" });

  // The owner of the long lease may not know yet that it has ended.
  await expect(client.call("keep_alive", [{ lease }])).rejects.toMatchObject({ code: "NOT_FOUND" });
  const next = await client.call("lease", [{ ttl_secs: 60 }]) as Api.Lease;
  const waiting = await client.call("queue", [{ prefix: "lock/", lease: next.lease }]) as { fence: number };
  expect(waiting).toHaveProperty("waits_for");
  expect(waiting.fence).toBeGreaterThan(held.fence + 2 ** 39);
});
