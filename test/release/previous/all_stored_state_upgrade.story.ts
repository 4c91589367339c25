import { afterAll, beforeAll, describe, setDefaultTimeout, test } from "bun:test";
import { TestCluster } from "../../harness/mod.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";
import { type Check, STORED_THINGS, type StoredThing } from "./state_checks/mod.ts";
import { AFTER_STOP, FROM_BACKUP, IN_PLACE, install, untilHealthy } from "./upgrade_methods.ts";

setDefaultTimeout(BUILD_MS_MAX);

const why = whyNoReleasedBinary("fdf4ef19");

for (const upgrade of [AFTER_STOP, IN_PLACE, FROM_BACKUP]) {
  const title = `a home of fdf4ef19 with every kind of stored thing, ${upgrade.title} (${why ?? "built"})`;
  describe.skipIf(why !== undefined)(title, () => {
    let cluster: TestCluster | undefined;
    const checks = new Map<StoredThing, Check>();

    beforeAll(async () => {
      const released = await releasedBinary("fdf4ef19");
      cluster = TestCluster.ofHomes({ carol: {} });
      const node = cluster.node("carol");
      install(node, released);
      await node.up();
      for (const thing of STORED_THINGS) checks.set(thing, await thing.make(node, released));
      await untilHealthy(node);
      await upgrade.run(node);
      await untilHealthy(node);
    });
    afterAll(() => cluster?.[Symbol.asyncDispose]());

    for (const thing of STORED_THINGS) test(thing.title, () => checks.get(thing)!(upgrade));
  });
}
