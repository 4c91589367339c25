import { expect, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import { type ClusterNode, HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";

async function untilReached(from: ClusterNode, to: ClusterNode): Promise<void> {
  let stderr = "";
  await until(async () => {
    const asked = await from.cell(["ps", "--on", to.name]);
    stderr = asked.stderr;
    return asked.exit === 0;
  }, () => `${from.name} to reach ${to.name}: ${stderr}`);
}

test.skipIf(whyNoHomeStage() !== undefined)(
  "a board reaches the VPS after the other board's agent, which it calls through the VPS, has restarted",
  async () => {
    await using stage = await HomeStage.start({ rttMs: 30 });
    const vps = stage.node("vps");
    const ann = stage.node("ann");
    const bob = stage.node("bob");
    // Only a connection that is made after the reverse tunnels goes through the VPS.
    for (const [restarted, other] of [[ann, bob], [bob, ann], [ann, bob]] as const) {
      await restarted.ok(["restart", "nucleus"]);
      await untilReached(vps, restarted);
      await untilReached(other, vps);
      await untilReached(other, restarted);
      await untilReached(restarted, other);
    }
    expect((await vps.members()).map(({ state }) => state)).not.toContain("left");
  },
  4 * MINUTE,
);
