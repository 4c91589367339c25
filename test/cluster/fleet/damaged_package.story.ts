/** A failover and the deploy of a large package leave the verification to the worker, so they have to cope with damage. */
import { expect, test } from "bun:test";
import { appendFileSync, chmodSync, readFileSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { MANY_FILES } from "../../../lib/project/package/store/open_package.ts";
import type { KeptService } from "../../../lib/service/agent_api/mod.ts";
import { TestCluster, until } from "../../harness/mod.ts";
import { untilNodeSpecsKnown } from "./hello_fixture.ts";

test.concurrent.each(["service.js", "schema.json"])("a node takes over although its %s is damaged", async (file) => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {}, cid: {} });
  const ann = cluster.node("ann");
  await untilNodeSpecsKnown(cluster.nodes);
  await ann.ok(["deploy", "consensus", "--instances", "3"]);
  ann.write("hello/index.ts", "export const greet = (): number => 1;");
  // Ann only keeps an intact package.
  ann.write("hello/cell.toml", '[cell.data]\ncopies = 2\n[cell.cluster]\nwhere = ["node!=ann"]\n');
  await ann.ok(["deploy", "hello"]);
  const kept = (): Promise<KeptService> => ann.ask<KeptService>("kept", "hello");
  const runningOn = async (): Promise<string[]> => (await kept()).holders.flatMap(({ node, up }) => up ? [node] : []);
  await until(async () => (await kept()).copies?.filter(({ isCurrent }) => isCurrent).length === 2, "two copies");
  const [owner, follower] = (await runningOn()).includes("bob") ? ["bob", "cid"] : ["cid", "bob"];

  const path = join(cluster.node(follower).home, "packages", (await kept()).releases[0]!.package, file);
  const intact = readFileSync(path, "utf8");
  chmodSync(path, 0o600);
  appendFileSync(path, "damage");
  await cluster.node(owner).kill();
  await until(async () => (await runningOn()).includes(follower), `hello to run on ${follower}`);
  expect(readFileSync(path, "utf8")).toBe(intact);
});

test.skipIf(process.platform !== "linux")(
  "a node repairs the unseen damage that a large package inherits",
  async () => {
    await using cluster = await TestCluster.start({ ann: {}, bob: {} });
    const [ann, bob] = [cluster.node("ann"), cluster.node("bob")];
    await untilNodeSpecsKnown(cluster.nodes);
    for (let index = 0; index < MANY_FILES; index++) ann.write(`site/${index}.txt`, "intact");
    const deploy = ["deploy", "site", "--keep", "1", "--where", "node=bob", "--observe", "0"];
    const newestFile = async (): Promise<string> => {
      const { releases } = await ann.ask<KeptService>("kept", "site");
      return join(bob.home, "packages", releases.toSorted((a, b) => b.number - a.number)[0]!.package, "app/0.txt");
    };
    ann.write("site/index.html", "first");
    await ann.ok(deploy);
    const damaged = await newestFile();
    chmodSync(damaged, 0o600);
    appendFileSync(damaged, "damage");
    utimesSync(damaged, 0, 0);

    ann.write("site/index.html", "second");
    expect((await ann.cell(deploy)).stderr).toContain("0.txt is not what was built");
    await ann.ok(deploy);
    expect(readFileSync(await newestFile(), "utf8")).toBe("intact");
  },
);
