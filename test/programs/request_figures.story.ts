import { expect, test } from "bun:test";
import { TestGateway } from "../gateway/test_gateway.ts";
import { QUICK_HEARTBEAT, TestCluster } from "../harness/mod.ts";

const APP = `export default {
  fetch: ({ url }: Request) => new Response("page", { status: url.endsWith("/up") ? 200 : Number(process.env.STATUS) }),
};`;
const HANGING_APP = `export default {
  fetch: ({ url }: Request) => process.env.HANGS && !url.endsWith("/up") ? new Promise(() => {}) : new Response("page"),
};`;

test("a release that passes its health check and answers 500 is rolled back", async () => {
  await using machines = TestCluster.ofHomes({ node: { node: [QUICK_HEARTBEAT] } });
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

test("a release whose visitors give up waiting is rolled back", async () => {
  await using machines = TestCluster.ofHomes({ node: { node: [QUICK_HEARTBEAT] } });
  const node = machines.node("node");
  await node.up();
  node.write("web/index.ts", HANGING_APP);
  node.write("web/cell.toml", '[cell.http]\nhosts = ["web.example.com"]\nhealth = "/up"');
  const gateway = await TestGateway.start(node, []);
  await node.ok(["deploy", "web"]);
  let isDecided = false;
  const visit = async (): Promise<void> => {
    while (!isDecided) {
      const options = { headers: { host: "web.example.com" }, signal: AbortSignal.timeout(4_000) };
      // A visitor who gives up is the subject of this test.
      await gateway.fetch("/", options).then((response) => response.text()).catch(() => {});
    }
  };
  const visitors = Array.from({ length: 8 }, visit);
  const { exit, stderr } = await node.cell(["deploy", "web", "--env", "HANGS=1", "--observe", "45s"]);
  isDecided = true;
  await Promise.all(visitors);
  expect([exit, stderr]).toEqual([1, expect.stringContaining("release 2 is rolled back")]);
});
