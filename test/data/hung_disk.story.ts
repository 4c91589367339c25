/** The disk of one service's folder stops answering, as a lost NAS does. */
import { $ } from "bun";
import { expect, test } from "bun:test";
import { closeSync, mkdirSync, openSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { MINUTE, succeeds } from "../../lib/base/mod.ts";
import { skipsWithout } from "../../lib/base/testing/mod.ts";
import type { Finding, OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster, until, untilAnswered, whyNoHomeStage } from "../harness/mod.ts";
import { untilVoting } from "../release/fixtures/store_member_controls.ts";

const FILES = `import { readdirSync, writeFileSync } from "node:fs";
export function put(name: string): void { writeFileSync(name, name); }
export const list = (): string[] => readdirSync(".").filter((name) => !name.startsWith(".")).sort();`;

function lacksFuse(): boolean {
  return !succeeds(() => closeSync(openSync("/dev/fuse", "r+"))) && skipsWithout("/dev/fuse");
}

/** Covers a folder with a file system whose server never answers, until the result is disposed of. */
async function hang(folder: string): Promise<AsyncDisposable> {
  const fd = openSync("/dev/fuse", "r+");
  const options = "fd=0,rootmode=40000,user_id=0,group_id=0,allow_other";
  expect(await Bun.spawn(["mount", "-i", "-t", "fuse", "-o", options, "hung", folder], { stdin: fd }).exited).toBe(0);
  return {
    async [Symbol.asyncDispose]() {
      closeSync(fd);
      await $`umount --lazy ${folder}`;
    },
  };
}

function untilInSync(node: ClusterNode, service: string): Promise<unknown> {
  return untilAnswered(async () => {
    const { copies } = await node.json<OwnedDataStatus>(["data", service, "--json"]);
    return copies.map(({ state }) => state).join() === "owner,in sync,in sync";
  }, `three copies of ${service}`);
}

async function hungFolders(node: ClusterNode): Promise<(string | undefined)[]> {
  const findings = await node.ask<Finding[]>("findings");
  return findings.filter(({ code }) => code === "disk-hung").map(({ subject }) => subject);
}

test.skipIf(whyNoHomeStage() !== undefined || lacksFuse())(
  "the agent that replaces a frozen one names the folder, and does without it until it answers",
  async () => {
    await using cluster = TestCluster.ofHomes({ ann: {}, bob: {}, cid: {} });
    const [ann, bob, cid] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
    const disk = join(ann.folder, "nas");
    const folder = join(ann.home, "data/photos");
    await $`mkdir ${disk} && mount -t tmpfs none ${disk}`;
    await using _disk = { [Symbol.asyncDispose]: async () => void await $`umount --lazy ${disk}` };
    for (const path of [join(disk, "photos"), join(ann.home, "data")]) {
      mkdirSync(path, { recursive: true, mode: 0o700 });
    }
    symlinkSync(join(disk, "photos"), folder);
    await ann.up();
    for (const service of ["photos", "notes"]) {
      ann.write(`${service}/${service}.ts`, FILES);
      ann.write(`${service}/cell.toml`, "[cell.data]");
      await ann.ok(["deploy", service, "--observe", "0"]);
    }
    for (const node of [bob, cid]) await node.ok(["join", await ann.token()]);
    await untilVoting(ann, 3);
    for (const service of ["photos", "notes"]) await untilInSync(ann, service);
    await ann.call("photos", "put", "before");
    const pid = await ann.agentPid();

    {
      await using _hang = await hang(disk);
      await until(async () => (await ann.cell(["health"])).stdout.includes("does not answer"), "the agent to freeze");
      const list = (): Promise<string[]> => bob.call("photos", "list");
      await until(async () => (await bob.discover("photos")).some(({ node }) => node !== "ann"), "the failover");
      expect(await untilAnswered(list, "the new owner")).toEqual(["before"]);
      // As systemd's watchdog does.
      process.kill(pid, "SIGKILL");
      await until(() => !ann.pids().includes(pid), "the frozen agent to end");
      await ann.up();
      expect(await hungFolders(ann)).toEqual([folder]);
      await ann.ok(["restart", "nucleus"]);
      expect(await hungFolders(ann)).toEqual([folder]);
      await untilInSync(ann, "notes");
      await ann.ok(["exec", "photos", "--", "test", "-f", "before"]);
      await ann.call("photos", "put", "meanwhile");
    }

    await until(async () => (await hungFolders(ann)).length === 0, "the finding to end");
    await untilInSync(ann, "photos");
    expect(await Bun.file(join(folder, "meanwhile")).text()).toBe("meanwhile");
  },
  5 * MINUTE,
);
