import { expect, test } from "bun:test";
import { APP_LEASE_MS, AppLeases, holdLock } from "./app_locks.ts";

async function* heartbeats(): AsyncGenerator<boolean> {
  for (;;) yield true;
}

function threeNodes() {
  const clock = { nowMs: 0 };
  const nodes = Array.from({ length: 3 }, () => new AppLeases(() => clock.nowMs));
  const lock = (name: string, reached = nodes, app = "shop") => {
    const claims = reached.map((node) => (isWanted: boolean) => Promise.resolve(node.claim(app, name, name, isWanted)));
    return holdLock(() => claims, heartbeats(), () => clock.nowMs);
  };
  return { clock, nodes, lock };
}

test("of two commands that ask at once one waits until the other ends, and another application does not", async () => {
  const { nodes, lock } = threeNodes();
  const ann = lock("ann");
  const bob = lock("bob");
  const cid = lock("cid", nodes, "blog");
  expect((await Promise.all([ann.next(), bob.next(), cid.next()])).map(({ value }) => value)).toEqual([
    null,
    "ann",
    null,
  ]);
  await ann.return();
  expect((await bob.next()).value).toBeNull();
});

test("one common node is enough, and a waiting command keeps no lease", async () => {
  const { nodes, lock } = threeNodes();
  await lock("ann", nodes.slice(1)).next();
  expect((await lock("bob", nodes.slice(0, 2)).next()).value).toBe("ann");
  expect((await lock("cid", nodes.slice(0, 1)).next()).value).toBeNull();
});

test("heartbeats keep a lock, and a silent command loses it and is told", async () => {
  const { clock, lock } = threeNodes();
  const ann = lock("ann");
  const bob = lock("bob");
  for (let beat = 0; beat < 3; beat++) {
    await ann.next();
    clock.nowMs += APP_LEASE_MS - 1;
    expect((await bob.next()).value).toBe("ann");
  }
  clock.nowMs++;
  expect((await bob.next()).value).toBeNull();
  await expect(ann.next()).rejects.toThrow("silent");
  expect((await lock("cid").next()).value).toBe("bob");
});
