import { expect, test } from "bun:test";
import { eachInFolder } from "../../base/testing/mod.ts";
import { encodeCommand } from "../kv/mod.ts";
import { put, ReplicaGroup } from "./testing/replica_group.ts";

let folder: string;
eachInFolder((path) => folder = path);

test("a command happens once, however often it is sent and the leader changes", async () => {
  await using group = await ReplicaGroup.of(3, folder);
  group.loss = 0.3;
  // Slower than the wait before a lost call is made again.
  group.latencyMs = 25;
  let isOver = false;
  let writes = 0;
  const clients = [...group.members.values()].flatMap((member) =>
    Array.from({ length: 5 }, async (_, index) => {
      const key = `${member.id}-${index}`;
      let own = 0;
      for (; !isOver; own++, writes++) await put(member, key, "x");
      return { key, own };
    })
  );
  for (const to of ["m2", "m3", "m1", "m2"]) {
    await group.until(() => {
      if (group.leader?.id !== to) group.leader?.replica.transferLeadership(to);
      return group.leader?.id === to;
    });
    const before = writes;
    await group.until(() => writes > before + 100);
  }
  isOver = true;
  const counts = await Promise.all(clients);
  group.loss = 0;
  const [reader] = group.members.values();
  await reader!.commands.catchUp(performance.now() + 10_000);
  for (const { key, own } of counts) {
    expect(reader!.replica.store.range("test", { key }).items[0]?.version, key).toBe(own);
  }
});

test("a lease is kept alive while the members that have all restarted still read their log", async () => {
  await using group = await ReplicaGroup.of(3, folder);
  const ttlMs = 60_000;
  const grant = encodeCommand({ caller: "test", action: { kind: "grant_lease", ttlMs } });
  const granted = await group.leader!.commands.execute(grant, performance.now() + 10_000);
  const lease = granted.kind === "lease" ? granted.lease : 0;
  // The new leader has to wait so long until it knows what is decided.
  group.latencyMs = 20;
  const ids = [...group.members.keys()];
  for (const id of ids) await group.stop(id);
  for (const id of ids) await group.start(id);
  await group.until(() => group.leader !== undefined);
  expect(await group.leader!.replica.keepAlive([lease])).toEqual([ttlMs]);
});
