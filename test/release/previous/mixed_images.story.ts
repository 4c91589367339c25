import { expect, test } from "bun:test";
import { join } from "node:path";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster } from "../../harness/mod.ts";
import { busyboxImage } from "../../images/kit/mod.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";

test.skipIf(
  process.platform !== "linux" || lacksTools("bwrap", "busybox") || whyNoReleasedBinary("cfcee229") !== undefined,
)(
  "a node of 0.2.0 gets no replica of an image, and is named",
  async () => {
    await using cluster = await TestCluster.start({
      newer: {},
      older: { command: [await releasedBinary("cfcee229")] },
    });
    const [newer, older] = cluster.nodes as [ClusterNode, ClusterNode];
    await untilNodeSpecsKnown(cluster.nodes);
    newer.write("web/cell.toml", '[cell]\nimage = "oci:image"\n[cell.http]');
    busyboxImage(join(newer.folder, "web/image"));

    const refused = await newer.cell(["deploy", "web", "--on", "older"]);
    expect(refused.stderr).toContain("older runs a cell that is too old for images");
    const { stderr } = await newer.ok(["deploy", "web", "--keep", "every-node"]);
    expect(stderr).toContain("older gets no replica: it runs a cell that is too old for images");
    expect((await newer.status()).services).toMatchObject([{ name: "web", state: "up" }]);
    expect((await older.status()).services).toEqual([]);
  },
  BUILD_MS_MAX,
);
