import { expect, spyOn, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync, renameSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import type * as Api from "./role_api.ts";
import { until } from "../../test/harness/mod.ts";
import { MIB, MINUTE, SECOND } from "../base/mod.ts";
import { rejection } from "../base/testing/mod.ts";
import { CheckpointLoader } from "./kv/mod.ts";
import { FullDisk } from "../package/testing/full_disk.ts";
import { AUTOMATIC, LeaderPlacement } from "./membership/mod.ts";
import { LOCK_FILE } from "./storage/mod.ts";
import { TestMembers } from "./testing/mod.ts";

const LOG = "0000000001.log";

/** Breaks the first group of a log: others follow it, so no crash can have done that. */
function damage(folder: string): void {
  const path = join(folder, LOG);
  const bytes = readFileSync(path);
  bytes[20]! ^= 0xff;
  writeFileSync(path, bytes);
}

test("three processes of a machine are one store: what one is told, all know", async () => {
  await using members = await TestMembers.start(3);
  const clients = await Promise.all([1, 2, 3].map(() => members.connect()));
  for (const [index, client] of clients.entries()) {
    await client.call("write", [{ key: "a", value: `${index}` }]);
    for (const other of clients) expect(await other.call("read", [{ key: "a" }])).toMatchObject({ value: `${index}` });
  }
  expect(members.log.filter((line) => line.includes("founded"))).toHaveLength(1);
});

test("a member with a damaged log puts it aside, and gets the store from the others under a new name", async () => {
  await using members = await TestMembers.start(3);
  const client = await members.connect();
  await client.call("write", [{ key: "a", value: "kept" }]);
  const before = await members.untilVoters(3);
  await members.stop(2);
  damage(members.folder(2));
  await members.start(2);
  const after = await members.untilVoters(3);
  const names = (all: Api.MemberStatus[]) => all.map(({ member }) => member);
  expect(names(after).filter((name) => !names(before).includes(name))).toHaveLength(1);
  expect(members.log.join("\n")).toContain("the store is repaired from the other members");
  expect(readdirSync(join(members.folder(2), "..")).some((name) => name.startsWith("member-2-damaged"))).toBe(true);
});

test("a damaged log that nobody else has is left as it is, and calls say so", async () => {
  await using members = await TestMembers.start(1);
  const client = await members.connect();
  await client.call("write", [{ key: "a", value: "kept" }]);
  await members.stop(1);
  damage(members.folder(1));
  const files = readdirSync(members.folder(1));
  await members.start(1);
  expect((await rejection(client.call("read", [{ key: "a" }]))).message).toMatch(
    /0000000001\.log: the log is damaged .* gets the store from the other members as soon as they have a leader/,
  );
  expect(readdirSync(members.folder(1))).toEqual(files);
});

test("a member whose disk refuses something waits for it, and goes on by itself", async () => {
  await using members = await TestMembers.start(1);
  const client = await members.connect();
  await client.call("write", [{ key: "a", value: "kept" }]);
  await members.stop(1);
  const log = join(members.folder(1), LOG);
  renameSync(log, `${log}.away`);
  mkdirSync(log);
  // A disk that is read-only refuses the lock as well.
  const lock = join(members.folder(1), LOCK_FILE);
  const refuseLock = () => {
    rmSync(lock);
    mkdirSync(lock);
  };
  refuseLock();
  await members.start(1);
  const refusal = async () => (await rejection(client.call("read", [{ key: "a" }]))).message;
  expect(await refusal()).toMatch(/EISDIR.* tries again by itself/);
  rmdirSync(lock);
  await until(async () => !(await refusal()).includes(`open '${lock}'`), "the log to be refused");
  refuseLock();
  await until(async () => (await refusal()).includes(`open '${lock}'`), "the lock to be refused");
  rmdirSync(lock);
  rmdirSync(log);
  renameSync(`${log}.away`, log);
  await members.untilVoters(1);
  expect(await client.call("read", [{ key: "a" }])).toMatchObject({ value: "kept" });
});

test("an automatic store does not review a leader that an operator has chosen", async () => {
  using check = spyOn(LeaderPlacement.prototype, "check");
  await using members = await TestMembers.start(3, { [AUTOMATIC]: "true" });
  await until(() => new Set(check.mock.contexts).size === 3, "a check by each member");
  const placements = [...new Set(check.mock.contexts)] as LeaderPlacement[];
  let laterMs = 0;
  // A review fails here, because it finds no agent.
  const isReviewedLater = (): Promise<boolean> => {
    laterMs += 10 * MINUTE;
    using _clock = spyOn(performance, "now").mockReturnValue(performance.now() + laterMs);
    return Promise.all(placements.map((placement) => placement.check())).then(() => false, () => true);
  };
  // On a busy machine, an election may come at any time. It also ends the operator's choice.
  await until(isReviewedLater, "a review of an elected leader");
  await until(async () => {
    const [chosen, called] = (await members.untilVoters(3)).filter(({ role }) => role === "voter");
    await (await members.connectTo(called!.instance!)).call("transfer", [{ to: chosen!.member }]);
    return !await isReviewedLater();
  }, "a chosen leader without a review");
});

test("a leader whose disk is nearly full hands over to a member that has free space", async () => {
  await using members = await TestMembers.start(1);
  const client = await members.connect();
  await members.stop(1);
  using disk = FullDisk.at(members.folder(2), 32 * MIB);
  if (disk === undefined) return;
  await members.start(1);
  await members.start(2);
  const full = (await members.untilVoters(2)).find(({ instance }) => instance === "consensus@2")!;
  await client.call("transfer", [{ to: full.member }]);
  expect((await rejection(client.call("write", [{ key: "a", value: "b" }]))).message).toContain("are kept free");
  await until(async () =>
    (await members.untilVoters(2)).some(({ member, role }) => {
      return role === "leader" && member !== full.member;
    }), "another leader");
  expect(await client.call("write", [{ key: "a", value: "b" }])).toEqual({ revision: 1 });
  await members.stop(2);
});

test("a snapshot fills a new store, which gives no number that the old one may have given", async () => {
  const pieces: Uint8Array[] = [];
  let fence: number;
  {
    await using members = await TestMembers.start(1);
    const client = await members.connect();
    await client.call("write", [{ key: "a", value: "kept" }]);
    const { lease } = await client.call("lease", [{ ttl_secs: 60 }]) as Api.Lease;
    for await (const piece of client.stream("snapshot", [{}])) pieces.push(piece as Uint8Array);
    ({ fence } = await client.call("queue", [{ prefix: "lock/", lease }]) as { fence: number });
  }
  await using members = await TestMembers.start(1);
  const client = await members.connect();
  async function* snapshot() {
    yield* pieces;
  }
  const { revision } = await client.call("restore", [snapshot()]) as { revision: number };
  expect(await client.call("read", [{ key: "a" }])).toMatchObject({ value: "kept", mod_revision: 1 });
  expect(await client.call("leases", [])).toEqual([]);
  const { lease } = await client.call("lease", [{ ttl_secs: 60 }]) as Api.Lease;
  const held = await client.call("queue", [{ prefix: "lock/", lease }]) as { fence: number };
  expect(held.fence).toBeGreaterThan(fence);
  expect(await client.call("write", [{ key: "b", value: "new" }])).toEqual({ revision: revision + 2 });
  expect((await rejection(client.call("restore", [snapshot()]))).message)
    .toContain("this one has been written to. End it, move its folder away, and restore before");

  await members.stop(1);
  await members.start(1);
  await members.start(2);
  await members.untilVoters(2);
  expect(await client.call("read", [{ key: "a" }])).toMatchObject({ value: "kept" });
});

test("members that a backup has brought back make a new store of the one that had most", async () => {
  await using members = await TestMembers.start(3);
  const client = await members.connect();
  const before = await members.untilVoters(3);
  await members.stop(3);
  await client.call("write", [{ key: "a", value: "kept" }]);
  for (const number of [1, 2]) await members.stop(number);
  members.restoreAll();
  await Promise.all([1, 2, 3].map((number) => members.start(number)));
  const after = await members.untilVoters(3);
  expect(after.filter(({ member }) => before.some((old) => old.member === member))).toEqual([]);
  expect(await client.call("read", [{ key: "a" }])).toMatchObject({ value: "kept", mod_revision: 1 });
});

test.each([
  ["has damage in the middle", damage],
  ["was removed while the backup was made", (folder: string) => {
    renameSync(join(folder, LOG), join(folder, "7.checkpoint"));
  }],
])("a backup with a log that %s is not taken for an empty store", async (_, spoil) => {
  await using members = await TestMembers.start(1);
  const client = await members.connect();
  await client.call("write", [{ key: "a", value: "kept" }]);
  await members.stop(1);
  spoil(members.folder(1));
  members.restoreAll();
  const files = readdirSync(members.folder(1));
  await members.start(1);
  const { message } = await rejection(client.call("read", [{ key: "a" }]));
  expect(message).toContain("the store of the backup cannot be read");
  expect(readdirSync(members.folder(1))).toEqual(files);
});

test("a member that has not heard what is decided does not say that the store is empty, but can save what it has", async () => {
  await using members = await TestMembers.start(3);
  const client = await members.connect();
  await client.call("write", [{ key: "a", value: "kept" }]);
  for (const number of [1, 2, 3]) await members.stop(number);
  await members.start(1);
  const stale = { consistency: "stale" };
  // A member waits for a majority for as long as its caller does.
  const soon = { timeoutMs: 2_000 };
  // It answers just before the deadline, which a pause of the machine can make it miss.
  const refusal = (ask: () => Promise<unknown>) =>
    until(
      () => rejection(ask()).then((error) => error.code === "DEADLINE_EXCEEDED" ? undefined : error),
      "a refusal in time",
    );
  expect((await refusal(() => client.call("read", [{ key: "a", ...stale }], soon))).message).toContain(
    "1 of 3 members answers",
  );
  const loader = new CheckpointLoader();
  for await (const piece of client.stream("snapshot", [stale])) loader.add(piece as Uint8Array);
  expect(loader.finish().range("cell", { key: "a" }).items).toHaveLength(1);

  // One whose place is new waits for the others.
  for (const number of [2, 3]) rmSync(members.folder(number), { recursive: true });
  await members.start(2);
  await members.stop(1);
  const refused = await Promise.all([
    refusal(() => client.call("read", [{ key: "a", ...stale }], soon)),
    refusal(() => client.call("range", [{ prefix: "", ...stale }], soon)),
    refusal(() => client.stream("snapshot", [stale], soon).next()),
  ]);
  for (const { message } of refused) expect(message).toContain("waits to be let into the store");
});

test("a lease lives while it is kept alive through any member, and its keys go with it", async () => {
  await using members = await TestMembers.start(3);
  const clients = await Promise.all([1, 2, 3].map(() => members.connect()));
  const [client] = clients;
  const [kept, left] = await Promise.all(
    ["kept", "left"].map(async (key) => {
      const { lease } = await client!.call("lease", [{ ttl_secs: 3 }]) as Api.Lease;
      await client!.call("write", [{ key, value: "held", lease }]);
      return lease;
    }),
  );
  const changes = client!.stream("watch", [{ prefix: "", from_revision: 3 }]);
  // The other lease tells when the time of both is over.
  let isOver = false;
  const first = changes.next().finally(() => isOver = true);
  await until(async () => {
    for (const other of clients) {
      expect(await other.call("keep_alive", [{ lease: kept }])).toEqual({ lease: kept, ttl_secs: 3 });
    }
    return isOver;
  }, "the other lease to end");
  expect((await first).value).toMatchObject({ kind: "delete", key: "left" });
  expect((await changes.next()).value).toMatchObject({ kind: "delete", key: "kept" });
  for (const lease of [kept, left]) {
    expect((await rejection(client!.call("keep_alive", [{ lease }]))).message).toContain("there is no lease");
  }
  await changes.return();
});

test("a member is not removed or made the leader if the store would stand still", async () => {
  await using members = await TestMembers.start(3);
  const client = await members.connect();
  const before = await members.untilVoters(3);
  const lost = before.find(({ role }) => role !== "leader")!;
  await members.stop(Number(lost.instance!.split("@")[1]));
  const healthy = before.filter(({ member }) => member !== lost.member);
  for (const { member } of healthy) {
    const { message } = await rejection(client.call("remove_member", [{ member }]));
    expect(message).toContain(`remove what is gone for good first: cell consensus remove ${lost.member}`);
    expect((await rejection(client.call("test_removal", [{ members: [member] }]))).message).toBe(message);
    await client.call("test_removal", [{ members: [member, lost.member] }]);
  }
  expect(await client.call("members", [])).toHaveLength(3);
  const { message } = await rejection(client.call("transfer", [{ to: lost.member }]));
  expect(message).toContain("it does not answer");
  await client.call("write", [{ key: "a", value: "written" }]);

  await client.call("remove_member", [{ member: lost.member }]);
  await client.call("remove_member", [{ member: healthy.find(({ role }) => role !== "leader")!.member }]);
});

test("a member that was removed and hears of no leader asks the others who the members are", async () => {
  await using members = await TestMembers.start(3);
  const client = await members.connect();
  const removed = (await members.untilVoters(3)).find(({ role }) => role !== "leader")!;
  const itself = await members.connectTo(removed.instance!);
  await client.call("remove_member", [{ member: removed.member }]);
  await until(async () => {
    const { member, leader } = await itself.call("status", []) as Api.StoreStatus;
    const seen = await itself.call("members", []).catch(() => []) as Api.MemberStatus[];
    return member === removed.member && leader === undefined && seen.some(({ role }) => role === "leader");
  }, "an answer of the leader");
});

test("a removed member does not join again while a lost peer delays its end", async () => {
  await using members = await TestMembers.start(3);
  const client = await members.connect();
  const removed = (await members.untilVoters(3)).find(({ role }) => role !== "leader")!;
  const lostPeer = await members.connectTo(removed.instance!, "consensus");
  const endless = rejection(lostPeer.call("deliver", [new PassThrough()]));
  await client.call("remove_member", [{ member: removed.member }]);
  await members.stop(Number(removed.instance!.split("@")[1]), 10 * SECOND);
  await endless;
  expect(await client.call("members", [])).toHaveLength(2);
});

test("a write that a member refuses because it ends is made on another one", async () => {
  await using members = await TestMembers.start(3);
  const client = await members.connect();
  let isOver = false;
  const writers = Promise.all(Array.from({ length: 16 }, async () => {
    while (!isOver) await client.call("write", [{ key: "a", value: "b" }]);
  }));
  const restarts = async () => {
    for (const number of [1, 2, 3]) {
      await members.stop(number);
      await members.start(number);
      await members.untilVoters(3);
    }
    isOver = true;
  };
  expect(await Promise.allSettled([writers, restarts()])).toMatchObject([{ status: "fulfilled" }, {
    status: "fulfilled",
  }]);
});
