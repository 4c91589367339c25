/** Between the new binary's installation and `cell restart nucleus`, this version's commands talk to an older agent. */
import { expect, setDefaultTimeout, test } from "bun:test";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { BINARY, TestCluster } from "../../harness/mod.ts";
import { BUILD_MS_MAX, FIRST_RELEASES, releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";

setDefaultTimeout(BUILD_MS_MAX);

for (const commit of FIRST_RELEASES) {
  const title = `a source without a cell.toml keeps its access list under an agent of ${commit}`;
  test.skipIf(whyNoReleasedBinary(commit) !== undefined)(title, async () => {
    await using cluster = TestCluster.ofHomes({ pi: { command: [await releasedBinary(commit)] } });
    const node = cluster.nodes[0]!;
    await node.up();
    node.write("closed/cell.toml", '[cell.access]\nallow = ["teller"]\n');
    await node.ok(["deploy", node.write("closed/bank.ts", "export const balance = (): number => 1;")]);
    node.command = [BINARY];
    const deploy = ["deploy", node.write("bare/bank.ts", "export const balance = (): number => 2;"), "--observe", "0"];
    expect(await node.cell([...deploy, "--dry-run"])).toMatchObject({
      exit: 1,
      stderr: expect.stringContaining("too old"),
    });
    // It has no sandbox, and only a cell.toml can do without one.
    if (commit === "5e40779") return expect((await node.cell(deploy)).stderr).toContain("too old for [cell.capsid]");
    expect((await node.ok(deploy)).stderr).toContain("keeps [cell.access]");
    expect((await node.cell(["call", "bank", "balance"])).stderr).toContain("PERMISSION_DENIED");

    rmSync(join(node.home, "packages"), { recursive: true });
    node.write("bare/bank.ts", "export const balance = (): number => 3;");
    expect((await node.ok([...deploy, "--yes"])).stderr).toContain("bank may lose its protections");
  });
}
