/** A failover, a reboot and a large deploy leave the verification to the worker, so they have to cope with damage. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { appendFileSync, chmodSync, readFileSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { MANY_FILES } from "../../../lib/package/store/open_package.ts";
import type { KeptService } from "../../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { chosenNodes, untilNodeSpecsKnown } from "./hello_fixture.ts";

const cluster = TestCluster.ofHomes({ ann: {}, bob: {}, cid: {} });
const [ann, bob, cid] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
beforeAll(async () => {
  await cluster.form();
  await untilNodeSpecsKnown(cluster.nodes);
});
afterAll(() => cluster[Symbol.asyncDispose]());

const kept = (service: string): Promise<KeptService> => ann.ask("kept", service);

/** Deploys a service that bob owns, and damages a file of its package on cid. Ann only keeps an intact package. */
async function deployDamaged(
  service: string,
  file: string,
): Promise<{ service: string; path: string; intact: string }> {
  ann.write(`${service}/index.ts`, `export const ${service} = (): number => 1;`);
  ann.write(`${service}/cell.toml`, '[cell.data]\ncopies = 2\n[cell.cluster]\nwhere = ["node!=ann"]\n');
  await ann.ok(["deploy", service]);
  if (chosenNodes(await kept(service)).includes("cid")) await ann.ok(["move", service, "cid", "bob"]);
  await until(
    async () => (await kept(service)).copies?.filter(({ isCurrent }) => isCurrent).length === 2,
    "two copies",
  );
  await untilRunningOn(service, "bob");

  const path = join(cid.home, "packages", (await kept(service)).releases[0]!.package, file);
  const intact = readFileSync(path, "utf8");
  chmodSync(path, 0o600);
  appendFileSync(path, "damage");
  return { service, path, intact };
}

async function untilRunningOn(service: string, name: string): Promise<void> {
  const runningOn = async (): Promise<string> =>
    (await kept(service)).holders.flatMap(({ node, up }) => up ? [node] : []).join();
  await until(async () => await runningOn() === name, `${service} to run on ${name}`);
}

test.skipIf(process.platform !== "linux")(
  "a node repairs the unseen damage that a large package inherits",
  async () => {
    for (let index = 0; index < MANY_FILES; index++) ann.write(`site/${index}.txt`, "intact");
    const deploy = ["deploy", "site", "--keep", "1", "--where", "node=bob", "--observe", "0"];
    const newestFile = async (): Promise<string> => {
      const { releases } = await kept("site");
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

test("a service returns although a power cut has damaged its package", async () => {
  ann.write("plain.ts", "export const one = (): number => 1;");
  await ann.ok(["deploy", "plain.ts", "--keep", "1", "--where", "node=bob", "--observe", "0"]);
  const path = join(bob.home, "packages", (await kept("plain")).releases[0]!.package, "service.js");
  await bob.kill();
  chmodSync(path, 0o600);
  appendFileSync(path, "damage");
  await bob.up();
  await until(async () => (await ann.cell(["call", "plain", "one"])).stdout === "1\n", "an answer");
});

test("a node takes over although its service.js or its schema.json is damaged", async () => {
  await ann.ok(["deploy", "consensus", "--instances", "3"]);
  const damaged = [await deployDamaged("code", "service.js"), await deployDamaged("types", "schema.json")];
  await bob.kill();
  for (const { service, path, intact } of damaged) {
    await untilRunningOn(service, "cid");
    expect(readFileSync(path, "utf8")).toBe(intact);
  }
});
