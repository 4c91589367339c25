import { expect, test } from "bun:test";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { GitServer } from "../../lib/registry/git/testing/mod.ts";
import type { NamedRelease } from "../../lib/service/agent_api/mod.ts";
import { ClusterNode } from "../harness/mod.ts";
import { publish } from "./publish_service_fixture.ts";

const sourceOf = (word: string) => `export const seen = (): string => ["${word}", process.env.KEY].join();`;

test.skipIf(lacksTools("git"))(
  "an installed service keeps its author through secrets, rollbacks and updates",
  async () => {
    await using server = new GitServer();
    await using author = new ClusterNode("author");
    await using reader = new ClusterNode("reader");
    const mirror = server.create("mirror.git").url;
    const release = (word: string) => publish(author, { name: "ledger", source: sourceOf(word) }, mirror);
    const state = async () => [
      await reader.call<string>("books", "seen"),
      ...(await reader.ask<NamedRelease[]>("origins")).map(({ origin }) => origin?.release),
    ];
    const [{ authority }] = await Promise.all([release("v1"), reader.up()]);
    await reader.ok(["registry", "trust", "alice", authority, "--mirror", mirror]);
    await reader.ok(["secret", "set", "books", "KEY", "--new"], { stdin: "for other code" });
    await reader.ok(["registry", "install", "ledger", "--as", "books"]);
    expect(await reader.json<object[]>(["secret", "ls", "books", "--json"])).toEqual([]);
    await reader.ok(["secret", "set", "books", "KEY"], { stdin: "k" });
    await release("v2");
    expect((await reader.ok(["registry", "install", "books"])).stderr).toMatch(
      /^books is deployed: release 3, \d instances? up, species /m,
    );
    await reader.ok(["rollback", "books"]);
    expect(await state()).toEqual(["v1,k", 1]);
    await reader.ok(["registry", "install", "books"]);
    expect(await state()).toEqual(["v2,k", 2]);
    await reader.deploy("books", sourceOf("own"), ["--observe", "0"]);
    expect(await state()).toEqual(["own,k", undefined]);
    await reader.ok(["rollback", "books"]);
    expect(await state()).toEqual(["v2,k", 2]);
  },
);

test.skipIf(lacksTools("git"))("an update that drops the access list needs --yes", async () => {
  await using server = new GitServer();
  await using author = new ClusterNode("author");
  await using reader = new ClusterNode("reader");
  const mirror = server.create("mirror.git").url;
  const closed = { name: "ledger", source: sourceOf("v1"), tables: '[cell.access]\nallow = ["teller"]\n' };
  const [{ authority }] = await Promise.all([publish(author, closed, mirror), reader.up()]);
  await reader.ok(["registry", "trust", "alice", authority, "--mirror", mirror]);
  await reader.ok(["registry", "install", "ledger"]);
  await publish(author, { name: "ledger", source: sourceOf("v2") }, mirror);

  expect(await reader.cell(["registry", "install", "ledger"]))
    .toMatchObject({ exit: 2, stderr: expect.stringContaining("opens to every caller") });
  expect(await reader.ask<NamedRelease[]>("origins")).toMatchObject([{ origin: { release: 1 } }]);
  await reader.ok(["registry", "install", "ledger", "--yes"]);
  expect(await reader.call<string>("ledger", "seen")).toBe("v2,");
});
