/** An owner records the loss of a follower on its own disk, which may be full. */
import { expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools, skipsWithout } from "../../lib/base/testing/mod.ts";
import type { OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { TestCluster, until, whyNoHomeStage } from "../harness/mod.ts";
import { LoopDisk } from "./faults/loop_disk.ts";

/** It overwrites its file in place, which needs no room. */
const REGISTER = `import { readFileSync, writeFileSync } from "node:fs";
writeFileSync("value", "", { flag: "a" });
export function swap(value: string): string {
  const before = readFileSync("value", "utf8");
  writeFileSync("value", value, { flag: "r+" });
  return before;
}`;

const lacksLoopDisk = whyNoHomeStage() !== undefined || lacksTools("mkfs.ext4") ||
  (!existsSync("/dev/loop-control") && skipsWithout("loop devices"));

test.skipIf(lacksLoopDisk).each(["manual", "automatic"])(
  "an owner with a full disk and %s failover goes on without its only follower, and takes it back",
  async (failover) => {
    await using cluster = await TestCluster.start({ ann: {}, bob: {} });
    const ann = cluster.node("ann");
    const bob = cluster.node("bob");
    await using disk = new LoopDisk(ann.home);
    await using _running = { [Symbol.asyncDispose]: () => ann.kill() };
    await ann.ok(["down"]);
    await disk.format();
    await ann.up();
    await cluster.untilAgreed();
    await untilNodeSpecsKnown(cluster.nodes);
    ann.write("register/register.ts", REGISTER);
    ann.write("register/cell.toml", `[cell.data]\nfailover = "${failover}"\nmin_copies = 1`);
    await ann.ok(["deploy", "register"]);
    const copies = async (): Promise<OwnedDataStatus["copies"]> =>
      (await ann.json<OwnedDataStatus>(["data", "register", "--json"])).copies;
    const untilInSync = (): Promise<unknown> =>
      until(async () => (await copies())[1]?.state === "in sync", "the second copy", MINUTE);
    await untilInSync();
    if ((await copies())[0]!.node !== "ann") await ann.ok(["move", "register", "bob", "ann"]);
    await ann.call("register", "swap", "a");
    await untilInSync();

    await disk.fill();
    await bob.kill();
    expect(await ann.call<string>("register", "swap", "b")).toBe("a");
    await bob.up();
    await untilInSync();
    expect(await ann.call<string>("register", "swap", "c")).toBe("b");
    for (const args of [["register"], ["takeover", "register", "--yes"]]) {
      expect((await bob.cell(["data", ...args])).stderr).toContain("cell move register ann NODE");
    }
    if (failover === "automatic") return;
    await bob.ok(["move", "register", "ann", "bob"]);
    expect(await bob.call<string>("register", "swap", "d")).toBe("c");
  },
);
