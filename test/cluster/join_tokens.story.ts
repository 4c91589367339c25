import { afterAll, beforeAll, expect, test } from "bun:test";
import { parseToken } from "../../lib/net/identity/mod.ts";
import { dialTls } from "../../lib/net/tls/mod.ts";
import { createClient } from "../../lib/rpc/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

/** The first node makes the tokens. Two others join it in the course of the tests, and the last founds its own cluster. */
const strangers = TestCluster.ofHomes(4);
const [first, two, three, foreigner] = strangers.nodes as [ClusterNode, ClusterNode, ClusterNode, ClusterNode];
beforeAll(() => Promise.all(strangers.nodes.map((node) => node.up())));
afterAll(() => strangers[Symbol.asyncDispose]());

/** One of the two nodes that has not joined yet. */
async function outsider(): Promise<ClusterNode> {
  return (await two.cluster()).network ? three : two;
}

async function refused(node: ClusterNode, token: string): Promise<string> {
  const { exit, stderr } = await node.cell(["call", "nucleus", "join", token]);
  expect(exit).not.toBe(0);
  expect((await node.cluster()).network).toBe(false);
  return stderr;
}

test("a token that has expired, or was revoked, admits nobody", async () => {
  const short = await first.call<{ token: string; id: string }>("nucleus", "createToken", '{"ttlMs":1000}');
  await until(async () => (await first.ask<unknown[]>("tokens")).length === 0, "the token to expire");
  expect(await refused(two, short.token)).toContain("expired");
  const revoked = await first.call<{ token: string; id: string }>("nucleus", "createToken", "{}");
  await first.call("nucleus", "revokeToken", revoked.id);
  expect(await refused(two, revoked.token)).toContain("does not know it");
});

test(
  "a token with a wrong letter is refused before anybody is asked, and one of another cluster by whoever is asked",
  async () => {
    const token = await first.token();
    const letter = token.at(20) === "A" ? "B" : "A";
    expect(await refused(two, token.slice(0, 20) + letter + token.slice(21))).toContain("typing error");
    expect(await refused(two, token.slice(0, -10))).toContain("cut off");
    // The token of another cluster, whose address is now one of ours.
    const foreign = await foreigner.token();
    const { addresses, nodePort } = await first.cluster();
    const { exit, stderr } = await two.cell(["call", "nucleus", "join", foreign, `${addresses[0]}:${nodePort}`]);
    expect({ exit, stderr }).toMatchObject({ exit: 5 });
    expect(stderr).toContain("another");
  },
);

test("of two nodes that show a token for one at the same time one joins, and the token is used up", async () => {
  const token = await first.token();
  const exits = await Promise.all([two, three].map((node) => node.cell(["call", "nucleus", "join", token])));
  expect(exits.map(({ exit }) => exit === 0).sort()).toEqual([false, true]);
  expect(await refused(await outsider(), token)).toContain("admitted as many machines as it was made for");
});

test("a right token admits while others show wrong ones without end", async () => {
  const token = await first.token();
  const { nodePort } = await first.cluster();
  const { fingerprint } = parseToken(token);
  let isOver = false;
  let wrongCount = 0;
  // One machine with an old token in a loop, at the address that all nodes of this test have.
  const guessing = (async () => {
    while (!isOver) {
      const trust = { authorityFingerprint: fingerprint };
      const client = createClient(await dialTls({ host: "127.0.0.1", port: nodePort!, trust }));
      const request = { secret: new Uint8Array(16), request: new Uint8Array(100) };
      for (let count = 0; count < 5; count++, wrongCount++) {
        await expect(client.call("join", [request])).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
      }
      await client.close();
    }
  })();
  await until(() => wrongCount >= 500, "many wrong tokens");
  await (await outsider()).join(token);
  isOver = true;
  await guessing;
  await strangers.untilAgreed([first, two, three]);
  const { stdout } = await first.ok(["logs", "nucleus"]);
  expect(stdout).toContain("100 join tokens that cannot be used came from 127.0.0.0/24");
});

test("two nodes of one name are refused, and the token can still be used", async () => {
  await using cluster = TestCluster.ofHomes({ ann: {}, bob: {}, "bob-2": {} });
  const [ann, bob, other] = cluster.nodes;
  await Promise.all([ann!.up(), bob!.up()]);
  const token = await ann!.token(2);
  await bob!.join(token);
  other!.write("home/node.toml", (await Bun.file(`${other!.home}/node.toml`).text()).replace("bob-2", "bob"));
  await other!.up();
  expect(await refused(other!, token)).toContain("has this name");
  await other!.ok(["down"]);
  other!.configure();
  await other!.up();
  await other!.join(token);
  await cluster.untilAgreed();
});
