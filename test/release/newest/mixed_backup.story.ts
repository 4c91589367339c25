import { expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { ClusterBackupStatus } from "../../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { KEY, NOTES, untilBackedUp } from "../../cluster_backup/fixtures.ts";
import { ClusterNode, until } from "../../harness/mod.ts";
import { PATIENT_NODE } from "../fixtures/patient_node.ts";
import { BUILD_MS_MAX, NEWEST_RELEASE, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";
import { IN_PLACE, install, untilHealthy } from "../fixtures/upgrade_methods.ts";

test.skipIf(process.platform !== "linux" || whyNoReleasedBinary(NEWEST_RELEASE) !== undefined)(
  `the cluster's backup is incomplete until a member of ${NEWEST_RELEASE} is upgraded, and then has its files`,
  async () => {
    await using newer = new ClusterNode("newer", PATIENT_NODE);
    await using older = new ClusterNode("older", PATIENT_NODE);
    install(older, await releasedBinary(NEWEST_RELEASE));
    await newer.up();
    await older.ok(["join", await newer.token()]);
    await untilNodeSpecsKnown([newer, older]);
    const place = join(newer.folder, "place");
    mkdirSync(place);
    expect((await newer.ok(["backup", "--to", place], { env: KEY })).stderr).toContain("lacks the events of older");
    await newer.deploy("notes", NOTES, ["--keep", "1", "--where", "node=older", "--observe", "0"]);
    await newer.call("notes", "add", "1");
    expect(await newer.cell(["health", "--all"]))
      .toMatchObject({ exit: 1, stdout: expect.stringContaining("cell upgrade") });

    await IN_PLACE.run(older);
    const lacking = async (): Promise<string[]> =>
      (await newer.ask<ClusterBackupStatus>("clusterBackup")).written!.uncovered;
    await until(async () => (await lacking()).length === 0, "the backup to lack nothing");
    await untilBackedUp(newer, []);
    await untilHealthy(newer, "--all");
    await newer.ok(["data", "pull", join(place, "data/notes"), "pulled"], { env: KEY });
    expect(await Bun.file(join(newer.folder, "pulled/notes.db")).exists()).toBe(true);
  },
  BUILD_MS_MAX,
);
