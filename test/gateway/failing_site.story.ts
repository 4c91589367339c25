import { expect, test } from "bun:test";
import { TestCluster, until } from "../harness/mod.ts";
import { TestGateway } from "./test_gateway.ts";

test("a site that fails its visitors fails cell health --all, and not the node's own check", async () => {
  await using cluster = await TestCluster.start({ vps: {} });
  const vps = cluster.node("vps");
  vps.write(
    "web/web.ts",
    `export default { fetch: ({ url }: Request) => new Response("", { status: url.endsWith("/bug") ? 500 : 200 }) };`,
  );
  vps.write("web/cell.toml", `[cell.http]\nhosts = ["shop.example.com"]`);
  await vps.ok(["deploy", "./web"]);
  const gateway = await TestGateway.start(vps);
  const visit = async (path: string): Promise<number> =>
    (await gateway.post(path, "", { host: "shop.example.com" })).status;
  await until(async () => await visit("/") === 200, "the site");
  const expectFailing = async (path: string, status: number): Promise<void> => {
    await until(async () => {
      expect(await visit(path)).toBe(status);
      const { exit, stdout } = await vps.cell(["health", "--all"]);
      return exit === 1 && new RegExp(`web: .* answered with ${status}`).test(stdout);
    }, `the finding about ${status}`);
    expect((await vps.cell(["health"])).exit).toBe(0);
    await vps.ok(["restart", "web"]);
    expect((await vps.cell(["health", "--all"])).exit).toBe(0);
  };
  await expectFailing("/bug", 500);
  await vps.ok(["stop", "web"]);
  await expectFailing("/", 503);
}, 120_000);
