import { expect, test } from "bun:test";
import { existsSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { inSoak } from "../../lib/base/testing/mod.ts";
import type { InstanceStatus, OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { BINARY, ClusterNode, until } from "../harness/mod.ts";
import { install } from "../release/fixtures/upgrade_methods.ts";
import { failingUnder, otherBuild, runs } from "./binaries.ts";

const onLinux = test.skipIf(process.platform !== "linux");

onLinux("a node is put back to the binary that its agent ran, although the new one was installed over it", async () => {
  await using node = new ClusterNode("vps");
  const bad = otherBuild(node.folder, 2);
  install(node, BINARY);
  await node.up();
  await node.deploy("picky", failingUnder(bad));
  install(node, bad);
  expect((await node.cell(["upgrade"])).stderr).toContain("was put back");
  expect(await runs(node, BINARY)).toBe(true);
}, 3 * MINUTE);

onLinux("a service that was failing before is named and stops nothing, and so is the target of a link", async () => {
  await using node = new ClusterNode("vps");
  const good = otherBuild(node.folder, 1);
  install(node, BINARY);
  const file = node.command[0]!;
  const link = join(node.folder, "link");
  symlinkSync(file, link);
  node.command = [link];
  await node.up();
  const source = `import { existsSync, writeFileSync } from "node:fs";
if (existsSync("broken")) throw new Error("broken");
export function crash(): void { writeFileSync("broken", ""); process.exit(1); }`;
  await node.deploy("preview", source);
  await node.cell(["call", "preview", "crash"]);
  await until(async () => (await node.cell(["health"])).stdout.includes("crash-looping"), "preview to crash in a loop");
  const { stderr } = await node.ok(["upgrade", "--from", good]);
  expect(stderr).toContain("vps: preview was failing before");
  expect(stderr).toContain(`vps: replaced the file ${file}`);
  expect(await runs(node, good)).toBe(true);
}, 3 * MINUTE);

async function pidOf(node: ClusterNode, name: string): Promise<number | undefined> {
  const instances = await node.ask<InstanceStatus[]>("instances");
  return instances.find(({ service, state }) => service === name && state === "up")?.pid ?? undefined;
}

interface PreparedUpgrade {
  readonly storePid: number;
  /** Calls `slow` through the old gateway, and resolves to the answer or the error. */
  ping(): Promise<unknown>;
  untilLapsed(): Promise<unknown>;
  untilNewGateway(): Promise<unknown>;
}

/**
 * Starts a node with a gateway and the service `slow`. Then installs another binary. `slow` needs a lease only because
 * the cluster has a `peer`.
 */
async function prepareUpgrade(node: ClusterNode, peer: ClusterNode, hasData = false): Promise<PreparedUpgrade> {
  install(node, BINARY);
  await node.up();
  await node.ok(["deploy", "consensus"]);
  // The second start takes longer than an old gateway drains.
  const source = `import { existsSync, writeFileSync } from "node:fs";
if (existsSync("started")) await Bun.sleep(12_000);
writeFileSync("started", "");
export const ping = (): string => "pong";`;
  if (hasData) node.write("cell.toml", "[cell.data]\ncopies = 2\n");
  const flags = hasData ? [] : ["--where", "node=vps"];
  await node.deploy("slow", source, ["--keep", "exactly-one", ...flags]);
  await peer.up();
  await peer.join(await node.token());
  await node.ok(["deploy", "gateway", "--no-tokens", "--http", "0", "--consul", "false", "--dns", "false"]);
  const { http } = await node.call<{ http: string }>("gateway", "status");
  const slowPid = await pidOf(node, "slow");
  const gatewayPid = await pidOf(node, "gateway");
  install(node, otherBuild(node.folder, 1));
  return {
    storePid: (await pidOf(node, "consensus"))!,
    ping: () => fetch(`http://${http}/slow/ping`, { method: "POST" }).then((response) => response.json(), String),
    untilLapsed: () => until(() => !node.pids().includes(slowPid!), "the lease to lapse"),
    untilNewGateway: () =>
      until(async () => (await pidOf(node, "gateway") ?? gatewayPid) !== gatewayPid, "a new gateway"),
  };
}

inSoak.each([false, true])("a request outlasts a lapsed lease in an upgrade; its key is gone: %p", async (isGone) => {
  await using node = new ClusterNode("vps");
  await using peer = new ClusterNode("ann");
  const { storePid, ping, untilLapsed, untilNewGateway } = await prepareUpgrade(node, peer);
  process.kill(storePid, "SIGSTOP");
  await node.ok(["restart", "nucleus"]);
  await untilLapsed();
  const answer = ping();
  // Pause the agent, so that it cannot renew the lease before the key is deleted, as by an expiry.
  const agentPid = await node.agentPid();
  process.kill(agentPid, "SIGSTOP");
  process.kill(storePid, "SIGCONT");
  if (isGone) await node.call("consensus", "delete", "key=cell/exactly-one/slow");
  process.kill(agentPid, "SIGCONT");
  expect(await answer).toBe("pong");
  await untilNewGateway();
}, 3 * MINUTE);

inSoak.each([false, true])("after a 503, a request outlasts a late upgrade; data: %p", async (hasData) => {
  await using node = new ClusterNode("vps");
  await using peer = new ClusterNode("ann");
  const { ping, untilLapsed, untilNewGateway } = await prepareUpgrade(node, peer, hasData);
  const isCopied = async (): Promise<boolean> =>
    (await node.json<OwnedDataStatus>(["data", "slow", "--json"])).copies.some(({ state }) => state === "in sync");
  if (hasData) await until(isCopied, "a second copy");
  process.kill(await node.agentPid(), "SIGKILL");
  // The peer must not take over.
  await peer.ok(["down"]);
  await untilLapsed();
  expect(await ping()).toMatchObject({ code: "UNAVAILABLE" });
  await Promise.all([node.up(), peer.up()]);
  expect(await ping()).toBe("pong");
  await untilNewGateway();
}, 3 * MINUTE);

inSoak("the guard does not start an agent outside of its systemd unit", async () => {
  await using node = new ClusterNode("vps");
  await node.up();
  await node.ok(["down"]);
  const before = { failing: [], problems: [], isDetached: false, unitStart: "sudo systemctl start cell" };
  await Bun.write(join(node.home, "upgrade/before.json"), JSON.stringify(before));
  await Bun.write(join(node.home, "upgrade/backup/state.db"), Bun.file(join(node.home, "state.db")));
  expect((await node.cell(["__upgrade", "back"])).stderr).toEndWith("Run: sudo systemctl start cell\n");
  expect(existsSync(join(node.home, "run/nucleus.sock"))).toBe(false);
}, 3 * MINUTE);
