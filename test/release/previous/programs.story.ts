import { expect, setDefaultTimeout, test } from "bun:test";
import { dirname } from "node:path";
import type { HttpSite, KeptService } from "../../../lib/service/agent_api/mod.ts";
import { TestCluster, until } from "../../harness/mod.ts";
import { BUILD_MS_MAX, FIRST_RELEASES, releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";

setDefaultTimeout(BUILD_MS_MAX);

for (const commit of FIRST_RELEASES) {
  test.skipIf(whyNoReleasedBinary(commit) !== undefined)(`a node of ${commit} gets no site, and is named`, async () => {
    await using cluster = await TestCluster.start({ older: { command: [await releasedBinary(commit)] }, newer: {} });
    const [older, newer] = [cluster.node("older"), cluster.node("newer")];
    newer.write("shop/index.html", "");
    const shop = dirname(newer.write("shop/cell.toml", '[cell.http]\nhosts = ["shop.example"]'));
    const named = "older gets no replica: it runs a cell that is too old for programs";

    expect(await newer.cell(["deploy", shop, "--on", "older"]))
      .toMatchObject({ exit: 1, stderr: expect.stringContaining("older runs a cell that is too old") });
    expect((await newer.ok(["deploy", shop, "--spread", "node", "--replicas", "2"])).stderr).toContain(named);
    await newer.ok(["rm", "shop"]);
    const { stderr } = await newer.ok(["deploy", shop, "--keep", "every-node"]);
    expect(stderr).toContain(named);
    expect(stderr).not.toContain("warning");
    expect(await newer.call<HttpSite[]>("nucleus", "sites")).toMatchObject([{ hosts: ["shop.example"] }]);
    if (commit === "5e40779") return;

    await until(
      async () => (await older.call<KeptService | null>("nucleus", "kept", "shop"))?.up === 1,
      "older agrees",
    );
    expect(await older.call("nucleus", "kept", "shop")).toMatchObject({ holders: [{ node: "newer" }] });
    expect(await older.call("nucleus", "fleet")).toMatchObject({ refused: { malformed: 0 } });
    await older.ok(["deploy", older.write("plain.ts", "export const f = () => 1;"), "--keep", "every-node"]);
  });
}
