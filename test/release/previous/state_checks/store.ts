import { Glob } from "bun";
import { expect } from "bun:test";
import { join } from "node:path";
import { type ClusterNode, TestCluster, until } from "../../../harness/mod.ts";
import { FROM_BACKUP } from "../upgrade_methods.ts";
import type { StoredThing } from "./check_interface.ts";

const RULES = [
  { prefix: "", caller: "cell", access: "admin" },
  // The agent needs this rule for schedules and copies of data.
  { prefix: "cell/exactly-one/", caller: "nucleus", access: "write" },
  { prefix: "shop/", caller: "shop", access: "write" },
];
const BYTES_MAX = 123_456_789;

function ask<T>(node: ClusterNode, method: string, request?: object): Promise<T> {
  return node.call<T>("consensus", method, ...(request === undefined ? [] : [JSON.stringify(request)]));
}

/** What every copy of the store has: the keys without a lease with their revisions, the rules and the limits. */
async function contentsOf(node: ClusterNode): Promise<object> {
  const { items } = await ask<{ items: object[] }>(node, "range", { prefix: "shop/" });
  const { bytes_max } = await ask<{ bytes_max: number }>(node, "status");
  return { items, rules: await ask(node, "rules"), bytes_max };
}

/** Takes a lock that is free, and returns its fence. */
async function nextFence(node: ClusterNode): Promise<number> {
  return Number((await node.ok(["lock", "deploy", "--", "sh", "-c", "echo $CELL_FENCE"])).stdout);
}

/** The first `count` changes of the keys in the history, such as "write shop/color red". */
async function history(node: ClusterNode, count: number): Promise<string[]> {
  const watch = node.start(["call", "consensus", "watch", '{"prefix":"shop/","from_revision":1}']);
  const lines = () => watch.stdout.split("\n").slice(0, -1);
  await watch.until(() => lines().length >= count, `${count} changes`);
  await watch.kill();
  return lines().map((line) => JSON.parse(line)).map(({ kind, key, item }) => `${kind} ${key} ${item?.value ?? "-"}`);
}

/** Writes more than the 16 MiB of log after which a member saves a checkpoint, and waits for that file. */
async function forceCheckpoint(node: ClusterNode): Promise<void> {
  const write = `${JSON.stringify({ key: "ballast", value: "x".repeat(1_000_000) })}\n`;
  await node.ok(["call", "consensus", "write", "-"], { stdin: write.repeat(18) });
  const checkpoints = () => [...new Glob("data/consensus/**/*.checkpoint").scanSync(node.home)];
  await until(() => checkpoints().length > 0, "a checkpoint of the store");
}

/** The checkpoint and the log in `data/consensus`, and a file of `cell consensus snapshot save`. */
export const store: StoredThing = {
  title: "the store has its keys, revisions, rules, history and leases, fences grow, and its snapshot restores",
  async make(node) {
    await node.ok(["deploy", "consensus"]);
    const red = await ask<{ revision: number }>(node, "write", { key: "shop/color", value: "red" });
    await node.ok(["kv", "txn", "put shop/color blue", "put shop/gone soon"]);
    for (const rule of RULES) await ask(node, "set_rule", rule);
    const { lease } = await ask<{ lease: number }>(node, "lease", { ttl_secs: 3600 });
    const held = await ask<{ key: string; fence: number }>(node, "queue", { prefix: "held/", lease });
    await forceCheckpoint(node);
    // The changes above are in the checkpoint, and those below only in the log.
    await node.ok(["kv", "del", "shop/gone"]);
    await ask(node, "configure", { bytes_max: BYTES_MAX });
    const fence = await nextFence(node);
    expect(fence).toBeGreaterThan(held.fence);
    const snapshot = join(node.folder, "store.snapshot");
    await node.ok(["consensus", "snapshot", "save", snapshot]);
    const before = await contentsOf(node);
    expect(before).toMatchObject({ items: [{ value: "blue", version: 2 }], rules: RULES, bytes_max: BYTES_MAX });

    return async (upgrade) => {
      // On a node of a cluster, a restored member waits for others until an operator asks for a new store.
      if (upgrade === FROM_BACKUP) await node.ok(["deploy", "consensus"]);
      expect((await node.ok(["kv", "get", "shop/color", "--timeout", "1m"])).stdout).toBe("blue\n");
      expect(await contentsOf(node)).toEqual(before);
      expect(await nextFence(node)).toBeGreaterThan(fence);
      // A backup gives a new store, which has neither the history nor the leases of the old one.
      if (upgrade !== FROM_BACKUP) {
        expect(await ask<object>(node, "read", { key: "shop/color", ...red })).toMatchObject({ value: "red" });
        expect(await history(node, 4)).toEqual(
          ["write shop/color red", "write shop/color blue", "write shop/gone soon", "delete shop/gone -"],
        );
        expect(await ask<object>(node, "queue", { prefix: "held/", lease })).toEqual(held);
        expect(await ask<object>(node, "revoke", { lease })).toMatchObject({ keys: 1 });
      }

      await using others = TestCluster.ofHomes({ fresh: {} });
      const fresh = others.node("fresh");
      await fresh.up();
      await fresh.ok(["consensus", "snapshot", "restore", snapshot]);
      await fresh.ok(["deploy", "consensus"]);
      expect(await contentsOf(fresh)).toEqual(before);
      expect(await nextFence(fresh)).toBeGreaterThan(fence);
    };
  },
};
