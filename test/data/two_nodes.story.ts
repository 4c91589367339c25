import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import type { OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const LIMIT_MS = 4 * MINUTE;
let cluster: TestCluster;
let ann: ClusterNode;
let bob: ClusterNode;
const answered: string[] = [];

async function deploy(node: ClusterNode, config: string): Promise<void> {
  cpSync(join(import.meta.dir, "../../examples/orders"), join(node.folder, "orders"), { recursive: true });
  writeFileSync(join(node.folder, "orders/cell.toml"), config);
  await node.ok(["deploy", "orders", "--yes"]);
}

/** Waits for the service, places an order, and expects all that were answered. */
async function placeAndCheck(node: ClusterNode, item: string): Promise<void> {
  let last = "";
  await until(
    async () => (last = (await node.cell(["call", "orders", "place", item])).stderr) === "",
    () => `an answer: ${last}`,
    MINUTE,
  );
  answered.push(item);
  expect((await node.call<string>("orders", "list")).split("\n")).toEqual(expect.arrayContaining(answered));
}

function agentLog(node: ClusterNode): Promise<string> {
  return Bun.file(join(node.home, "logs/nucleus.log")).text();
}

/** Resolves to the owner and the follower. */
async function untilInSync(): Promise<[ClusterNode, ClusterNode]> {
  let status: OwnedDataStatus | undefined;
  const isInSync = async (): Promise<boolean> => {
    status = await ann.json<OwnedDataStatus>(["data", "orders", "--json"]);
    return status.copies.map(({ state }) => state).join() === "owner,in sync" &&
      !JSON.stringify(status).includes("without the store");
  };
  await until(isInSync, () => `two copies: ${JSON.stringify(status)}`, MINUTE);
  return status!.copies[0]!.node === "ann" ? [ann, bob] : [bob, ann];
}

describe.skipIf(process.platform !== "linux")("a service with copies on two nodes", () => {
  beforeAll(async () => {
    cluster = await TestCluster.start({ ann: {}, bob: {} });
    ann = cluster.node("ann");
    bob = cluster.node("bob");
  }, LIMIT_MS);
  afterAll(() => cluster[Symbol.asyncDispose](), LIMIT_MS);

  test("the table protects the files where they are", async () => {
    await deploy(ann, "");
    await placeAndCheck(ann, "before the table");
    expect((await ann.ok(["data", "orders"])).stdout).not.toContain("in sync");
    await deploy(bob, "[cell.data]\ncopies = 2");
    expect((await untilInSync())[0].name).toBe("ann");
    await placeAndCheck(bob, "with the table");
    expect((await bob.ok(["data", "orders"])).stdout).toMatch(/orders\.db +\d+ KiB\n\n.*\nann +owner.*\nbob +in sync/);
    expect((await bob.cell(["data", "takeover", "orders", "--yes"])).stderr).toContain("needs no takeover");
  }, LIMIT_MS);

  test("a restart of the owner's agent leaves the instance running", async () => {
    const pids = async (): Promise<number[]> =>
      (await ann.ask<{ service: string; pid: number }[]>("instances")).flatMap(({ service, pid }) =>
        service === "orders" ? [pid] : []
      );
    const restart = async () => {
      const before = await pids();
      const logStart = (await agentLog(ann)).length;
      await ann.ok(["restart", "nucleus"]);
      await placeAndCheck(ann, "after a restart");
      return { before, after: await pids(), log: (await agentLog(ann)).slice(logStart) };
    };
    let outcome = await restart();
    // A lease that is not renewed for 6 s has to end the instance, and a busy machine can stall that long.
    if (outcome.log.includes("no lease:")) outcome = await restart();
    expect(outcome.after, outcome.log).toEqual(outcome.before);
  }, LIMIT_MS);

  test("an agent that stalls until its lease expires logs why the instance ends", async () => {
    const pid = await ann.agentPid();
    const logStart = (await agentLog(ann)).length;
    const processes = ann.pids().length;
    process.kill(pid, "SIGSTOP");
    await until(() => ann.pids().length < processes, "the instance to end", MINUTE);
    process.kill(pid, "SIGCONT");
    await placeAndCheck(ann, "after a stall");
    expect((await agentLog(ann)).slice(logStart)).toContain("orders: no lease: it was not renewed in time");
  }, LIMIT_MS);

  test("without the other node a write fails, and health says why", async () => {
    await bob.kill();
    expect((await ann.cell(["call", "orders", "place", "unanswered"])).stderr).toContain("it has not reached bob");
    const { stdout, stderr } = await ann.cell(["health"]);
    expect(stdout + stderr).toContain("writes fail, because 1 of the 2 copies");
  }, LIMIT_MS);

  test("without the owner and the store, a takeover asks first and then goes on alone", async () => {
    await ann.kill();
    await bob.up();
    const refused = await bob.cell(["data", "takeover", "orders"]);
    expect(refused).toMatchObject({
      exit: 2,
      stderr: expect.stringContaining("Writes that are only on ann will be lost"),
    });
    await bob.ok(["data", "takeover", "orders", "--yes"]);
    await placeAndCheck(bob, "after the takeover");
  }, LIMIT_MS);

  test("the old owner returns as a follower, and sets its further write aside", async () => {
    await ann.up();
    expect((await untilInSync())[0].name).toBe("bob");
    await placeAndCheck(ann, "after the return");
    expect(await ann.call<string>("orders", "list")).not.toContain("unanswered");
    const [, folder] = /ann: files that differed from the owner's are in (\S+)\. /.exec(
      (await bob.ok(["data", "orders"])).stderr,
    )!;
    expect(await Bun.file(join(folder!, "orders.db")).text()).toContain("unanswered");
  }, LIMIT_MS);

  test("the data outlasts cell rm", async () => {
    await ann.ok(["rm", "orders"]);
    await deploy(ann, "[cell.data]\ncopies = 2");
    await placeAndCheck(ann, "after rm");
  }, LIMIT_MS);

  test("without the table the owner keeps the files and the copy goes; with it the copy comes back", async () => {
    const [owner, follower] = await untilInSync();
    await deploy(follower, "");
    await placeAndCheck(follower, "without the table");
    const copy = join(follower.home, "data/orders");
    await until(() => !existsSync(copy) || readdirSync(copy).length === 0, "the copy to go", 1.5 * MINUTE);
    await deploy(follower, "[cell.data]\ncopies = 2");
    expect((await untilInSync())[0].name).toBe(owner.name);
    await placeAndCheck(follower, "with the table again");
  }, 2 * LIMIT_MS);

  test("an instance that has to stop is not killed while its last answer waits for a copy", async () => {
    await deploy(ann, '[cell]\ndrain_timeout = "1s"\n[cell.data]\ncopies = 2');
    const [owner, follower] = await untilInSync();
    await placeAndCheck(owner, "with a short drain");
    const pid = await follower.agentPid();
    const folder = join(owner.home, "data/orders");
    const isWritten = (): boolean =>
      readdirSync(folder).some((name) =>
        name.startsWith("orders.db") && readFileSync(join(folder, name)).includes("held back")
      );
    process.kill(pid, "SIGSTOP");
    try {
      const call = owner.cell(["call", "orders", "place", "held back"]);
      await until(isWritten, "the write", MINUTE);
      await owner.cell(["stop", "orders"]);
      expect((await call).stderr).toContain(`it has not reached ${follower.name}`);
    } finally {
      process.kill(pid, "SIGCONT");
    }
    await owner.ok(["restart", "orders"]);
    await placeAndCheck(owner, "after the stop");
  }, LIMIT_MS);

  test("after both nodes were killed, it goes on by itself", async () => {
    await Promise.all([ann.kill(), bob.kill()]);
    await Promise.all([ann.up(), bob.up()]);
    await placeAndCheck(ann, "after the power cut");
  }, LIMIT_MS);
});
