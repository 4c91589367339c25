import { expect, test } from "bun:test";
import { TestCluster, until } from "../../harness/mod.ts";
import { untilVoters } from "../../store/wait_for_voters.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";

const why = whyNoReleasedBinary("fdf4ef19");

test.skipIf(why !== undefined)(
  `a recovery changes nothing while the best copy is on a node of fdf4ef19 (${why ?? "built"})`,
  async () => {
    const command = [await releasedBinary("fdf4ef19")];
    await using cluster = await TestCluster.start({ ann: { command }, bob: { command }, newer: {} });
    const ann = cluster.node("ann");
    const bob = cluster.node("bob");
    const newer = cluster.node("newer");
    await ann.ok(["deploy", "consensus", "--instances", "2"]);
    await untilVoters(ann, "ann", "bob");
    await ann.kill();
    await until(async () => (await bob.cell(["consensus", "status"])).stderr.includes("no majority"), "the loss");
    expect(await newer.cell(["consensus", "recover"]))
      .toMatchObject({ exit: 1, stderr: expect.stringContaining("runs an earlier release of Cell") });
    expect((await newer.status()).services).toEqual([]);
  },
  BUILD_MS_MAX,
);
