import { expect, test } from "bun:test";
import { inLongRun } from "../../base/testing/mod.ts";
import { until } from "../../../test/harness/mod.ts";
import type * as Api from "../role_api.ts";
import { KeyValueStore } from "../kv/mod.ts";
import { TestMembers } from "../testing/mod.ts";
import { isLed, MemberSurvey, mostAdvanced, restoreOn } from "./member_survey.ts";
import { recoverStore } from "./recover_store.ts";

/** An empty snapshot, whose first piece waits for `before`. */
async function* emptySnapshot(before: () => Promise<void> = async () => {}): AsyncGenerator<Uint8Array> {
  await before();
  yield* new KeyValueStore().checkpoint();
}

inLongRun("of two survivors the one that is ahead begins the new store, and all other members join it", async () => {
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
    async () =>
      restoreOn(best, (await best.connect()).stream("snapshot", [{ consistency: "stale" }])).catch(() => undefined),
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

test("a survey connects again to a member whose connection has ended since its report", async () => {
  await using members = await TestMembers.start(1);
  await members.untilVoters(1);
  await using survey = new MemberSurvey("consensus");
  const report = (await survey.ask())[0]!;
  const first = await report.connect();
  expect(await report.connect()).toBe(first);
  await first.close();
  expect(await (await report.connect()).call("status", [])).toHaveProperty("warnings");
});

test("a new store that lacks the wanted keys does not count as recovered", async () => {
  await using members = await TestMembers.start(1);
  const client = await members.connect();
  await client.call("restore", [emptySnapshot()]);
  await members.untilVoters(1);
  const unreached = () => Promise.reject(new Error("the recovery has begun"));
  const recover = (snapshot?: AsyncIterable<Uint8Array>) =>
    recoverStore("consensus", { snapshot, onWait: unreached, startFirst: unreached, prepare: unreached });
  await expect(recover()).rejects.toThrow("cell consensus snapshot restore FILE");
  await client.call("write", [{ key: "a", value: "new" }]);
  await expect(recover(emptySnapshot())).rejects.toThrow("it has a majority");
  expect(await recover()).toBeUndefined();
});

test("a restore that began beside a leader does not replace the store when the majority is lost meanwhile", async () => {
  await using members = await TestMembers.start(2);
  const client = await members.connectTo("consensus@1");
  await client.call("write", [{ key: "color", value: "blue" }]);
  const snapshot = emptySnapshot(async () => {
    // The member needs the majority to check the restore's rights. This read waits for that check.
    await client.call("read", [{ key: "color" }]);
    await members.stop(2);
    await until(async () => (await client.call("status", []) as Api.StoreStatus).leader === undefined, "no leader");
    // A write waits for a leader until the member counts as stranded.
    await until(
      () => client.call("session", [{}]).then(() => false, ({ message }) => message.includes("nothing was done")),
      "the member to give up waiting for a leader",
    );
  });
  await expect(client.call("restore", [snapshot])).rejects.toThrow("has been written to");
});
