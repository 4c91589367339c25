import { expect, test } from "bun:test";
import { statSync } from "node:fs";
import { join } from "node:path";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";
import { IN_PLACE, install } from "../fixtures/upgrade_methods.ts";

const RELEASE = "42dcd9bb9";
/** Each call makes the log rotate once. */
const TALKER = `
let line = 0;
export function chatter(): void {
  for (const end = line + 4500; line < end; line++) console.log("line " + line + " " + "y".repeat(1000));
}`;

test.skipIf(whyNoReleasedBinary(RELEASE) !== undefined)(
  "the lines that 0.4.0 has stored stay, and so do the later ones of its worker",
  async () => {
    await using cluster = TestCluster.ofHomes(1);
    const [node] = cluster.nodes as [ClusterNode];
    install(node, await releasedBinary(RELEASE));
    await node.up();
    await node.deploy("talker", TALKER);
    await node.ok(["call", "talker", "chatter"]);
    await IN_PLACE.run(node);
    for (let round = 0; round < 2; round++) {
      await until(() => statSync(join(node.home, "logs/talker@1.log.1")).mtimeMs === 0, "the archive");
      await node.ok(["call", "talker", "chatter"]);
    }
    const { stdout } = await node.ok(["logs", "talker", "--grep", "line "]);
    expect(stdout.match(/(?<= line )\d+/g)!.join()).toBe(Array.from({ length: 3 * 4500 }, (_, line) => line).join());
  },
  BUILD_MS_MAX,
);
