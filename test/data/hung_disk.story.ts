/** The disk of a node's data stops answering, as a lost NAS or a failing drive does. */
import { $ } from "bun";
import { expect, test } from "bun:test";
import { closeSync, mkdirSync, openSync, readFileSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { MINUTE, SECOND, succeeds } from "../../lib/base/mod.ts";
import { skipsWithout } from "../../lib/base/testing/mod.ts";
import type { Finding, OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster, until, untilAnswered, whyNoHomeStage } from "../harness/mod.ts";
import { untilVoting } from "../release/fixtures/store_member_controls.ts";

const FILES = `import { readdirSync, writeFileSync } from "node:fs";
export function put(name: string): void { writeFileSync(name, name); }
export const list = (): string[] => readdirSync(".").filter((name) => !name.startsWith(".")).sort();
export const pid = (): string => process.pid + " since " + performance.timeOrigin;`;
const FAILS_OVER_SOON = '[cell.data]\nfailover_after = "5s"';
/**
 * For a service that must not restart. A busy machine may need more than the 2.5 s that the shortest lease leaves to
 * start the next agent. This lease leaves 6 s, and still ends unless the blocked agent is replaced.
 */
const PATIENT = '[cell.data]\nfailover_after = "15s"';
const STALL_MS = 4 * SECOND;

function lacksDevices(): boolean {
  return ["/dev/fuse", "/dev/loop-control"]
    .some((path) => !succeeds(() => closeSync(openSync(path, "r+"))) && skipsWithout(path));
}

function story(name: string, run: () => Promise<void>): void {
  test.skipIf(whyNoHomeStage() !== undefined || lacksDevices())(name, run, 5 * MINUTE);
}

function undoneBy(undo: () => Promise<unknown>): AsyncDisposable {
  return { [Symbol.asyncDispose]: async () => void await undo() };
}

/** Mounts a new disk, and makes each of `paths` in the node's home a link to a folder on it. */
async function mountDisk(node: ClusterNode, disk: string, paths: readonly string[]): Promise<AsyncDisposable> {
  await $`mkdir ${disk} && truncate -s 256M ${disk}.img && mkfs.ext4 -q ${disk}.img && mount -o loop ${disk}.img ${disk}`;
  for (const path of paths) {
    for (const folder of [join(disk, path), dirname(join(node.home, path))]) {
      mkdirSync(folder, { recursive: true, mode: 0o700 });
    }
    symlinkSync(join(disk, path), join(node.home, path));
  }
  return undoneBy(() => $`umount --lazy ${disk}`);
}

/** Covers a disk with a file system whose server never answers. A signal ends a process that waits for it. */
async function loseServer(disk: string): Promise<AsyncDisposable> {
  const fd = openSync("/dev/fuse", "r+");
  const options = "fd=0,rootmode=40000,user_id=0,group_id=0,allow_other";
  expect(await Bun.spawn(["mount", "-i", "-t", "fuse", "-o", options, "hung", disk], { stdin: fd }).exited).toBe(0);
  return undoneBy(() => (closeSync(fd), $`umount --lazy ${disk}`));
}

/** Makes each write to a disk wait. Not even SIGKILL ends a process that waits for it. */
async function freeze(disk: string): Promise<AsyncDisposable> {
  await $`fsfreeze --freeze ${disk}`;
  return undoneBy(() => $`fsfreeze --unfreeze ${disk}`);
}

async function deploy(node: ClusterNode, service: string, toml: string): Promise<void> {
  node.write(`${service}/${service}.ts`, FILES);
  node.write(`${service}/cell.toml`, toml);
  await node.ok(["deploy", service, "--observe", "0"]);
}

/** Starts a cluster whose first node owns the data of photos and notes. */
async function start(cluster: TestCluster, photosToml = FAILS_OVER_SOON): Promise<void> {
  const [ann, ...others] = cluster.nodes as [ClusterNode, ...ClusterNode[]];
  await ann.up();
  await deploy(ann, "photos", photosToml);
  await deploy(ann, "notes", PATIENT);
  for (const node of others) await node.ok(["join", await ann.token()]);
  await untilVoting(ann, 3);
  for (const service of ["photos", "notes"]) await untilCopies(ann, service, 3);
  await ann.call("photos", "put", "before");
}

function untilCopies(node: ClusterNode, service: string, count: number, owner = /./): Promise<unknown> {
  return untilAnswered(async () => {
    const { copies } = await node.json<OwnedDataStatus>(["data", service, "--json"]);
    const current = copies.filter(({ state }) => state === "owner" || state === "in sync");
    return current.length === count && current.some(({ state, node }) => state === "owner" && owner.test(node));
  }, `${count} copies of ${service}`);
}

async function hungFolders(node: ClusterNode): Promise<(string | undefined)[]> {
  const findings = await node.ask<Finding[]>("findings");
  return findings.filter(({ code }) => code === "disk-hung").map(({ subject }) => subject);
}

/** Asks through a command, which gives up on a frozen agent. */
function untilReported(node: ClusterNode): Promise<unknown> {
  return until(async () => (await node.cell(["health", "--json"])).stdout.includes("disk-hung"), "disk-hung");
}

/** Waits for the disk to be in use again, and for its copy of photos to have what it has missed. */
async function untilRecovered(node: ClusterNode): Promise<void> {
  await until(async () => (await hungFolders(node)).length === 0, "the finding to end");
  await untilCopies(node, "photos", 3);
  expect(readFileSync(join(node.home, "data/photos/meanwhile"), "utf8")).toBe("meanwhile");
}

for (
  const [path, hang] of [
    ["data/photos", loseServer],
    ["data/photos", freeze],
    ["copies/photos", loseServer],
    ["data", loseServer],
  ] as const
) {
  story(`an owner gives its data up while ${path} hangs (${hang.name}), and follows afterwards`, async () => {
    await using cluster = TestCluster.ofHomes({ ann: {}, bob: {}, cid: {} });
    const [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
    const disk = join(ann.folder, "disk");
    await using _disk = await mountDisk(ann, disk, [path]);
    await start(cluster);
    const notesPid = await bob.call("notes", "pid");
    {
      await using _hang = await hang(disk);
      void ann.cell(["call", "photos", "put", "before"]).catch(() => {});
      await untilReported(ann);
      await untilCopies(bob, "photos", 2, /bob|cid/);
      expect(await untilAnswered(() => bob.call<string[]>("photos", "list"), "the new owner")).toEqual(["before"]);
      await ann.call("photos", "put", "meanwhile");
      expect(await hungFolders(ann)).toEqual([join(ann.home, path)]);
      expect((await ann.cell(["status"])).stdout).toContain("notes");
      expect((await ann.cell(["data", "photos"])).stderr).toContain("does not answer");
      if (path !== "data") expect(await bob.call("notes", "pid")).toBe(notesPid);
      await ann.ok(["restart", "nucleus"]);
      await untilReported(ann);
      await ann.ok(["exec", "photos", "--", "test", "-f", "before"]);
    }
    await untilRecovered(ann);
  });
}

story("a follower whose drive hangs leaves the copies in sync, and returns", async () => {
  await using cluster = TestCluster.ofHomes({ ann: {}, bob: {}, cid: {} });
  const [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  // The drive's requests wait while the disk that holds its image is frozen.
  const below = join(bob.folder, "below");
  await using _below = await mountDisk(bob, below, []);
  await using _disk = await mountDisk(bob, join(below, "disk"), ["data/photos", "copies/photos"]);
  await start(cluster);
  {
    await using _hang = await freeze(below);
    await ann.call("photos", "put", "meanwhile");
    await untilReported(bob);
    await untilCopies(ann, "photos", 2, /ann/);
    await untilCopies(ann, "notes", 3, /ann/);
  }
  await untilRecovered(bob);
});

story("a disk that stalls for 4 s does not count as hung, and replaces the agent only once", async () => {
  await using cluster = TestCluster.ofHomes({ ann: {}, bob: {}, cid: {} });
  const [ann] = cluster.nodes as [ClusterNode];
  const disk = join(ann.folder, "disk");
  await using _disk = await mountDisk(ann, disk, ["data/photos"]);
  await start(cluster, PATIENT);
  async function stall(): Promise<void> {
    await using hang = new AsyncDisposableStack();
    hang.use(await loseServer(disk));
    const endMs = performance.now() + STALL_MS;
    const touching = ann.cell(["data", "photos"]);
    await until(() => performance.now() > endMs, "the stall to end");
    await hang.disposeAsync();
    await touching;
    await untilCopies(ann, "photos", 3);
  }
  const pids = (): Promise<unknown> => Promise.all(["photos", "notes"].map((service) => ann.call(service, "pid")));
  const before = await pids();
  const firstAgent = await ann.agentPid();
  await stall();
  expect(await pids()).toEqual(before);
  const agent = await ann.agentPid();
  expect(agent).not.toBe(firstAgent);
  await stall();
  expect(await ann.agentPid()).toBe(agent);
  expect((await ann.ok(["logs", "nucleus"])).stdout).not.toContain("does not use it");
});

story("the backup of a service without copies leaves out a disk that hangs, and goes on afterwards", async () => {
  await using cluster = TestCluster.ofHomes({ ann: {} });
  const [ann] = cluster.nodes as [ClusterNode];
  const disk = join(ann.folder, "disk");
  await using _disk = await mountDisk(ann, disk, ["data/photos"]);
  await ann.up();
  for (const service of ["photos", "notes"]) await deploy(ann, service, "");
  await ann.call("photos", "put", "before");
  mkdirSync(join(ann.folder, "backup"));
  await ann.ok(["backup", "--to", join(ann.folder, "backup")]);
  const untilBackedUp = (): Promise<unknown> =>
    untilAnswered(async () => {
      return (await ann.json<OwnedDataStatus>(["data", "photos", "--json"])).backup?.completeAt != null;
    }, "the backup of photos");
  await untilBackedUp();
  const notesPid = await ann.call("notes", "pid");
  {
    await using _hang = await loseServer(disk);
    await untilReported(ann);
    expect(await ann.call("notes", "pid")).toBe(notesPid);
  }
  await untilBackedUp();
  expect(await untilAnswered(() => ann.call<string[]>("photos", "list"), "photos")).toEqual(["before"]);
});
