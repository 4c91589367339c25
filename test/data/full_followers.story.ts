/** Equal disks fill at the same time, so all followers can be full while the owner still has room. */
import { $ } from "bun";
import { expect, test } from "bun:test";
import { statfsSync } from "node:fs";
import { join } from "node:path";
import { MIB, MINUTE } from "../../lib/base/mod.ts";
import type { OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster, until, whyNoHomeStage } from "../harness/mod.ts";

/** A file appears whole, because a part of it could fit into a follower's journal. */
const FILES = `import { randomBytes } from "node:crypto";
import { mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
export function put(name: string, bytes: number): void {
  mkdirSync(".cache", { recursive: true });
  writeFileSync(".cache/draft", randomBytes(bytes));
  renameSync(".cache/draft", name);
}
export function remove(name: string): void { rmSync(name); }
export const list = (): string[] => readdirSync(".").filter((name) => !name.startsWith(".")).sort();`;

function freeBytes(path: string): number {
  const { bavail, bsize } = statfsSync(path);
  return bavail * bsize;
}

/** Gives a node's home a small disk until the result is disposed of. */
async function onSmallDisk(node: ClusterNode): Promise<AsyncDisposable> {
  const files = join(node.folder, "home-before");
  await $`cp -a ${node.home} ${files} && mount -t tmpfs -o size=200m none ${node.home} && cp -aT ${files} ${node.home}`;
  return { [Symbol.asyncDispose]: () => node.kill().then(async () => void await $`umount --lazy ${node.home}`) };
}

test.skipIf(whyNoHomeStage() !== undefined)(
  "health names the full followers that stop a service, and its advice brings the service and the copies back",
  async () => {
    await using cluster = TestCluster.ofHomes({ ann: {}, bob: {}, cid: {} });
    const [ann, ...followers] = cluster.nodes as [ClusterNode, ...ClusterNode[]];
    await using disks = new AsyncDisposableStack();
    for (const node of followers) disks.use(await onSmallDisk(node));
    await ann.up();
    ann.write("files/files.ts", FILES);
    ann.write("files/cell.toml", "[cell.data]");
    await ann.ok(["deploy", "files"]);
    for (const node of followers) await node.ok(["join", await ann.token()]);
    let copies: OwnedDataStatus["copies"] = [];
    const untilInSync = (): Promise<unknown> =>
      until(async () => {
        ({ copies } = await ann.json<OwnedDataStatus>(["data", "files", "--json"]));
        return copies.map(({ state }) => state).join() === "owner,in sync,in sync";
      }, () => `three copies: ${JSON.stringify(copies)}`);
    await untilInSync();
    await ann.call("files", "put", "small", "10");

    for (const { home } of followers) await $`fallocate --length ${freeBytes(home) - 12 * MIB} ${home}/filler`;
    expect((await ann.cell(["call", "files", "put", "large", String(20 * MIB)])).exit).not.toBe(0);
    let printed = "";
    await until(async () => {
      const { exit, stdout, stderr } = await ann.cell(["health", "--all"]);
      printed = stdout + stderr;
      return exit === 1 && /writes fail, .*Make room on bob and cid.*: cell data takeover files/.test(printed);
    }, () => `health to name the full disks:\n${printed}`);
    for (const { home } of followers) {
      await until(() => freeBytes(home) > 8 * MIB, "a follower to drop the batch that does not fit");
    }

    await ann.ok(["data", "takeover", "files", "--yes"]);
    await until(async () => (await ann.cell(["call", "files", "remove", "large"])).exit === 0, "a deletion");
    expect(await ann.call<string[]>("files", "list")).toEqual(["small"]);
    await untilInSync();
    await until(async () => (await ann.cell(["health", "--all"])).exit === 0, "a healthy cluster");
  },
  5 * MINUTE,
);
