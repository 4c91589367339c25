import { expect, test } from "bun:test";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { TestCluster, until } from "../../harness/mod.ts";
import { HOST } from "./public_gateway.ts";
import { makeCertificate, PUBLIC_OPTIONS } from "./public_setup.ts";

const DEPLOY = ["deploy", "gateway", "--http=0", "--consul=false", "--dns=false"];

test("a gateway that a command has deployed follows public = true after a restart of the agent", async () => {
  await using cluster = await TestCluster.start(1);
  const node = cluster.nodes[0]!;
  await node.ok([...DEPLOY, ...PUBLIC_OPTIONS.filter((option) => option !== "--public")]);
  appendFileSync(join(node.home, "node.toml"), "\n[gateway]\npublic = true\n");
  await node.ok(["restart", "nucleus"]);
  await until(async () => await node.call("nucleus", "publicNode") !== null, "a public gateway");
});

test.skipIf(lacksTools("openssl"))("a backup and a rollback say what a public node loses", async () => {
  await using cluster = await TestCluster.start(1);
  const node = cluster.nodes[0]!;
  await node.ok([...DEPLOY, "--no-public"]);
  await node.ok([...DEPLOY, ...PUBLIC_OPTIONS]);
  const { chain, key } = makeCertificate(node.home, HOST);
  await node.ok(["domains", "cert", HOST, chain, key]);
  expect((await node.ok(["backup", "backup"])).stderr).toContain(`lacks your own certificates for ${HOST}`);
  await node.ok(["domains", "cert", HOST, "--remove"]);
  expect((await node.ok(["backup", "backup"])).stderr).not.toContain("certificates");
  expect((await node.ok(["rollback", "gateway"])).stderr).toContain("take the published hosts off the internet");
});
