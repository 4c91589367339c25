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

test.skipIf(lacksTools("openssl"))("commands say what a public node serves, and what it loses", async () => {
  await using cluster = await TestCluster.start(1);
  const node = cluster.nodes[0]!;
  await node.ok(DEPLOY);
  expect((await node.ok([...DEPLOY, "--no-public"])).stderr).toContain("adds --no-public");
  expect((await node.ok([...DEPLOY, ...PUBLIC_OPTIONS, "--acme-ca=nope.pem"])).stderr).toMatch(
    /is public at ports \d+ and \d+.*nope.pem, which does not exist/s,
  );
  node.write("site/index.html", "");
  for (const host of ["old.internal", "new.internal"]) {
    node.write("site/cell.toml", `[cell.http]\nstatic = "."\nhosts = ["${host}"]`);
    await node.ok(["deploy", "site", "--observe=0s"]);
  }
  expect((await node.ok(["rollback", "site"])).stderr).toContain("http://old.internal");
  const { chain, key } = makeCertificate(node.home, HOST);
  expect((await node.ok(["domains", "cert", HOST, chain, key])).stderr).toContain("No service publishes");
  expect((await node.cell(["domains", "renew", HOST])).stderr).toContain("It has your certificate");
  expect((await node.ok(["backup", "backup"])).stderr).toContain(`lacks your own certificates for ${HOST}`);
  await node.ok(["domains", "cert", HOST, "--remove"]);
  expect((await node.ok(["backup", "backup"])).stderr).not.toContain("certificates");
  expect((await node.ok(["rollback", "gateway"])).stderr).toContain("take the published hosts off the internet");
});

test("a kept gateway is public on one node, which commands name when it is drained or off", async () => {
  await using cluster = TestCluster.ofHomes({ pi: {}, vps: {} });
  await cluster.form();
  const pi = cluster.node("pi");
  const vps = cluster.node("vps");
  const keep = [...DEPLOY, ...PUBLIC_OPTIONS.filter((option) => option !== "--public"), "--keep=every-node"];
  await vps.ok([...DEPLOY, ...PUBLIC_OPTIONS]);
  await until(async () => (await pi.call<unknown[]>("nucleus", "discover", "gateway")).length > 0, "the gateway");
  expect((await pi.cell(keep)).stderr).toContain("For a single public node");
  expect((await pi.cell([...DEPLOY, "--spread=node", "--replicas=2"])).stderr).toContain("runs with --public on vps");
  appendFileSync(join(vps.home, "node.toml"), '\n[gateway]\npublic = true\nacme_url = "https://127.0.0.1:1/dir"\n');
  await vps.ok(["rm", "gateway"]);
  await until(async () => await vps.call("nucleus", "publicNode") === null, "the end of the gateway");
  await pi.ok(keep);
  await until(async () => await vps.call("nucleus", "publicNode") !== null, "a public gateway");
  expect(await pi.call("nucleus", "publicNode")).toBeNull();
  expect((await pi.ok(["drain", "vps"])).stderr).toContain("vps closes its public ports");
  await vps.ok(["down"]);
  await until(async () => (await pi.cell(["domains"])).stderr.includes("are off: vps"), "the note");
});
