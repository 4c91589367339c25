/** Two applications with the same folders on one node. The tests build on each other. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { renameSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { ClusterNode, type Finished } from "../harness/mod.ts";
import { callerSource, releasesOf } from "./app_fixture.ts";

setDefaultTimeout(4 * MINUTE);

const node = new ClusterNode("ann");
const DEPLOY = ["deploy", ".", "--observe", "0"];
const STAGE = ["--stage", "pr-7"];

beforeAll(async () => {
  await node.up();
  for (const app of ["shop", "blog"]) {
    node.write(`${app}/cell.toml`, "[app]\n");
    for (const name of ["web", "orders"]) node.write(`${app}/${name}/cell.toml`, "");
    node.write(`${app}/web/index.ts`, callerSource("orders"));
    node.write(
      `${app}/orders/index.ts`,
      `import { context } from "cell";
console.log("orders of ${app}");
export const word = (): string => "${app} for " + context().caller.service + (process.env.MARK ?? "");`,
    );
  }
});
afterAll(() => node[Symbol.asyncDispose]());

function ok(app: string, ...args: string[]): Promise<Finished> {
  return node.ok(args, { cwd: join(node.folder, app), stdin: "hush" });
}

async function failure(app: string, ...args: string[]): Promise<string> {
  const { exit, stderr } = await node.cell(args, { cwd: join(node.folder, app), stdin: "hush" });
  expect(exit, stderr).not.toBe(0);
  return stderr;
}

test("a service belongs to its application, also if it was deployed alone", async () => {
  await ok("shop", "secret", "set", "orders", "KEY", "--new");
  expect(await failure("blog", "secret", "set", "orders", "KEY", "--new")).toContain("shop has set secrets");
  await ok("shop", "secret", "rm", "orders", "KEY");
  await ok("shop", "deploy", "orders/");
  expect(await failure("blog", "deploy", "orders/", "--force")).toContain("[app] prefix = true");
  expect(await failure("blog", "secret", "set", "orders", "KEY", "--new")).toContain("[app] prefix = true");
  expect(await failure("blog", "rm", ".")).toContain("the application blog is not deployed");
  expect((await ok("blog", "stop", "orders")).stderr).toContain("orders belongs to the application shop");
  expect((await ok("shop", ...DEPLOY)).stderr).toContain("orders is stopped, and this deploy starts it");
});

test("with a prefix, short names stay within the application and its stage", async () => {
  node.write("blog/cell.toml", '[app]\nprefix = true\n[stage."pr-*".orders.env]\nMARK = "!"\n');
  expect((await ok("blog", ...DEPLOY)).stderr).toContain('[app] name = "blog"');
  await ok("blog", ...DEPLOY, ...STAGE);
  expect(await node.call<string>("web", "ask")).toBe("shop for web");
  expect(await node.call<string>("blog-web", "ask")).toBe("blog for web");
  expect(await node.call<string>("blog-web", "ask", ...STAGE)).toBe("blog for web!");
  expect((await ok("blog", "deploy", "web/")).stderr).toContain("blog-web has this code and these settings already");
  node.write("blog/seed.ts", 'import { word } from "cell:orders";\nconsole.log(await word());');
  expect((await ok("blog", "run", "seed.ts")).stdout).toStartWith("blog for");
  const oldClient = ["env", "-u", "CELL_APP", node.binary, "call", "orders", "word"];
  expect(await failure("blog", "exec", "blog-web", "--", ...oldClient)).toContain("whose orders is blog-orders");
});

test("a path means the services of one application in one stage", async () => {
  const running = async (): Promise<string[]> =>
    (await node.json<{ service: string }[]>(["ps", "./blog", "--json"])).map(({ service }) => service);
  expect((await ok("blog", "logs", ".")).stdout.match(/orders of \w+/g)).toEqual(["orders of blog"]);
  expect(await failure("blog/web", "stop", ".")).toContain("or the application's folder: ..");
  expect((await ok("blog", "stop", ".")).stderr).toMatch(/blog-web: stopped.*blog-orders: stopped/s);
  expect(await running()).toEqual([]);
  await ok("blog", "restart", ".");
  expect(await running()).toEqual(["blog-orders", "blog-web"]);
  await ok("blog", "rm", ".", ...STAGE);
  await ok("blog", "rm", ".");
  expect(Object.keys(await releasesOf(node))).toEqual(["orders", "web"]);
});

test("a later prefix is refused until the data is moved as the refusal says", async () => {
  await ok("shop", "exec", "orders", "--", "sh", "-c", "echo 17 >orders.txt");
  node.write("shop/cell.toml", "[app]\nprefix = true\n");
  expect(await failure("shop", ...DEPLOY)).toMatch(/cell stop orders, .* mv data\/orders data\/shop-orders/);
  await ok("shop", "stop", "orders");
  renameSync(join(node.home, "data/orders"), join(node.home, "data/shop-orders"));
  await ok("shop", ...DEPLOY, "--prune");
  expect((await ok("shop", "exec", "shop-orders", "--", "cat", "orders.txt")).stdout).toBe("17\n");
});
