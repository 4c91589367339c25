import { expect, test } from "bun:test";
import { TestGateway } from "../gateway/test_gateway.ts";
import { TestCluster } from "../harness/mod.ts";

test("a deploy says that a site behind a proxy needs no public gateway", async () => {
  await using machines = TestCluster.ofHomes({ vps: {} });
  const vps = machines.node("vps");
  await vps.up();
  await TestGateway.start(vps, ["--tokens", "--trusted-proxies", "127.0.0.1"]);
  vps.write("shop/index.ts", 'export default { fetch: (): Response => new Response("open") };');
  vps.write("shop/cell.toml", '[cell.http]\nhosts = ["shop.example.com"]');
  expect((await vps.ok(["deploy", "shop"])).stderr).toContain("Behind a proxy such as nginx, you need none");
});
