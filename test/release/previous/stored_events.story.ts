import { expect, test } from "bun:test";
import { TestCluster, until } from "../../harness/mod.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";

const SOURCE = `import { CellError, method } from "cell";
export const take = method({ on: "found" }, (): void => { throw new CellError("NOT_FOUND", "no"); });`;

test.skipIf(whyNoReleasedBinary("fdf4ef19") !== undefined)(
  "the dead letters of an older node are listed, and commands that it cannot serve say so",
  async () => {
    await using cluster = await TestCluster.start({
      older: { command: [await releasedBinary("fdf4ef19")] },
      newer: {},
    });
    const older = cluster.node("older");
    const newer = cluster.node("newer");
    await older.deploy("picky", SOURCE);
    await until(async () => (await newer.ok(["events"])).stdout.includes("picky.take"), "the handler");
    for (const node of cluster.nodes) await node.ok(["publish", "found"]);
    await until(async () => (await newer.json<unknown[]>(["events", "dead", "--json"])).length === 2, "both letters");
    const tooOld = { exit: 1, stderr: expect.stringContaining("its agent is too old") };
    expect(await newer.cell(["events", "retry", "--all"])).toMatchObject(tooOld);
    expect(await newer.cell(["drain", "newer"])).toMatchObject(tooOld);
    const counted = "older keeps the only copy of 1 dead letter";
    await until(async () => (await newer.cell(["drain", "older"])).stderr.includes(counted), "the count");
  },
  BUILD_MS_MAX,
);
