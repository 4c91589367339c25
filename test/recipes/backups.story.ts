import { expect, test } from "bun:test";
import { cpSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { untilVoters } from "../store/wait_for_voters.ts";
import { advice, recipe, type } from "./manual.ts";
import { clusterWithStore, nextFence, valueOf } from "./store_probes.ts";

type ThreeLines = [string, string, string];
const [BACKUP_WITH_KEYS, ON_NEW_MACHINE, WHERE_SERVICES_RUN] = recipe(
  "operating/backups",
  "A node in one file",
) as ThreeLines;
const BACKUP = BACKUP_WITH_KEYS.replace(" --keys", "");
const [COPY_STATE, ...PUT_COPY_IN_PLACE] = recipe("operating/agent", "state.db by hand");
const HERE = { "/mnt/usb/": "", "/backup/": "" };
const HELLO = "export const greet = (): string => 'Hello';";

/** The machine burns, and a new one gets its backup. */
async function replaceMachine(node: ClusterNode): Promise<void> {
  await node.kill();
  rmSync(node.home, { recursive: true });
  await type(node, [ON_NEW_MACHINE]);
}

/** The agent dies, and cannot start again. */
async function damageState(node: ClusterNode): Promise<void> {
  await node.killAgent();
  const path = join(node.home, "state.db");
  for (const suffix of ["-wal", "-shm"]) rmSync(path + suffix, { force: true });
  writeFileSync(path, readFileSync(path).fill(0xff, 0, 200));
  expect(await node.cell(["up"])).toMatchObject({ exit: 1, stderr: expect.stringContaining("state.db") });
}

async function untilGreeting(node: ClusterNode): Promise<void> {
  await until(async () => (await node.cell(["call", "hello", "greet"])).stdout === '"Hello"\n', "hello to answer");
}

test.concurrent("a backup undoes a mistake and mends a damaged state.db, and so does a new deploy", async () => {
  await using cluster = await TestCluster.start(1);
  const node = cluster.node("node-1");
  await node.deploy("hello", HELLO);
  await type(node, [BACKUP], HERE);
  await node.ok(["deploy", "consensus"]);
  const fence = await nextFence(node);
  await node.ok(["rm", "hello"]);
  await type(node, [WHERE_SERVICES_RUN]);
  await untilGreeting(node);

  await damageState(node);
  await type(node, [WHERE_SERVICES_RUN]);
  await untilGreeting(node);
  await damageState(node);
  await type(node, PUT_COPY_IN_PLACE.filter((line) => !line.startsWith("cp ")));
  await node.deploy("hello", HELLO);
  await untilGreeting(node);

  // The backup is older than the store.
  await replaceMachine(node);
  await untilGreeting(node);
  await node.ok(["deploy", "consensus"]);
  expect(await nextFence(node)).toBeGreaterThan(fence);
});

test.skipIf(lacksTools("sqlite3"))(
  "a copy that sqlite3 has made beside the agent mends a damaged state.db",
  async () => {
    await using cluster = await TestCluster.start(1);
    const node = cluster.node("node-1");
    await node.deploy("hello", HELLO);
    await node.ok(["deploy", "consensus"]);
    await type(node, [COPY_STATE!], HERE);
    await node.deploy("later", HELLO);
    await damageState(node);
    await type(node, PUT_COPY_IN_PLACE, HERE);
    await untilGreeting(node);
    // Only the copy has the role, and only the cluster's records have the later service.
    await until(async () => (await node.cell(["call", "later", "greet"])).stdout === '"Hello"\n', "later to answer");
    expect((await node.status()).services.map(({ name }) => name).sort()).toEqual(["consensus", "hello", "later"]);
    expect(statSync(join(node.home, "state.db")).mode & 0o777).toBe(0o600);
  },
);

test.concurrent("the events that a restore has replaced are delivered when their folder is put back", async () => {
  await using cluster = await TestCluster.start(1);
  const node = cluster.node("node-1");
  await node.deploy(
    "orders",
    `import { method } from "cell";
    const seen: number[] = [];
    export const all = () => seen;
    export const take = method({ on: "ordered", shardBy: "k" }, (e: { k: string; n: number }) => void seen.push(e.n));`,
  );
  await node.ok(["stop", "orders"]);
  await type(node, ["cell publish ordered k=a n:=1", BACKUP, "cell publish ordered k=a n:=2"], HERE);
  const [down, restore, up] = WHERE_SERVICES_RUN.split(" && ") as ThreeLines;
  const replaced = /(replaced-\S+)\/events/.exec((await type(node, [down, restore])).stderr)![1]!;
  await type(node, [...recipe("operating/backups", "Restoring a file"), up, "cell scale orders 1"], {
    "replaced-TIME": replaced,
  });
  await until(async () => (await node.call<number[]>("orders", "all")).length >= 2, "both events");
  expect(await node.call<number[]>("orders", "all")).toEqual([1, 2]);
});

test.concurrent("the only holder comes back from a backup with its keys, and its store with it", async () => {
  await using cluster = await TestCluster.start(2);
  const [one, two] = cluster.nodes as [ClusterNode, ClusterNode];
  await one.ok(["deploy", "consensus"]);
  await one.ok(["kv", "put", "color", "blue"]);
  await type(one, [BACKUP_WITH_KEYS], HERE);
  const fence = await nextFence(two);
  await replaceMachine(one);
  await cluster.untilAgreed();
  expect(await valueOf(one, "color")).toBe("blue");
  expect(await nextFence(two)).toBeGreaterThan(fence);
  expect((await two.ok(["token", "create"])).stdout).toStartWith("cell-");
});

test.concurrent(
  "a disk image rejoins the store, and a backup replaces a store whose members are all gone",
  async () => {
    await using cluster = await clusterWithStore(3);
    const [one, two, three] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
    const data = join(two.home, "data");
    const image = join(two.folder, "image");
    two.freeze();
    cpSync(data, image, { recursive: true });
    two.thaw();
    await one.ok(["kv", "put", "color", "green"]);
    await two.kill();
    rmSync(join(data, "consensus"), { recursive: true });
    cpSync(join(image, "consensus"), join(data, "consensus"), { recursive: true });
    await type(two, [recipe("cluster/store", "Backups").at(-1)!, "cell up"]);
    await untilVoters(two, "node-1", "node-2", "node-3");
    expect(await valueOf(two, "color")).toBe("green");

    await valueOf(three, "color");
    await type(three, [BACKUP_WITH_KEYS], HERE);
    const fence = await nextFence(one);
    await Promise.all([one.kill(), two.kill()]);
    await replaceMachine(three);
    await until(
      async () => (await three.cell(["call", "consensus", "standing"])).stdout.includes("log_end"),
      "the backup to be read",
    );
    await type(three, advice("cluster/store", "Backups", "If they are gone for good"));
    expect(await valueOf(three, "color")).toBe("green");
    expect(await nextFence(three)).toBeGreaterThan(fence);
  },
  180_000,
);
