import { expect, test } from "bun:test";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { BINARY, type ClusterNode, TestCluster } from "../../harness/mod.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "../previous/released_binary.ts";

const REFUSAL = "runs a cell that is too old for stay_up. Upgrade it, or remove the line `stay_up = true`";

test.skipIf(process.platform !== "linux" || whyNoReleasedBinary("86dc0e4e") !== undefined)(
  "a node of 0.3.0 gets no service with stay_up, and the deploy names the line",
  async () => {
    await using cluster = await TestCluster.start({
      newer: {},
      older: { command: [await releasedBinary("86dc0e4e")] },
    });
    const [newer, older] = cluster.nodes as [ClusterNode, ClusterNode];
    await untilNodeSpecsKnown(cluster.nodes);
    for (const node of cluster.nodes) {
      node.write("notes/notes.ts", "export const count = (): number => 1;");
      node.write("notes/cell.toml", "[cell.data]\nstay_up = true");
    }

    const refused = await older.cell(["deploy", "notes"], { command: [BINARY] });
    expect(refused).toMatchObject({ exit: 1, stderr: expect.stringContaining(`older ${REFUSAL}`) });
    expect((await newer.ok(["deploy", "notes"])).stderr).toContain(`older gets no replica: it ${REFUSAL}`);
    expect(await older.call<number>("notes", "count")).toBe(1);
    expect((await older.ok(["data", "notes"])).stdout).not.toContain("older");
  },
  BUILD_MS_MAX,
);
