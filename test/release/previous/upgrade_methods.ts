/** The ways in which a user gets a node from a released binary to this one. None leads back: for that there are backups. */
import { expect } from "bun:test";
import { copyFileSync, existsSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { BINARY, type ClusterNode, until } from "../../harness/mod.ts";

/** The roles that these tests deploy. Their code is in the binary. */
const ROLES = ["consensus", "gateway"];

/** One way to upgrade a node whose agent was started from the binary of `install`. */
export interface Upgrade {
  /** Ends the title of a test. */
  readonly title: string;
  /** Resolves when the agent of this binary runs in the node's home. */
  run(node: ClusterNode): Promise<void>;
}

/** Makes `binary` the node's `cell`, as docs/operating/upgrading.md says: a copy is renamed over the file that was installed before. */
export function install(node: ClusterNode, binary: string): void {
  const installed = join(node.folder, "cell");
  copyFileSync(binary, `${installed}.new`);
  renameSync(`${installed}.new`, installed);
  node.command = [installed];
}

/** `cell down` by the old binary, `cell up` by this one. */
export const AFTER_STOP: Upgrade = {
  title: "after the old agent has stopped",
  async run(node) {
    await node.ok(["down"]);
    install(node, BINARY);
    await node.up();
    await expectNewAgent(node);
  },
};

/**
 * The old agent executes this binary. The new agent adopts the workers of services, which go on with the old binary, and replaces
 * the workers of roles.
 */
export const IN_PLACE: Upgrade = {
  title: "when the new agent takes over the running workers",
  async run(node) {
    const agent = await node.agentPid();
    const before = await workersOf(node);
    const expected = before.map(({ service, pid }) => `${service} ${ROLES.includes(service) ? "new" : pid}`).sort();
    install(node, BINARY);
    await node.ok(["restart", "nucleus"]);
    let found: string[] = [];
    await until(async () => {
      const workers = await workersOf(node);
      found = workers.map(({ service, pid }) => `${service} ${before.some((old) => old.pid === pid) ? pid : "new"}`);
      return Bun.deepEquals(found.sort(), expected) && workers.every(({ state }) => state === "up");
    }, () => `the new agent of ${node.name} to have the workers ${expected}; it has ${found}`);
    expect(await node.agentPid()).toBe(agent);
    await expectNewAgent(node);
  },
};

/** The old binary makes a backup, the home is lost, and this binary restores the backup. 5e40779 has no backups. */
export const FROM_BACKUP: Upgrade = {
  title: "from a backup that the old binary has made",
  async run(node) {
    await node.ok(["backup", "--keys", "node.backup"]);
    await node.ok(["down"]);
    await until(() => node.pids().length === 0, `the processes of ${node.name} to end`);
    rmSync(node.home, { recursive: true });
    install(node, BINARY);
    await node.ok(["restore", "node.backup"]);
    await node.up();
    await expectNewAgent(node);
  },
};

/** Waits until `cell health` finds nothing wrong with the node, or with "--all" with its cluster. */
export async function untilHealthy(node: ClusterNode, ...args: string[]): Promise<void> {
  let printed = "";
  await until(async () => {
    const { exit, stdout, stderr } = await node.cell(["health", ...args]);
    printed = stdout + stderr;
    return exit === 0;
  }, () => `${node.name} to be healthy:\n${printed}`);
}

function workersOf(node: ClusterNode): Promise<{ service: string; pid: number | null; state: string }[]> {
  return node.ask("instances");
}

/** The version in the agent's status may be the same for both binaries, so the kernel is asked which file runs. */
async function expectNewAgent(node: ClusterNode): Promise<void> {
  if (!existsSync("/proc/self/exe")) return;
  const running = statSync(`/proc/${await node.agentPid()}/exe`);
  expect(running.ino, `the inode of the agent of ${node.name}`).toBe(statSync(node.command[0]!).ino);
}
