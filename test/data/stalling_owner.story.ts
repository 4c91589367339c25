/**
 * An owner stalls for longer than the shortest lease tolerates, again and again. A soak does that each minute for an hour.
 *
 * @soak 65 minutes
 * @exclusive
 */
import { expect, test } from "bun:test";
import { $ } from "bun";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { IS_SOAK, lacksTools } from "../../lib/base/testing/mod.ts";
import { type ClusterNode, HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";
import { LoopDisk } from "./faults/loop_disk.ts";
import { deployOrders, leaseOf, settledOwner, untilLease, workerPid } from "./fixtures/short_lease_stage.ts";

const STALL_MS = 4 * SECOND;
const [STALLS, STALL_EVERY_MS] = IS_SOAK ? [60, 1 * MINUTE] : [3, 10 * SECOND];

/** Each begins a stall, and returns its end. */
const STALLS_BY_PART: Record<string, (node: ClusterNode) => Promise<() => unknown>> = {
  async disk({ home }) {
    await $`fsfreeze --freeze ${home}`;
    return () => $`fsfreeze --unfreeze ${home}`;
  },
  machine: (node) => Promise.try(() => (node.freeze(), () => node.thaw())),
};

test.skipIf(whyNoHomeStage() !== undefined || lacksTools("mkfs.ext4")).concurrent.each(Object.keys(STALLS_BY_PART))(
  "an owner whose %s stalls for 4 s restarts its service at most once, and keeps the data",
  async (part) => {
    await using stage = await HomeStage.start({ rttMs: 30 });
    await using disks = new AsyncDisposableStack();
    const [vps, ann] = [stage.node("vps"), stage.node("ann")];
    await vps.ok(["down"]);
    await disks.use(new LoopDisk(vps.home)).format();
    await vps.up();
    const first = await deployOrders(stage);
    if (first !== "vps") await vps.ok(["move", "orders", first, "vps"]);
    await settledOwner(vps);
    await untilLease(vps, "orders", 5);
    const write = (): Promise<unknown> => ann.cell(["call", "orders", "sql", "INSERT INTO rows (note) VALUES (NULL)"]);
    const pids = new Set([await workerPid(vps)]);
    for (let stalls = 0; stalls < STALLS; stalls++) {
      const paced = Bun.sleep(STALL_EVERY_MS);
      const end = await STALLS_BY_PART[part]!(vps);
      const written = write();
      await Bun.sleep(STALL_MS);
      await end();
      await Promise.all([written, paced]);
      pids.add(await until(() => workerPid(vps), "the service on its owner"));
    }
    console.log(`${part}: ${pids.size - 1} restarts, and a lease of ${(await leaseOf(vps, "orders"))?.secs} s`);
    expect(await settledOwner(vps)).toBe("vps");
    expect(pids.size).toBeLessThanOrEqual(2);
  },
  STALLS * STALL_EVERY_MS + 5 * MINUTE,
);
