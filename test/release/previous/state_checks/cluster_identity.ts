import { expect } from "bun:test";
import { type ClusterNode, TestCluster } from "../../../harness/mod.ts";
import { PATIENT_NODE } from "../patient_node.ts";
import type { StoredThing } from "./check_interface.ts";

interface Token {
  token: string;
  id: string;
}

async function identityOf(node: ClusterNode): Promise<object> {
  const { cluster, nodeId, authority } = await node.cluster();
  return { cluster, nodeId, authority, tokens: await node.ask("tokens") };
}

/** `keys/identity.pem` and `keys/cluster.json`. */
export const clusterIdentity: StoredThing = {
  title: "the node is who it was, its join token admits a node, and a revoked one admits none",
  async make(node) {
    const valid = await node.json<Token>(["token", "create", "--json"]);
    const revoked = await node.json<Token>(["token", "create", "--json"]);
    await node.ok(["token", "revoke", revoked.id]);
    const before = await identityOf(node);
    expect(before).toMatchObject({ tokens: [{ id: valid.id }] });

    return async () => {
      expect(await identityOf(node)).toEqual(before);
      await using others = TestCluster.ofHomes({ joiner: PATIENT_NODE });
      const joiner = others.node("joiner");
      await joiner.up();
      const refused = await joiner.cell(["join", revoked.token]);
      expect(refused.exit, refused.stderr).toBe(5);
      await joiner.ok(["join", valid.token]);
      await others.untilAgreed([node, joiner]);
      expect((await joiner.cluster()).cluster).toBe((await node.cluster()).cluster);
      // The other checks have the node to themselves.
      await joiner.ok(["leave"]);
    };
  },
};
