/** 5e40779 has no `cell backup`. Its manual tells the user to copy some files of the home, and to put them into an empty one. */
import { Database } from "bun:sqlite";
import { expect, test } from "bun:test";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { NOTES } from "../../cluster_backup/fixtures.ts";
import { TestCluster } from "../../harness/mod.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";
import { untilHealthy } from "../fixtures/upgrade_methods.ts";

test.skipIf(whyNoReleasedBinary("5e40779") !== undefined)(
  "this version runs the services of a home of 5e40779 that was copied as its manual says",
  async () => {
    await using cluster = TestCluster.ofHomes({ old: { command: [await releasedBinary("5e40779")] }, next: {} });
    const [old, next] = [cluster.node("old"), cluster.node("next")];
    await old.up();
    await old.deploy("notes", NOTES);
    await old.call("notes", "add", "1");

    using state = new Database(join(old.home, "state.db"), { readonly: true });
    state.run("VACUUM INTO ?", [join(next.home, "state.db")]);
    for (const name of ["node.toml", "packages", "data"]) {
      cpSync(join(old.home, name), join(next.home, name), { recursive: true });
    }
    await old.kill();

    await next.up();
    await untilHealthy(next);
    expect(await next.call<number[]>("notes", "list")).toEqual([1]);
  },
  BUILD_MS_MAX,
);
