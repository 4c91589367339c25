/** A restore to an earlier time lets nobody in whose grant has ended since. */
import { expect, test } from "bun:test";
import { $ } from "bun";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import type { ListedGrant } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, lacksSsh, SshServer, TestCluster } from "../harness/mod.ts";
import { KEY, untilBackedUp } from "./fixtures.ts";

async function peopleOf(node: ClusterNode): Promise<string[]> {
  return (await node.json<ListedGrant[]>(["access", "--json"])).map(({ name }) => name);
}

test.skipIf(lacksSsh())("a removed or narrowed grant comes back only with --with-access", async () => {
  await using machines = TestCluster.ofHomes({ old: {}, next: {}, last: {} });
  const [old, next, last] = machines.nodes as [ClusterNode, ClusterNode, ClusterNode];
  using ssh = SshServer.of(next, { asksCell: true });
  const keys = { ann: ssh.newKey("ann"), bob: ssh.newKey("bob"), cid: ssh.newKey("cid") };
  const logsIn = async (name: string): Promise<boolean> =>
    (await last.cell(["status", "--remote", name], { env: ssh.env })).exit === 0;
  const place = join(old.folder, "place");
  mkdirSync(place);
  await old.up();
  for (const [name, key] of Object.entries(keys)) await old.ok(["access", "add", name, "--key", key, "--can", "admin"]);
  await old.ok(["backup", "--to", place], { env: KEY });
  await untilBackedUp(old, []);
  const restore = ["restore", place, "--yes", "--at", new Date().toISOString()];
  await old.ok(["access", "rm", "ann"]);
  await old.ok(["access", "add", "bob", "--key", keys.bob, "--can", "view", "--app", "shop"]);
  await untilBackedUp(old, []);
  await old.kill();
  await $`rm -rf ${old.home}`;

  const { stderr } = await next.ok(restore, { env: KEY });
  expect(await peopleOf(next)).toEqual(["cid"]);
  expect(stderr).toMatch(/The access of ann and bob would come back.* It is left out/);
  await next.kill();
  await next.up();
  expect([await logsIn("ann"), await logsIn("bob"), await logsIn("cid")]).toEqual([false, false, true]);
  await next.ok(["access", "add", "ann", "--key", keys.ann, "--can", "admin"]);
  expect(await logsIn("ann")).toBe(true);
  await next.kill();

  expect((await last.ok([...restore, "--with-access"], { env: KEY })).stderr).toContain("because of --with-access");
  expect(await peopleOf(last)).toEqual(["ann", "bob", "cid"]);
}, 5 * MINUTE);

test.skipIf(lacksSsh())("a node's file brings its grants back only with --with-access", async () => {
  await using machines = TestCluster.ofHomes({ old: {}, next: {} });
  const [old, next] = machines.nodes as [ClusterNode, ClusterNode];
  using ssh = SshServer.of(old, { asksCell: true });
  const file = join(old.folder, "old.backup");
  const restore = async (node: ClusterNode, ...options: string[]): Promise<[string[], string | undefined]> => {
    const { stderr } = await node.ok(["restore", file, ...options]);
    await node.up();
    const people = await peopleOf(node);
    await node.ok(["down"]);
    return [people, /the access of (.*) may have ended/.exec(stderr)?.[1]];
  };
  await old.up();
  for (const name of ["ann", "bob"]) await old.ok(["access", "add", name, "--key", ssh.newKey(name), "--can", "admin"]);
  await old.ok(["backup", file, "--keys"]);
  await old.ok(["access", "rm", "ann"]);
  await old.ok(["down"]);

  expect(await restore(old)).toEqual([["bob"], "ann"]);
  expect(await restore(next)).toEqual([[], "ann and bob"]);
  expect(await restore(next, "--with-access")).toEqual([["ann", "bob"], undefined]);
}, 5 * MINUTE);
