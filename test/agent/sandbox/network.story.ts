import { expect, test } from "bun:test";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { lacksLevel } from "./skip_unsupported_levels.ts";
import { tenant } from "./tenant_service.ts";

test.skipIf(lacksLevel("bubblewrap"))(
  "a service without a network is called from other nodes, and calls only as far as it may",
  async () => {
    await using cluster = await TestCluster.start(2);
    const [one, two] = cluster.nodes as [ClusterNode, ClusterNode];
    await using web = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: () => new Response("page") });
    await Promise.all([
      one.ok(tenant(one, "member", ['network = "cluster"'])),
      one.ok(tenant(one, "hermit", ['network = "none"'])),
      two.ok(tenant(two, "far", ['network = "all"'])),
    ]);
    for (const [node, service] of [[two, "member"], [two, "hermit"], [one, "far"]] as const) {
      await until(async () => (await node.discover(service)).length === 1, `${service} to be known`);
    }
    expect(await two.call<string>("far", "get", web.url.href)).toBe("page");
    for (const service of ["member", "hermit"]) {
      expect((await one.cell(["call", service, "get", web.url.href])).exit).not.toBe(0);
      await until(async () => (await one.cell(["logs", service])).stdout.includes("but no address"), "the advice");
      expect(await two.call<number>(service, "pid")).toBe(await one.call<number>(service, "pid"));
    }
    expect(await one.call<number>("member", "pidOf", "far")).toBe(await two.call<number>("far", "pid"));
    expect(await one.call<number>("hermit", "pidOf", "member")).toBe(await one.call<number>("member", "pid"));
    expect((await one.cell(["call", "hermit", "pidOf", "far"])).stderr).toContain("no service named far");
  },
);
