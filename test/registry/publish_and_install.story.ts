/** The shortest story of the registry with the binary. The `*.story.ts` beside it have peers, ssh and hostile mirrors. */
import { expect, test } from "bun:test";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { GitServer } from "../../lib/registry/git/testing/mod.ts";
import { ClusterNode } from "../harness/mod.ts";
import { publish } from "./publish_service_fixture.ts";

test.skipIf(lacksTools("git"))("a node installs a published service once it trusts the author", async () => {
  await using server = new GitServer();
  await using author = new ClusterNode("author");
  await using reader = new ClusterNode("reader");
  const mirror = server.create("mirror.git").url;
  const source = "export const balance = (): number => 40;";
  const [published] = await Promise.all([publish(author, { name: "ledger", source }, mirror), reader.up()]);

  expect((await reader.cell(["registry", "install", "ledger"])).exit).not.toBe(0);
  const [trust, install] = published.install.split(" && ").map((command) => command.split(" ").slice(1));
  await reader.ok(trust!);
  expect((await reader.ok([...install!, "--dry-run"])).stderr).toContain("for the first time");
  expect((await reader.status()).services).toEqual([]);
  await reader.ok(["registry", "install", "ledger", "-e", "KEY=1"]);
  expect((await reader.ok(["registry", "install", "ledger", "-e", "OTHER=1"])).stderr).not.toContain("KEY");
  expect((await reader.ok(["registry", "install", "ledger", "--unset-env", "KEY"])).stderr).toContain(
    "loses variables: KEY",
  );
  expect(await reader.call<number>("ledger", "balance")).toBe(40);
  const { services } = await reader.status();
  expect(services.flatMap(({ releases }) => releases.map((release) => release.package))).toEqual([published.package]);
});
