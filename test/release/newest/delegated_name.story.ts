import { expect, setDefaultTimeout, test } from "bun:test";
import { TestCluster, until } from "../../harness/mod.ts";
import { PATIENT_NODE } from "../fixtures/patient_node.ts";
import { BUILD_MS_MAX, NEWEST_RELEASE, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";

setDefaultTimeout(BUILD_MS_MAX);

const LISTENERS = ["--http", "--public-http", "--public-https"].flatMap((option) => [option, "127.0.0.1:0"]);

test.skipIf(whyNoReleasedBinary(NEWEST_RELEASE) !== undefined)(
  `a public node of ${NEWEST_RELEASE} cannot answer for a delegated name, and is named`,
  async () => {
    await using cluster = await TestCluster.start({
      older: { ...PATIENT_NODE, command: [await releasedBinary(NEWEST_RELEASE)] },
      newer: PATIENT_NODE,
    });
    const [older, newer] = [cluster.node("older"), cluster.node("newer")];
    await older.ok(["deploy", "gateway", "--public", ...LISTENERS]);
    await until(async () => (await newer.discover("gateway")).length > 0, "the newer node to know the gateway");
    const { exit, stderr } = await newer.cell(["domains", "delegate", "edge.example.com"]);
    expect(stderr).toMatch(/the public node older .*: run cell upgrade/);
    expect(exit).toBe(1);
    await newer.ok(["domains"]);
    await newer.ok(["drain", "older"]);
  },
);
