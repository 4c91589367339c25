import { expect, test } from "bun:test";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { BUILD_MS_MAX, FIRST_RELEASES, releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";

const SOURCE = `import { existsSync, writeFileSync } from "node:fs";
export function greet(): string { return "hello"; }
export async function wait(file: string): Promise<void> {
  writeFileSync(file, "");
  while (existsSync(file)) await Bun.sleep(10);
}`;

function deploy(node: ClusterNode, drain: string, ...options: string[]) {
  node.write("cell.toml", `[cell]\ndrain_timeout = "${drain}"\n`);
  return node.ok(["deploy", node.write("hello.ts", SOURCE), ...options]);
}

for (const commit of FIRST_RELEASES) {
  test.skipIf(whyNoReleasedBinary(commit) !== undefined)(
    `a node of ${commit} runs a package with settings, and is too old for exec`,
    async () => {
      await using cluster = await TestCluster.start({ older: { command: [await releasedBinary(commit)] }, newer: {} });
      await deploy(cluster.node("newer"), "1m", "--on", "older");
      expect(await cluster.node("older").call<string>("hello", "greet")).toBe("hello");
      expect((await cluster.node("newer").cell(["exec", "hello", "--on", "older", "--", "true"])).stderr)
        .toContain("too old for cell exec");
    },
    BUILD_MS_MAX,
  );
}

test.skipIf(whyNoReleasedBinary("fdf4ef19") !== undefined)(
  "a rollback by an older node takes the settings back",
  async () => {
    await using cluster = await TestCluster.start({
      older: { command: [await releasedBinary("fdf4ef19")] },
      newer: {},
    });
    const [older, newer] = [cluster.node("older"), cluster.node("newer")];
    await deploy(newer, "1m", "--keep", "every-node");
    await deploy(newer, "2m");
    await older.ok(["rollback", "hello"]);
    const file = join(newer.folder, "waiting");
    const call = newer.cell(["call", "hello", "wait", `file=${file}`]);
    await until(() => existsSync(file), "the call");
    await newer.ok(["stop", "hello", "--detach"]);
    const told = await until(
      async () => /waiting up to \d+ s/.exec((await newer.ok(["logs", "newer/hello"])).stdout)?.[0],
      "the drain",
    );
    expect(told).toBe("waiting up to 60 s");
    rmSync(file);
    expect((await call).exit).toBe(0);
  },
  BUILD_MS_MAX,
);
