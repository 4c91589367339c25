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
import { deployOrders, settledOwner, workerPid } from "./fixtures/short_lease_stage.ts";

/** Of the 2.5 s, the renewal needs some after the stall, above all if the store has a new leader by then. */
const STALL_MS = 1.5 * SECOND;
/** Longer than a permit, so that a worker whose lease has lapsed is gone. */
const PERMIT_OVER_MS = 4500;

/** The lease that the store has granted for a service. */
async function leaseOf(node: ClusterNode, service: string): Promise<{ lease: number; secs: number } | undefined> {
  const leases = await node.call<{ lease: number; ttl_secs: number; keys: string[] }[]>("consensus", "leases");
  const found = leases.find(({ keys }) => keys.includes(`cell/exactly-one/${service}`));
  return found && { lease: found.lease, secs: found.ttl_secs };
}

test.skipIf(whyNoHomeStage() !== undefined)(
  "a changed failover_after takes a new lease, which outlasts a stall, a restart of the agent and an election",
  async () => {
    await using stage = await HomeStage.start({ rttMs: 30 });
    const vps = stage.node("vps");
    const first = await deployOrders(stage, "15s");
    if (first !== "vps") await vps.ok(["move", "orders", first, "vps"]);
    let writes = 0;
    const write = (node: ClusterNode) => node.call("orders", "sql", `REPLACE INTO rows (id) VALUES (${++writes})`);
    expect(await leaseOf(vps, "orders")).toMatchObject({ secs: 15 });

    const changed = deployOrders(stage, "5s");
    await until(async () => (await write(vps), (await leaseOf(vps, "orders"))?.secs === 5), "a lease of 5 s", MINUTE);
    expect(await changed).toBe("vps");
    await write(vps);
    const pid = await until(() => workerPid(vps), "a worker");

    const disturbances: Record<string, () => Promise<unknown>> = {
      "a stall": async () => (vps.freeze(), await Bun.sleep(STALL_MS), vps.thaw()),
      "a restart of the agent": () => vps.ok(["restart", "nucleus"]),
      "the loss of the store's leader": async () => (await makeLeader(stage.node("ann"), 3), stage.cutPower("ann")),
    };
    for (const [name, disturb] of Object.entries(disturbances)) {
      await disturb();
      await Bun.sleep(PERMIT_OVER_MS);
      expect(await workerPid(vps), `the worker after ${name}`).toBe(pid);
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
  await deployStock(ann, ["copies = 3", 'failover_after = "5s"']);
  await untilVoting(ann, 3);
  await untilInSync(ann, 3);
  const before = await leaseOf(ann, "stock");
  const newer = otherBuild(ann.folder, 1);
  await ann.ok(["upgrade", "--from", newer]);
  for (const node of [ann, bob, cid]) expect(await runs(node, newer)).toBe(true);
  expect(await leaseOf(ann, "stock")).toEqual({ lease: before!.lease, secs: 5 });
}, 4 * MINUTE);
