import { describe, expect, setDefaultTimeout, test } from "bun:test";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { BUILD_MS_MAX, NEWEST_RELEASE, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";

setDefaultTimeout(BUILD_MS_MAX);

/** What `cell members` lists on a node. */
async function membersOn(node: ClusterNode): Promise<string[]> {
  const members = await node.json<{ name: string; id: string; state: string }[]>(["members", "--json"]);
  return members.map(({ name, id, state }) => `${name} ${id} ${state}`).sort();
}

const why = whyNoReleasedBinary(NEWEST_RELEASE);
describe.skipIf(why !== undefined)(`a node of ${NEWEST_RELEASE} and a node of this version (${why ?? "built"})`, () => {
  for (const [founderName, joinerName] of [["older", "newer"], ["newer", "older"]] as const) {
    test.concurrent(`list and call each other when the ${joinerName} one joins, until it is removed`, async () => {
      await using cluster = TestCluster.ofHomes({
        older: { command: [await releasedBinary(NEWEST_RELEASE)] },
        newer: {},
      });
      const founder = cluster.node(founderName);
      const joiner = cluster.node(joinerName);
      await Promise.all(cluster.nodes.map(async (node) => {
        await node.up();
        await node.deploy(`on-${node.name}`, `export const where = (): string => "${node.name}";`);
      }));
      const { token } = await founder.json<{ token: string }>(["token", "create", "--json"]);
      await joiner.ok(["join", token]);
      await cluster.untilAgreed();

      const one = await founder.cluster();
      const other = await joiner.cluster();
      expect(other.cluster).toBe(one.cluster);
      const members = [`${founderName} ${one.nodeId} alive`, `${joinerName} ${other.nodeId} alive`].sort();
      for (const [node, peer] of [[founder, joiner], [joiner, founder]] as const) {
        expect(await membersOn(node)).toEqual(members);
        const service = `on-${peer.name}`;
        await until(async () => (await node.discover(service)).length > 0, `${node.name} to discover ${service}`);
        expect(await node.call<string>(service, "where")).toBe(peer.name);
      }

      await founder.ok(["members", "remove", joinerName]);
      const isCutOff = async () => (await joiner.cell(["call", `on-${founderName}`, "where"])).exit !== 0;
      await until(isCutOff, "the removed node to be cut off");
      expect(await membersOn(founder)).not.toContain(`${joinerName} ${other.nodeId} alive`);
    });
  }
});
