/**
 * The shortest lease on the home stage. A busy machine would stall for longer than it tolerates.
 *
 * @exclusive
 */
import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { BINARY, ClusterNode, HomeStage, until, untilAnswered, whyNoHomeStage } from "../harness/mod.ts";
import { deployStock, untilInSync } from "../release/fixtures/stock_service_fixture.ts";
import { makeLeader, untilVoting } from "../release/fixtures/store_member_controls.ts";
import { install } from "../release/fixtures/upgrade_methods.ts";
import { otherBuild, runs } from "../upgrade/binaries.ts";
import { deployOrders, leaseOf, settledOwner, untilLease, workerPid } from "./fixtures/short_lease_stage.ts";

/** Of the 2.5 s, the renewal needs some after the stall, above all if the store has a new leader by then. */
const STALL_MS = 1.5 * SECOND;
/** Longer than a permit, so that a worker whose lease has lapsed is gone. */
const PERMIT_OVER_MS = 4500;
const BLOCK_MS = 10 * SECOND;

/** It changes whenever the lease has lapsed. */
async function fenceOf(node: ClusterNode, service: string): Promise<number> {
  const item = await node.call<{ create_revision: number }>("consensus", "read", `key=cell/exactly-one/${service}`);
  return item.create_revision;
}

test.skipIf(whyNoHomeStage() !== undefined)(
  "the default lease is the shortest, and outlasts a stall, blocking code, a restart of the agent and an election",
  async () => {
    await using stage = await HomeStage.start({ rttMs: 30 });
    const vps = stage.node("vps");
    const first = await deployOrders(stage, 'failover_after = "15s"');
    if (first !== "vps") await vps.ok(["move", "orders", first, "vps"]);
    let writes = 0;
    const write = (node: ClusterNode) => node.call("orders", "sql", `REPLACE INTO rows (id) VALUES (${++writes})`);
    expect(await leaseOf(vps, "orders")).toMatchObject({ secs: 15 });

    expect(await deployOrders(stage)).toBe("vps");
    const pid = await until(() => workerPid(vps), "a worker");

    const disturbances: Record<string, () => Promise<unknown>> = {
      "a stall": async () => (vps.freeze(), await Bun.sleep(STALL_MS), vps.thaw()),
      "blocking code": () => vps.call("orders", "block", String(BLOCK_MS), "--timeout", "1m"),
      "a restart of the agent": () => vps.ok(["restart", "nucleus"]),
      "the loss of the store's leader": async () => (await makeLeader(stage.node("ann"), 3), stage.cutPower("ann")),
    };
    for (const [name, disturb] of Object.entries(disturbances)) {
      await untilLease(vps, "orders", 5);
      await disturb();
      await Bun.sleep(PERMIT_OVER_MS);
      expect(await until(() => workerPid(vps), "a worker"), `the worker after ${name}`).toBe(pid);
    }

    await stage.boot("ann");
    await settledOwner(vps);
    await write(vps);
    await makeLeader(vps, 3);
    await stage.cutPower("vps");
    const count = () => stage.node("bob").call<string>("orders", "sql", "SELECT count(*) FROM rows");
    expect(await untilAnswered(count, "an answer", MINUTE)).toBe(String(writes));
  },
  4 * MINUTE,
);

test.skipIf(process.platform !== "linux")("the shortest lease outlasts an upgrade of all nodes", async () => {
  await using ann = new ClusterNode("ann");
  await using bob = new ClusterNode("bob");
  await using cid = new ClusterNode("cid");
  for (const node of [ann, bob, cid]) {
    install(node, BINARY);
    await node.up();
    if (node !== ann) await node.join(await ann.token());
  }
  await untilNodeSpecsKnown([ann, bob, cid]);
  await deployStock(ann, ["copies = 3"]);
  await untilVoting(ann, 3);
  await untilInSync(ann, 3);
  await untilLease(ann, "stock", 5);
  const ownerOf = async (): Promise<string> => (await ann.json<{ owner: string }>(["data", "stock", "--json"])).owner;
  const before = [await ownerOf(), await fenceOf(ann, "stock")];
  const newer = otherBuild(ann.folder, 1);
  await ann.ok(["upgrade", "--from", newer]);
  for (const node of [ann, bob, cid]) expect(await runs(node, newer)).toBe(true);
  await untilLease(ann, "stock", 5);
  expect([await ownerOf(), await fenceOf(ann, "stock")]).toEqual(before);
}, 4 * MINUTE);
