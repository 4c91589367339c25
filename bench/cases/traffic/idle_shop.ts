import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { DAY, MINUTE, SECOND } from "../../../lib/base/mod.ts";
import { untilNodeSpecsKnown } from "../../../test/cluster/fleet/hello_fixture.ts";
import { HomeStage, until, whyNoHomeStage } from "../../../test/harness/mod.ts";
import { releasedBinary, whyNoReleasedBinary } from "../../../test/release/fixtures/released_binary.ts";
import { type Case, runTool } from "../../harness/mod.ts";
import { buildShop } from "../shop/mod.ts";
import { interfaceBytes } from "./interface_bytes.ts";

/** After a deploy, the nodes compare their records more often for this long. */
const SETTLE_MS = 1 * MINUTE;
/** After a change of leaders, the store's followers rest within this time. */
const TRANSFER_MS = 10 * SECOND;
const REST_MS = 1 * MINUTE;
/** The store's leader decides how many heartbeats cross the line. */
const LEADERS = ["ann", "vps"] as const;

/** Both releases run at the same time, each on its own stage. */
export const idleShop: Case = {
  name: "traffic-rest",
  summary: "the idle shop's traffic between a VPS and two boards, beside cfcee229",
  needsBinary: true,
  async measure(context) {
    const reason = whyNoHomeStage() ?? whyNoReleasedBinary("cfcee229");
    if (reason !== undefined) {
      context.progress(`skipped: ${reason}`);
      return [];
    }
    const { folder } = await buildShop(context);
    // The page is built, and the stage has no way to npm.
    await runTool(["sed", "-i", "/^build = /d", "web/cell.toml"], folder);
    await using ours = await HomeStage.start({ rttMs: 30, binary: context.binary });
    await using released = await HomeStage.start({ rttMs: 30, binary: await releasedBinary("cfcee229") });
    for (const stage of [ours, released]) {
      for (const { home } of stage.cluster.nodes) context.resources.adoptHome(home);
      await deployShop(stage, folder);
    }
    await Bun.sleep(SETTLE_MS);
    return await Array.fromAsync(LEADERS, async (leader) => {
      const [value, referenceValue] = await Promise.all([monthlyGb(ours, leader), monthlyGb(released, leader)]);
      const metric = `both directions, the store led by ${leader === "vps" ? "the VPS" : "a board"}`;
      return { metric, unit: "GB/month", value, reference: "cfcee229", referenceValue, target: { valueMax: 5 } };
    });
  },
};

async function deployShop(stage: HomeStage, folder: string): Promise<void> {
  const vps = stage.node("vps");
  await runTool(["cp", "-a", folder, "shop"], vps.folder);
  await runTool(["chown", "-R", "--reference=.", "shop"], vps.folder);
  appendFileSync(join(vps.home, "node.toml"), '[gateway]\npublic = true\nacme_url = "https://127.0.0.1:1/dir"\n');
  await vps.ok(["restart", "nucleus"]);
  await untilNodeSpecsKnown(stage.cluster.nodes);
  await vps.ok(["secret", "set", "web", "SESSION_SECRET", "--new"], { stdin: crypto.randomUUID() });
  await vps.ok(["deploy", "./shop"]);
}

async function monthlyGb(stage: HomeStage, leader: (typeof LEADERS)[number]): Promise<number> {
  const vps = stage.node("vps");
  const { nodeId } = await stage.node(leader).cluster();
  const { member } = await until(async () => {
    const members = await vps.call<{ member: string }[]>("consensus", "members");
    return members.find(({ member }) => member.startsWith(nodeId.slice(0, 8)));
  }, `a member of the store on ${leader}`);
  await vps.call("consensus", "transfer", JSON.stringify({ to: member }));
  await Bun.sleep(TRANSFER_MS);
  const pid = await vps.agentPid();
  const before = interfaceBytes(pid);
  await Bun.sleep(REST_MS);
  const { sent, received } = interfaceBytes(pid);
  return (sent - before.sent + received - before.received) / REST_MS * 30 * DAY / 1e9;
}
