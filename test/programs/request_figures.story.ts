import { expect, test } from "bun:test";
import { TestGateway } from "../gateway/test_gateway.ts";
import { TestCluster } from "../harness/mod.ts";

const APP = `export default {
  fetch: ({ url }: Request) => new Response("page", { status: url.endsWith("/up") ? 200 : Number(process.env.STATUS) }),
};`;

test("a release that passes its health check and answers 500 is rolled back", async () => {
  await using machines = TestCluster.ofHomes({ node: {} });
  const node = machines.node("node");
  await node.up();
  node.write("web/index.ts", APP);
  node.write("web/cell.toml", '[cell.http]\nhosts = ["web.example.com"]\nhealth = "/up"');
  const gateway = await TestGateway.start(node, []);
  await node.ok(["deploy", "web", "--env", "STATUS=200"]);
  const unvisited = await node.ok(["deploy", "web", "--env", "STATUS=200", "--env", "A=1"]);
  expect(unvisited.stderr).toContain("web got no request during its trial");
  const page = async (): Promise<number> => {
    const response = await gateway.fetch("/", { headers: { host: "web.example.com" } });
    await response.text();
    return response.status;
  };
  let isDecided = false;
  const traffic = (async () => {
    while (!isDecided) await page();
  })();
  const { exit, stderr } = await node.cell(["deploy", "web", "--env", "STATUS=500", "--observe", "60s"]);
  isDecided = true;
  await traffic;
  expect([exit, stderr]).toEqual([1, expect.stringContaining("release 3 is rolled back")]);
  expect(await page()).toBe(200);
});
