/** What installed and sandboxed services get from a store without rules, and how the owner takes rules back. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { NodeStatus } from "../../lib/service/agent_api/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { GitServer } from "../../lib/registry/git/testing/mod.ts";
import { lacksLevel } from "../agent/sandbox/skip_unsupported_levels.ts";
import { ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { publish } from "../registry/publish_service_fixture.ts";

const KEY = "cell/exactly-one/billing";
const DENIED = "PERMISSION_DENIED";

/** Makes each call on the store, and gives its result as JSON or the code of its error. */
const CALLER = `
import { connect } from "cell";
export async function ask(calls: string): Promise<string[]> {
  const store = await connect("consensus");
  const outcomes: string[] = [];
  for (const [method, ...args] of JSON.parse(calls)) {
    const isStream = method === "watch" || method === "snapshot";
    const call = isStream ? store.stream(method, args)[Symbol.asyncIterator]().next() : store.call(method, args);
    outcomes.push(await call.then((result) => JSON.stringify(result ?? null), (error) => error.code));
  }
  return outcomes;
}
`;

type Call = readonly [method: string, request?: object];

function ask(node: ClusterNode, service: string, ...calls: Call[]): Promise<string[]> {
  return node.call<string[]>(service, "ask", `calls=${JSON.stringify(calls)}`);
}

describe.skipIf(lacksLevel("bubblewrap") || lacksTools("git"))("a store without rules", () => {
  let cluster: TestCluster;
  let here: ClusterNode;
  let there: ClusterNode;
  const store = <T>(method: string, request: object) => here.call<T>("consensus", method, JSON.stringify(request));

  beforeAll(async () => {
    cluster = await TestCluster.start(2);
    [here, there] = cluster.nodes as [ClusterNode, ClusterNode];
    await here.ok(["deploy", "consensus"]);
    for (const node of cluster.nodes) {
      node.write("plain/cell.toml", '[cell.capsid]\nsandbox = "off"\n');
      for (const name of ["boxed", "plain"]) {
        await node.ok(["deploy", node.write(`${name}/${name}.ts`, CALLER), "--on", node.name]);
      }
    }
    await using server = new GitServer();
    await using author = new ClusterNode("author");
    const mirror = server.create("mirror.git").url;
    const { authority } = await publish(author, { name: "guest", source: CALLER }, mirror);
    await there.ok(["registry", "trust", "alice", authority, "--mirror", mirror]);
    await there.ok(["registry", "install", "guest"]);
    await here.ok(["deploy", here.write("billing.ts", "export const ok = (): number => 1;"), "--keep", "exactly-one"]);
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  test.each([["boxed", 0], ["boxed", 1], ["guest", 1]])(
    "keeps rules and the agents' keys from %s on node %d",
    async (name, at) => {
      const lease = await until(
        async () => (await store<{ lease: number } | null>("read", { key: KEY }))?.lease,
        "the agent's key",
      );
      const refused: Call[] = [
        ["set_rule", { prefix: "", caller: name, access: "admin" }],
        ["remove_rule", { prefix: "", caller: "cell" }],
        ["configure", { bytes_max: 1_000_000 }],
        ["snapshot", {}],
        ["remove_member", { member: "nobody" }],
        ["read", { key: KEY }],
        ["range", { prefix: "" }],
        ["range", { from: "a", to: "d" }],
        ["watch", { prefix: "c", from_revision: 1 }],
        ["write", { key: "cell/other", value: "mine" }],
        ["delete", { prefix: "cell" }],
        ["txn", { if: [{ key: KEY, exists: true }] }],
        ["txn", { else: [{ op: "delete", key: KEY }] }],
        ["revoke", { lease }],
        ["keep_alive", { lease }],
        ["write", { key: "mine", value: "", lease }],
      ];
      const node = cluster.nodes[at]!;
      expect(await ask(node, name, ...refused)).toEqual(refused.map(() => DENIED));
      const allowed = await ask(node, name, ["leases"], ["write", { key: "cellar", value: "a" }], ["range", {
        prefix: "cella",
      }]);
      expect(allowed).toEqual(["[]", expect.stringContaining("revision"), expect.stringContaining("cellar")]);
    },
  );

  test("is open to the owner's services without a sandbox", async () => {
    for (const node of cluster.nodes) {
      expect(await ask(node, "plain", ["range", { prefix: "" }], ["leases"]))
        .toEqual([expect.stringContaining(KEY), expect.stringContaining(KEY)]);
    }
  });

  test("takes a removed service for untrusted while its instance drains", async () => {
    there.write("leaving/cell.toml", '[cell]\ndrain_timeout = "2m"\n[cell.capsid]\n');
    await there.ok(["deploy", there.write("leaving/leaving.ts", CALLER)]);
    const watch: Call = ["watch", { prefix: "leave", from_revision: 1 }];
    const calling = ask(there, "leaving", ["write", { key: "began", value: "" }], watch);
    await until(() => store("read", { key: "began" }), "the call to begin");
    const removing = there.ok(["rm", "leaving"]);
    const isDeployed = async () =>
      (await there.ask<NodeStatus>("status")).services.some(({ name }) => name === "leaving");
    await until(async () => !await isDeployed(), "the removal");
    expect(await here.ask<boolean>("isUntrusted", "leaving", (await there.cluster()).nodeId)).toBe(true);
    await store("write", { key: "leave", value: "" });
    await Promise.all([calling, removing]);
  });

  test("goes back to the owner after a service has taken it, and rules then decide alone", async () => {
    const taken = [{ prefix: "", caller: "plain", access: "admin" }, { prefix: "cell/", caller: "*", access: "write" }];
    const closing = [{ prefix: "cell/", caller: "plain", access: "admin" }, {
      prefix: "x/",
      caller: "cell",
      access: "none",
    }];
    const rules = [taken[0]!, ...closing, taken[1]!];
    expect(await ask(here, "plain", ...rules.map((rule): Call => ["set_rule", rule]))).toEqual(rules.map(() => "null"));
    expect(await ask(there, "boxed", ["read", { key: KEY }])).toEqual([expect.stringContaining(KEY)]);
    expect((await there.cell(["kv", "get", "cellar"])).stderr).toContain('"read" for the key "cellar"');
    expect((await there.cell(["kv", "txn", "put cell/a 1", "put a 1"])).stderr).toContain('"write" for the key "a"');
    await there.ok(["call", "consensus", "set_rule", "prefix=", "caller=cell", "access=admin"]);
    expect((await there.ok(["kv", "get", "cellar"])).stdout).toBe("a\n");
    for (const { prefix, caller } of [...rules, { prefix: "", caller: "cell" }]) {
      await there.ok(["call", "consensus", "remove_rule", JSON.stringify({ prefix, caller })]);
    }
    expect(await here.call<object[]>("consensus", "rules")).toEqual([]);
  });
});
