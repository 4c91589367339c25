/**
 * The boards and the VPS find each other again, with the slow timings of a WAN. Each test goes on where the one before
 * has ended. Only a soak checks the promised time.
 *
 * @exclusive in a soak
 */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { SECOND } from "../../lib/base/mod.ts";
import { IS_SOAK } from "../../lib/base/testing/mod.ts";
import { type ClusterNode, HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";
import { BUSY_RETURN_MS_MAX, RETURN_MS_MAX } from "./small_product.ts";

let stage: HomeStage;
let vps: ClusterNode, ann: ClusterNode, bob: ClusterNode;

/** Waits until the VPS can call a service of a board, and the other board one of the VPS. */
async function untilConnected(): Promise<void> {
  const answers = async (node: ClusterNode, service: string): Promise<boolean> =>
    (await node.cell(["call", service, "ping", "--timeout", "2s"])).exit === 0;
  await until(
    async () => await answers(vps, "links") && await answers(ann, "search"),
    "calls both ways",
    IS_SOAK ? RETURN_MS_MAX : BUSY_RETURN_MS_MAX,
  );
}

describe.skipIf(whyNoHomeStage() !== undefined)("without seeds", () => {
  beforeAll(async () => {
    const node = { network: ['preset = "wan"'] };
    stage = await HomeStage.start({ nodes: { vps: node, ann: node, bob: node }, rttMs: 30 });
    [vps, ann, bob] = stage.cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
    const source = "export const ping = (): string => 'pong';";
    await Promise.all([bob.deploy("links", source), vps.deploy("search", source)]);
    await untilConnected();
  });

  afterAll(() => stage?.[Symbol.asyncDispose]());

  test("the boards find a VPS that has said goodbye", async () => {
    await stage.shutDown("vps");
    for (const board of [ann, bob]) await stage.cluster.untilSeen(board, "vps", "left");
    await stage.boot("vps");
    await untilConnected();
  });

  test("the boards find a VPS that is back from a power cut before they have missed it", async () => {
    await stage.cutPower("vps");
    await stage.boot("vps");
    await untilConnected();
  });

  test("a slow restart of the VPS's agent does not make a board forget its router", async () => {
    await stage.restartAgentSlowly("vps", 4 * SECOND);
    await untilConnected();
    for (const board of [ann, bob]) {
      const { stdout } = await board.ok(["logs", "nucleus"]);
      expect(stdout).toContain("this node is behind a router");
      expect(stdout).not.toContain("no longer behind a router");
    }
  });

  test("boards that boot first, and find each other, still find the VPS", async () => {
    for (const machine of ["vps", "ann", "bob"] as const) await stage.shutDown(machine);
    await Promise.all([stage.boot("ann"), stage.boot("bob")]);
    await stage.cluster.untilAgreed([ann, bob]);
    await stage.boot("vps");
    await untilConnected();
  });
});
