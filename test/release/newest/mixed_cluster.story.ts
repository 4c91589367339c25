import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import type { FleetStatus, Keep, KeptService } from "../../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { PATIENT_NODE } from "../fixtures/patient_node.ts";
import { BUILD_MS_MAX, NEWEST_RELEASE, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";
import { countUp, makeLeader } from "../fixtures/store_member_controls.ts";
import { deployVault, setPassword, type VaultView, viewOn } from "../fixtures/secret_service_fixture.ts";

setDefaultTimeout(BUILD_MS_MAX);

/** Publishes the event `to-PEER`, and handles `to-NAME`. */
const mailbox = (name: string, peer: string): string => `
import { event, method } from "cell";
type Letter = { from: string; n: number; at: Date };
const letters: Letter[] = [];
const post = event<Letter>("to-${peer}");
export async function send(n: number): Promise<void> { await post({ from: "${name}", n, at: new Date(n) }); }
export const receive = method({ on: "to-${name}", shardBy: "from" }, (letter: Letter) => { letters.push(letter); });
export function received(): Letter[] { return letters; }
`;

const why = whyNoReleasedBinary(NEWEST_RELEASE);

describe.skipIf(why !== undefined)(
  `a cluster of a node of ${NEWEST_RELEASE} and one of this version (${why ?? "built"})`,
  () => {
    let cluster: TestCluster;
    let older: ClusterNode;
    let newer: ClusterNode;

    beforeAll(async () => {
      cluster = await TestCluster.start({
        older: { ...PATIENT_NODE, command: [await releasedBinary(NEWEST_RELEASE)] },
        newer: PATIENT_NODE,
      });
      older = cluster.node("older");
      newer = cluster.node("newer");
      await untilNodeSpecsKnown(cluster.nodes);
    });
    afterAll(() => cluster?.[Symbol.asyncDispose]());

    test("rolls a kept service out, sets its secret and rolls it back, from either side", async () => {
      const expectOnBoth = async (view: VaultView) => {
        expect(await Promise.all(cluster.nodes.map(viewOn))).toEqual([view, view]);
      };
      await deployVault(older, "first", "red", "--keep", "every-node");
      await setPassword(newer, "sealed by the newer");
      await expectOnBoth({ code: "first", color: "red", password: "sealed by the newer" });
      await deployVault(newer, "second", "green");
      await setPassword(older, "sealed by the older");
      await expectOnBoth({ code: "second", color: "green", password: "sealed by the older" });
      await newer.ok(["rollback", "vault"]);
      await expectOnBoth({ code: "first", color: "red", password: "sealed by the older" });
      await older.ok(["rollback", "vault"]);
      await expectOnBoth({ code: "second", color: "green", password: "sealed by the older" });
    });

    test("takes the settings of a failed release back on both, and keeps those of a sound one", async () => {
      const untilOnBoth = (keep: Keep, up: number) =>
        until(async () => {
          const views = await Promise.all(cluster.nodes.map((node) => node.ask<KeptService>("kept", "vault")));
          return views.every((kept) => kept.keep === keep && kept.up === up && kept.conflicts.length === 0);
        }, `both nodes to keep ${keep}`);
      newer.write("bad.ts", 'export const view = (): number => 1;\nthrow new Error("broken");');
      const failing = ["deploy", "bad.ts", "--name", "vault", "--force", "--keep", "1", "--where", "node=older"];
      expect((await newer.cell(failing)).stderr).toContain("was undone on all nodes");
      await untilOnBoth("every-node", 2);
      await deployVault(newer, "third", "green", "--keep", "3");
      await untilOnBoth(3, 3);
      await older.ok(["scale", "vault", "2"]);
      await untilOnBoth(2, 2);
    });

    test("runs a store with a member on each node, whichever of them leads", async () => {
      // Of two members both have to acknowledge each write.
      await older.ok(["deploy", "consensus", "--instances", "2"]);
      const counts: number[] = [];
      const fences: number[] = [];
      for (const leader of [older, newer]) {
        await makeLeader(leader, 2);
        for (const node of cluster.nodes) {
          counts.push(await countUp(node));
          fences.push(Number((await node.ok(["lock", "door", "--", "sh", "-c", "echo $CELL_FENCE"])).stdout));
        }
      }
      expect(counts).toEqual([1, 2, 3, 4]);
      for (const [index, fence] of fences.entries()) expect(fence).toBeGreaterThan(fences[index - 1] ?? 0);
      for (const node of cluster.nodes) expect((await node.ok(["kv", "get", "count"])).stdout).toBe("4\n");
    });

    test("handles on each node, in their order, the events that the other one publishes", async () => {
      const pairs = [[older, newer], [newer, older]] as const;
      for (const [node, peer] of pairs) await node.deploy(`box-${node.name}`, mailbox(node.name, peer.name));
      for (const [node, peer] of pairs) {
        const knowsHandler = async () =>
          (await node.ask<{ service: string }[]>("eventParties")).some(({ service }) => service === `box-${peer.name}`);
        await until(knowsHandler, `${node.name} to know the handler on ${peer.name}`);
        const numbers = [1, 2, 3];
        for (const n of numbers) await node.call(`box-${node.name}`, "send", String(n));
        let letters: object[] = [];
        await until(
          async () => (letters = await peer.call<object[]>(`box-${peer.name}`, "received")).length >= numbers.length,
          () => `the letters of ${node.name}; ${peer.name} has ${JSON.stringify(letters)}`,
        );
        expect(letters).toEqual(numbers.map((n) => ({ from: node.name, n, at: new Date(n).toISOString() })));
      }
    });

    test("has the older node wait for files on the newer one, and merges a secret into its deploy", async () => {
      const source = 'await Bun.write("notes", "x");\nexport function list(): string { return "x"; }\n';
      await newer.deploy("notes", source);
      await newer.deploy("notes", source, ["--keep", "1", "--observe", "0"]);
      await newer.ok(["deploy", "vault.ts", "--replace-after", "1s"]);
      await older.ok(["down"]);
      await newer.cell(["secret", "set", "vault", "PASSWORD"], { stdin: "changed meanwhile" });
      await newer.ok(["down"]);
      await older.up();
      await deployVault(older, "third", "blue");
      expect(await older.ask("kept", "notes")).toMatchObject({
        up: 0,
        holders: [{ node: "newer", state: "missing" }],
      });
      await newer.up();
      const merged = JSON.stringify({ code: "third", color: "blue", password: "changed meanwhile" });
      for (const node of cluster.nodes) {
        await until(async () => JSON.stringify(await viewOn(node)) === merged, `the merged release on ${node.name}`);
      }
      expect(Object.values((await older.ask<FleetStatus>("fleet")).refused)).toEqual([0, 0, 0, 0, 0, 0]);
    });
  },
);
