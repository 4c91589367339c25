import { expect, test } from "bun:test";
import { BINARY, type ClusterNode, TestCluster } from "../../harness/mod.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "../previous/released_binary.ts";

const SOURCE = `import { method } from "cell";
export const note = method({ on: "paid" }, (): void => {});`;

test.skipIf(whyNoReleasedBinary("86dc0e4e") !== undefined)(
  "cell leave does not promise that an agent of 0.3.0 delivers its events after the return",
  async () => {
    await using cluster = await TestCluster.start({
      newer: {},
      older: { command: [await releasedBinary("86dc0e4e")] },
    });
    const [newer, older] = cluster.nodes as [ClusterNode, ClusterNode];
    await newer.deploy("ledger", SOURCE);
    await newer.ok(["stop", "ledger"]);
    await newer.ok(["drain", "newer"]);
    await older.ok(["publish", "paid"]);

    const { stderr } = await older.ok(["leave"], { command: [BINARY] });
    expect(stderr).toContain("older keeps the only copy of 1 waiting event");
    expect(stderr).toContain("cell events retry --all");
    expect(stderr).not.toContain("are delivered");
  },
  BUILD_MS_MAX,
);
